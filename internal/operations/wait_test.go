// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// answers returns a check that gives one answer for each 20 seconds, and stays with the last.
func answers(words string, interrupt func()) func(context.Context) (string, error) {
	began, list := time.Now(), strings.Fields(words)
	return func(ctx context.Context) (string, error) {
		word := list[min(int(time.Since(began)/(20*time.Second)), len(list)-1)]
		if strings.HasSuffix(word, "!") {
			interrupt()
		}
		if word = strings.TrimSuffix(word, "!"); word == "silent" {
			<-ctx.Done()
		}
		return strings.TrimPrefix(word, "done"), map[string]error{
			"down": &url.Error{URL: "server", Err: io.EOF}, "silent": ctx.Err(), "failed": errors.New("failed"), "file": syscall.EACCES,
			"400": apierrors.NewBadRequest("400"), "401": apierrors.NewUnauthorized("401"),
			"429": apierrors.NewTooManyRequests("429", 0), "503": fmt.Errorf("read: %w", apierrors.NewServiceUnavailable("503")),
		}[word]
	}
}

func TestWait(t *testing.T) {
	for _, test := range []struct {
		wait          Wait
		answers, want string
		seconds       int
	}{
		{Wait{}, "done", "[] <nil>", 0},
		{Wait{Late: errors.New}, "a", "[] a", 0},
		{Wait{Limit: Forever}, "a b done", "[a b] <nil>", 40},
		{Wait{Limit: Forever, Quiet: 25 * time.Second}, "a b done", "[b] <nil>", 40},
		{Wait{Limit: 20 * time.Second, Interval: time.Hour}, "a done", "<nil>", 20},
		{Wait{Limit: time.Minute, Advice: "see why"}, "a", "not complete after 1m0s: a; see why", 60},
		{Wait{Limit: Forever}, "down a 503 a 429 a 401 done", "<nil>", 140},
		{Wait{Limit: Forever}, "down", "EOF", 30},
		{Wait{Limit: Forever, Outage: time.Minute}, "down 401 done", "<nil>", 40},
		{Wait{Limit: time.Second, Late: errors.New}, "down", "not complete after 1s: server does not answer (EOF)", 1},
		{Wait{Limit: Forever}, "401 done", "401", 0},
		{Wait{Limit: Forever}, "a 400 done", "400", 20},
		{Wait{Limit: Forever}, "file done", "permission denied", 0},
		{Wait{Limit: 10 * time.Second}, "silent", "deadline exceeded", 10},
		{Wait{Limit: Forever}, "silent done", "<nil>", 60},
		{Wait{Limit: Forever, Rest: 2}, "silent done", "<nil>", 180},
		{Wait{Limit: Forever}, "a!", "[] context canceled", 0},
		{Wait{Limit: Forever, Advice: "see why"}, "a silent!", "[a] interrupted; see why", 20},
		{Wait{Limit: Forever}, "failed!", "failed", 0},
		{Wait{Limit: Forever}, "done!", "<nil>", 0}, // the check may have taken a lock
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			began, reports := time.Now(), []string{}
			test.wait.Report = func(pending string) { reports = append(reports, pending) }
			err := test.wait.Until(ctx, answers(test.answers, interrupt))
			if got, took := fmt.Sprint(reports, err), time.Since(began); !strings.HasSuffix(got, test.want) || int(took.Seconds()) != test.seconds {
				t.Errorf("%s: %q after %s, want %q after %ds", test.answers, got, took, test.want, test.seconds)
			}
		})
	}
}
