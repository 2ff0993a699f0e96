// SPDX-License-Identifier: Apache-2.0

package releases_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// stallingServer sends a part of the rest of a file in each answer, and then nothing more. It works without
// sockets, so that synctest can skip the waiting time.
type stallingServer struct {
	content  []byte
	part     int // bytes of each answer; 0: no answer
	requests int
}

func (s *stallingServer) RoundTrip(request *http.Request) (*http.Response, error) {
	s.requests++
	if s.part == 0 {
		<-request.Context().Done()
		return nil, request.Context().Err()
	}
	response := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, ContentLength: int64(len(s.content)), Request: request}
	first := 0
	if _, err := fmt.Sscanf(request.Header.Get("Range"), "bytes=%d-", &first); err == nil {
		response.StatusCode = http.StatusPartialContent
		response.Header.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, len(s.content)-1, len(s.content)))
	}
	rest := s.content[first:]
	body := io.Reader(bytes.NewReader(rest[:min(s.part, len(rest))]))
	if s.part < len(rest) {
		body = io.MultiReader(body, blockedReader{request.Context()})
	}
	response.Body = io.NopCloser(body)
	return response, nil
}

type blockedReader struct{ ctx context.Context }

func (r blockedReader) Read([]byte) (int, error) {
	<-r.ctx.Done()
	return 0, r.ctx.Err()
}

func TestStalledTransfers(t *testing.T) {
	content := bytes.Repeat([]byte("release"), 1<<19) // 3.5 MiB
	for _, test := range []struct {
		name     string
		part     int
		requests int
		duration time.Duration
		wrong    string
	}{
		{"continues with each answer", 2 << 20, 2, 30*time.Second + time.Second/2, ""},
		{"small steps", 1 << 20, 4, 3 * (30*time.Second + time.Second/2), ""},
		{"no step", 1, 5, 5*30*time.Second + 15*time.Second/2, "the server stopped sending for 30s (5 attempts)"},
		{"no answer", 0, 5, 5*30*time.Second + 15*time.Second/2, "the server stopped sending for 30s (5 attempts)"},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			synctest.Test(t, func(t *testing.T) {
				server := &stallingServer{content: content, part: test.part}
				client := releases.Client{Dir: dir, Transport: server}
				f := releases.Release(releases.RuncRuntime, "v1.5.3", "amd64")
				f.Checksum = fmt.Sprintf("sha256:%x", sha256.Sum256(content))
				start := time.Now()
				_, err := client.Fetch(t.Context(), f)
				if (err == nil) != (test.wrong == "") || (err != nil && !strings.Contains(err.Error(), test.wrong)) {
					t.Errorf("got %v, want %q", err, test.wrong)
				}
				if took := time.Since(start); server.requests != test.requests || took != test.duration {
					t.Errorf("%d requests in %s, want %d in %s", server.requests, took, test.requests, test.duration)
				}
			})
		})
	}
}

func TestProbeEndsSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := releases.Client{Transport: &stallingServer{}}
		start := time.Now()
		err := client.Probe(t.Context())
		if err == nil || !strings.Contains(err.Error(), "no answer within 2.5s") || time.Since(start) != 2500*time.Millisecond {
			t.Errorf("got %v after %s", err, time.Since(start))
		}
	})
}
