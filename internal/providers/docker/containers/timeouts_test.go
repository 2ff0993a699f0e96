// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/test/eventually"
)

// hangingClient returns a client of an engine that accepts every connection and answers only paths that end with a
// key of answers.
func hangingClient(t *testing.T, answers map[string]string) *Client {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "engine.sock")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	over := make(chan struct{})
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		for path, text := range answers {
			if strings.HasSuffix(request.URL.Path, path) {
				w.Header().Set("Content-Type", "application/json")
				_, _ = io.WriteString(w, text)
				return
			}
		}
		select {
		case <-over:
		case <-request.Context().Done():
		}
	})}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { close(over); _ = server.Close() })
	api, err := client.New(client.WithHost("unix://"+socket), client.WithAPIVersion("1.44"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = api.Close() })
	short := 50 * time.Millisecond
	return &Client{api: api, managementID: "x", engine: Engine{Host: "unix://" + socket}, timeouts: timeouts{read: short, write: short, wait: short, load: short}}
}

func TestEngineTimeout(t *testing.T) {
	c := hangingClient(t, nil)
	key := Key{Namespace: "default", Name: "demo"}
	expectTimeouts(t, c.engine.Host, map[string]func(context.Context) error{
		"Machine":             func(ctx context.Context) error { _, err := c.Machine(ctx, key); return err },
		"Machines":            func(ctx context.Context) error { _, err := c.Machines(ctx, key); return err },
		"LoadBalancer":        func(ctx context.Context) error { _, err := c.LoadBalancer(ctx, key); return err },
		"LoadBalancerMadeFor": func(ctx context.Context) error { _, err := c.LoadBalancerByOwnerUID(ctx, "u"); return err },
		"Image":               func(ctx context.Context) error { _, err := c.Image(ctx, "busybox"); return err },
		"Orphans":             func(ctx context.Context) error { _, err := c.Orphans(ctx, nil); return err },
		"CreateMachine":       func(ctx context.Context) error { _, err := c.CreateMachine(ctx, testSpec("m")); return err },
		"RestartMachine":      func(ctx context.Context) error { return c.StartMachine(ctx, key) },
		"DeleteMachine":       func(ctx context.Context) error { return c.DeleteMachine(ctx, key, "u") },
		"DeleteLoadBalancer":  func(ctx context.Context) error { return c.DeleteLoadBalancer(ctx, key, "u") },
		"DeleteNetwork":       func(ctx context.Context) error { _, err := c.DeleteNetwork(ctx); return err },
		"Remove":              func(ctx context.Context) error { return c.remove(ctx, "c0ffee") },
	})
}

// The engine lists a running machine but hangs on commands in it.
func TestNodeTimeout(t *testing.T) {
	c := hangingClient(t, map[string]string{
		"/containers/json":        `[{"Id": "c0ffee"}]`,
		"/containers/c0ffee/json": `{"Id": "c0ffee", "State": {"Status": "running"}}`,
		"/containers/c0ffee/exec": `{"Id": "e"}`,
	})
	key := Key{Namespace: "default", Name: "demo"}
	reads := map[string]func(context.Context) error{
		"Booted":     func(ctx context.Context) error { _, err := c.BootState(ctx, key); return err },
		"NodeImages": func(ctx context.Context) error { _, err := c.NodeImages(ctx, key); return err },
		"WaitBooted": func(ctx context.Context) error { return c.WaitForBoot(ctx, key) },
	}
	expectTimeouts(t, "machine default/demo", reads)
}

// expectTimeouts checks that each call returns a TimeoutError naming the target, or the context's error if the caller
// canceled.
func expectTimeouts(t *testing.T, who string, calls map[string]func(context.Context) error) {
	t.Helper()
	for name, call := range calls {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var silent *TimeoutError
			eventually.NoProblem(t, who+" times out", func() string { // on a slow machine, a call before the hanging one may time out
				err := call(t.Context())
				if !errors.As(err, &silent) || !strings.Contains(err.Error(), "did not answer within 50ms") {
					t.Fatalf("error is %v", err)
				}
				if !strings.Contains(silent.Target, who) {
					return err.Error()
				}
				return ""
			})
			over, cancel := context.WithCancel(t.Context())
			cancel()
			if err := call(over); !errors.Is(err, context.Canceled) || errors.As(err, &silent) {
				t.Errorf("after the caller canceled the error is %v", err)
			}
		})
	}
}
