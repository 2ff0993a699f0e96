// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestCommandsWaitForBoot(t *testing.T) {
	const early = "entrypoint: starting /sbin/init\r\n[  OK  ] Reached target paths.target - Path Units.\r\n"
	entrypoint := []string{"root", "1", "/bin/bash /usr/local/bin/entrypoint containerd"}
	for name, test := range map[string]struct {
		age     time.Duration
		console string
		noLogs  bool
		process []string
		booted  bool
	}{
		"in the entry point":     {process: entrypoint},
		"before the target":      {console: early, process: entrypoint},
		"at the target":          {console: early + "[\x1b[0;32m  OK  \x1b[0m] Reached target \x1b[0;1;39mmulti-user.target\x1b[0m - Multi-User System.\r\n", booted: true},
		"older systemd":          {console: "[  OK  ] Reached target Multi-User System.\r\n", booted: true},
		"quiet systemd":          {process: []string{"root", "90", "/usr/local/bin/containerd --log-level info"}, booted: true},
		"no logs, entry point":   {noLogs: true, process: entrypoint},
		"no logs, containerd":    {noLogs: true, process: []string{"root", "90", "/usr/local/bin/containerd"}, booted: true},
		"old, with rotated logs": {age: time.Hour, booted: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			engine := newFakeEngine(t)
			c := engine.client(Options{})
			machine := mustCreateMachine(t, c, testSpec("one"))
			node := engine.containers[machine.ID]
			node.Started, node.Log, node.Processes = time.Now().Add(-test.age), test.console, [][]string{test.process}
			engine.fail = func(call string) (int, string) {
				if test.noLogs && strings.HasSuffix(call, "/logs") {
					return http.StatusNotImplemented, "configured logging driver does not support reading"
				}
				return 0, ""
			}
			if _, err := c.BootState(t.Context(), machine.Key); err != nil {
				t.Error(err)
			}
			if test.booted {
				expectCommandsRun(t, engine, c, machine.Key)
			} else {
				expectCommandsWait(t, engine, c, machine.Key)
			}
		})
	}
}

// expectCommandsRun also checks that the engine is asked about the boot only once.
func expectCommandsRun(t *testing.T, engine *fakeEngine, c *Client, key Key) {
	t.Helper()
	reads, commands := engine.countCalls("/logs"), engine.countCalls("/exec/e1/start")
	if _, err := c.Exec(t.Context(), key, []string{"true"}, nil); err != nil || commands != 1 || engine.countCalls("/logs") != reads {
		t.Errorf("error %v, calls %q", err, engine.calls)
	}
}

func expectCommandsWait(t *testing.T, engine *fakeEngine, c *Client, key Key) {
	t.Helper()
	_, _ = c.Diagnose(t.Context(), key) // fails without logs
	for name, call := range map[string]func(context.Context) error{
		"WaitForBoot": func(ctx context.Context) error { return c.WaitForBoot(ctx, key) },
		"CopyImages":  func(ctx context.Context) error { return c.CopyImages(ctx, key, key, []string{"a"}) },
	} {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		if err := call(ctx); err == nil {
			t.Errorf("%s succeeded", name)
		}
		cancel()
	}
	if count := engine.countCalls("/exec"); count > 0 {
		t.Errorf("%d calls ran commands before the boot", count)
	}
}
