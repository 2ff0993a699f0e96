// SPDX-License-Identifier: Apache-2.0

package releases_test

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/nodeimage/releases/mirrortest"
)

// programSize is the size of the programs in test mirrors. Their content cannot be compressed.
const programSize = 300 << 10

// served is a mirror on loopback with one server archive of Kubernetes.
type served struct {
	file    releases.File
	url     string
	mirror  *mirrortest.Mirror
	handler *mirrortest.Handler
}

// serve starts a mirror with the programs kube-apiserver and kubelet, which is a link to the first.
func serve(t *testing.T, faults mirrortest.Faults) served {
	t.Helper()
	programs := t.TempDir()
	content := make([]byte, programSize)
	random := rand.NewChaCha8([32]byte{1})
	_, _ = random.Read(content)
	if err := errors.Join(
		os.WriteFile(filepath.Join(programs, "kube-apiserver"), content, 0o755),
		os.Symlink("kube-apiserver", filepath.Join(programs, "kubelet")),
	); err != nil {
		t.Fatal(err)
	}
	mirror, err := mirrortest.New(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := mirror.Add(releases.KubernetesServer, "v1.37.3", programs); err != nil {
		t.Fatal(err)
	}
	handler := mirrortest.Serve(mirror.Dir(), faults)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return served{file: releases.Release(releases.KubernetesServer, "v1.37.3", runtime.GOARCH), url: server.URL, mirror: mirror, handler: handler}
}

// client returns a client of the mirror that retries at once.
func (s served) client(t *testing.T) *releases.Client {
	return &releases.Client{Mirror: s.url, Dir: t.TempDir(), Checksums: s.mirror.Checksums(), RetryDelay: time.Millisecond, ProbeTimeout: time.Minute}
}

// files returns the paths of all files below a directory.
func files(t *testing.T, dir string) []string {
	t.Helper()
	var found []string
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestFetchWithFaults(t *testing.T) {
	const half = programSize / 2
	for _, test := range []struct {
		name     string
		faults   mirrortest.Faults
		requests int
		wrong    []string
	}{
		{"no fault", mirrortest.Faults{}, 1, nil},
		{"connection ends early", mirrortest.Faults{CloseAfter: half}, 3, nil},
		{"connection ends early, and the server ignores ranges", mirrortest.Faults{CloseAfter: half, NoRange: true}, 5, []string{"connection ended after 153600 bytes", "5 attempts"}},
		{"server is unavailable at first", mirrortest.Faults{Status: 503, Times: 2}, 3, nil},
		{"server stays unavailable", mirrortest.Faults{Status: 503}, 5, []string{"answered 503 Service Unavailable"}},
		{"file is missing", mirrortest.Faults{Status: 404}, 1, []string{"answered 404 Not Found"}},
		{"access is denied", mirrortest.Faults{Status: 403}, 1, []string{"answered 403 Forbidden"}},
		{"wrong content", mirrortest.Faults{Corrupt: true}, 1, []string{"wrong checksum", "expected sha256:", "got sha256:", "the file was deleted", "SLIPWAY_CHECKSUMS"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			s := serve(t, test.faults)
			client := s.client(t)
			path, err := client.Fetch(t.Context(), s.file)
			if got := len(s.handler.Requests()); got != test.requests {
				t.Errorf("%d requests, want %d: %q", got, test.requests, s.handler.Requests())
			}
			if test.wrong == nil {
				if err != nil {
					t.Fatal(err)
				}
				if found := files(t, client.Dir); len(found) != 1 || found[0] != path {
					t.Errorf("the client left %q besides %s", found, path)
				}
				return
			}
			if err == nil {
				t.Fatal("no error")
			}
			for _, part := range append(test.wrong, s.url+"/"+strings.TrimPrefix(s.file.URL, "https://")) {
				if !strings.Contains(err.Error(), part) {
					t.Errorf("%q does not contain %q", err, part)
				}
			}
			if strings.Contains(err.Error(), "\n") || strings.Contains(err.Error(), "long page") {
				t.Errorf("the error contains the server's page: %q", err)
			}
			if _, err := os.Stat(path); path != "" || err == nil {
				t.Errorf("a failed download has the path %q", path)
			}
			// Whatever happened, the next attempt with a good server succeeds.
			s.handler.SetFaults(mirrortest.Faults{})
			if _, err := client.Fetch(t.Context(), s.file); err != nil {
				t.Error("after the fault:", err)
			}
		})
	}
}

func TestClosedPortFailsAtOnce(t *testing.T) {
	s := serve(t, mirrortest.Faults{})
	closed := httptest.NewServer(s.handler)
	closed.Close()
	client := s.client(t)
	client.Mirror, client.RetryDelay = closed.URL, time.Hour
	if _, err := client.Fetch(t.Context(), s.file); err == nil || !strings.HasSuffix(err.Error(), "connection refused") {
		t.Errorf("got %v", err)
	}
}

func TestErrChecksum(t *testing.T) {
	s := serve(t, mirrortest.Faults{Corrupt: true})
	client := s.client(t)
	if _, err := client.Fetch(t.Context(), s.file); !errors.Is(err, releases.ErrChecksum) {
		t.Errorf("got %v", err)
	}
	if found := files(t, client.Dir); len(found) != 0 {
		t.Errorf("the client left %q", found)
	}
}

func TestFetchContinuesPartialDownload(t *testing.T) {
	s := serve(t, mirrortest.Faults{StallAfter: programSize / 2})
	client := s.client(t)
	ctx, cancel := context.WithCancel(t.Context())
	client.Progress = func(string, int64, int64) { cancel() }
	if _, err := client.Fetch(ctx, s.file); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v", err)
	}
	partial := files(t, client.Dir)
	if len(partial) != 1 {
		t.Fatalf("got %q, want one partial file", partial)
	}
	received, err := os.Stat(partial[0])
	if err != nil || received.Size() == 0 {
		t.Fatal("nothing was received", err)
	}
	s.handler.SetFaults(mirrortest.Faults{})
	client.Progress = func(name string, done, total int64) {
		if done < received.Size() || done > total || name != "kubernetes-server-linux-"+runtime.GOARCH+".tar.gz" {
			t.Errorf("progress of %s: %d of %d, after %d", name, done, total, received.Size())
		}
	}
	if _, err := client.Fetch(t.Context(), s.file); err != nil {
		t.Fatal(err)
	}
	if requests := s.handler.Requests(); len(requests) != 2 || !strings.Contains(requests[1], " bytes=") {
		t.Errorf("got requests %q, want one for the rest", requests)
	}
	if _, err := client.Fetch(t.Context(), s.file); err != nil || len(s.handler.Requests()) != 2 {
		t.Errorf("a finished file was requested again: %q, %v", s.handler.Requests(), err)
	}
}

func TestProgressContinuesWithoutData(t *testing.T) {
	s := serve(t, mirrortest.Faults{StallAfter: programSize / 2})
	client := s.client(t)
	ctx, cancel := context.WithCancel(t.Context())
	var last, same int64
	client.Progress = func(_ string, done, _ int64) {
		if done == last {
			same++
		}
		if last = done; same == 2 {
			cancel()
		}
	}
	if _, err := client.Fetch(ctx, s.file); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestFetchReplacesDamagedFiles(t *testing.T) {
	s := serve(t, mirrortest.Faults{CloseAfter: programSize / 2, NoRange: true})
	client := s.client(t)
	if _, err := client.Fetch(t.Context(), s.file); err == nil {
		t.Fatal("no error")
	}
	s.handler.SetFaults(mirrortest.Faults{})
	damage := func(path string) {
		file, err := os.OpenFile(path, os.O_RDWR, 0)
		if err == nil {
			_, err = file.WriteAt([]byte("damaged"), 100)
			err = errors.Join(err, file.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	damage(files(t, client.Dir)[0])
	path, err := client.Fetch(t.Context(), s.file)
	if err != nil {
		t.Fatal("after a damaged partial download:", err)
	}
	damage(path)
	if _, err := client.Fetch(t.Context(), s.file); err != nil {
		t.Fatal("after a damaged download:", err)
	}
}

// TestMirrorReplacesFile joins the first half of a wrong file with the second half of the right one.
func TestMirrorReplacesFile(t *testing.T) {
	s := serve(t, mirrortest.Faults{})
	right, err := os.ReadFile(s.mirror.Path(s.file))
	if err != nil {
		t.Fatal(err)
	}
	requests := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests++; requests == 1 {
			w.Header().Set("Content-Length", strconv.Itoa(len(right)))
			_, _ = w.Write(make([]byte, len(right)/2))
			return
		}
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(right))
	}))
	defer server.Close()
	client := s.client(t)
	client.Mirror = server.URL
	if _, err := client.Fetch(t.Context(), s.file); err != nil || requests != 3 {
		t.Errorf("%d requests, %v; want a third request for the whole file", requests, err)
	}
}

func TestWrongChecksumKeepsFinishedFile(t *testing.T) {
	s := serve(t, mirrortest.Faults{})
	client := s.client(t)
	path, err := client.Fetch(t.Context(), s.file)
	if err != nil {
		t.Fatal(err)
	}
	other := s.file
	other.Checksum = "sha256:" + strings.Repeat("0", 64)
	if _, err := client.Fetch(t.Context(), other); !errors.Is(err, releases.ErrChecksum) {
		t.Errorf("got %v", err)
	}
	if found := files(t, client.Dir); len(found) != 1 || found[0] != path {
		t.Errorf("got %q, want only %s", found, path)
	}
}

func TestConcurrentFetchesShareOneDownload(t *testing.T) {
	s := serve(t, mirrortest.Faults{Delay: 100 * time.Millisecond})
	dir := t.TempDir()
	var group sync.WaitGroup
	for range 8 {
		client := s.client(t)
		client.Dir = dir
		group.Go(func() {
			if _, err := client.Fetch(t.Context(), s.file); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	if requests := s.handler.Requests(); len(requests) != 1 {
		t.Errorf("got requests %q, want one", requests)
	}
	if found := files(t, dir); len(found) != 1 {
		t.Errorf("got %q, want one file", found)
	}
}

// TestFetchNeverReturnsWrongFiles changes faults at random between attempts.
func TestFetchNeverReturnsWrongFiles(t *testing.T) {
	s := serve(t, mirrortest.Faults{})
	want, err := os.ReadFile(s.mirror.Path(s.file))
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		client := s.client(t)
		client.StallTimeout = 20 * time.Millisecond
		for attempt := 0; ; attempt++ {
			faults := mirrortest.Faults{
				Corrupt: random.IntN(4) == 0, NoRange: random.IntN(3) == 0,
				CloseAfter: random.Int64N(2) * random.Int64N(programSize),
			}
			if random.IntN(4) == 0 {
				faults.Status, faults.Times = []int{404, 416, 500, 206}[random.IntN(4)], random.IntN(4)
			}
			if random.IntN(8) == 0 {
				faults.CloseAfter, faults.StallAfter = 0, 1+random.Int64N(programSize)
			}
			if attempt == 4 {
				faults = mirrortest.Faults{}
				client.StallTimeout = 0
			}
			s.handler.SetFaults(faults)
			path, err := client.Fetch(t.Context(), s.file)
			if err == nil {
				if got, err := os.ReadFile(path); err != nil || string(got) != string(want) {
					t.Fatalf("seed %d: wrong file with %+v: %v", seed, faults, err)
				}
				break
			}
			if attempt == 4 {
				t.Fatalf("seed %d: no fault is left, but: %v", seed, err)
			}
		}
	}
}
