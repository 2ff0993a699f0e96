// SPDX-License-Identifier: Apache-2.0

package care

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// testHost runs sh below a temporary root, and only logs all other programs. Its units run at once.
type testHost struct {
	node.Linux
	t    *testing.T
	tree undo.Tree
	now  time.Time
	log  []string
	// failing is the beginning of commands that fail.
	failing string
	answers map[string]string
}

func newTestHost(t *testing.T) *testHost {
	h := &testHost{t: t, tree: undo.Tree{Root: t.TempDir()}, failing: "none", answers: map[string]string{}}
	h.write("/proc/sys/kernel/random/boot_id", "a-b\n")
	h.write("/run/reboot-required", "")
	h.boot(1)
	return h
}

func (h *testHost) write(path, text string) {
	if err := h.tree.Write(path, text); err != nil {
		h.t.Fatal(err)
	}
}

// boot is that of a container.
func (h *testHost) boot(ticks int) {
	h.write("/proc/1/stat", fmt.Sprintf("1 (systemd) S 0 1 1 0 -1 4 5 6 7 8 9 1 2 3 20 0 1 0 %d 7 8\n", ticks))
}

func (h *testHost) care() care            { return care{&node.Node{Tree: h.tree, System: h}} }
func (h *testHost) Now() time.Time        { return h.now }
func (h *testHost) Sleep(d time.Duration) { h.now = h.now.Add(d) }

func (h *testHost) StopUntilReboot() error {
	h.log = append(h.log, "handover")
	return errors.New("no interface")
}

func (h *testHost) Exec(ctx context.Context, env []string, argv ...string) (string, error) {
	command := strings.Join(argv, " ")
	switch h.log = append(h.log, command); {
	case argv[0] == "sh":
		return h.Linux.Exec(ctx, env, argv...)
	case argv[0] == "systemd-run":
		_ = h.run(argv[len(argv)-2], argv[len(argv)-1], "")
	case strings.HasPrefix(command, h.failing):
		return "", errors.New("it is inhibited")
	}
	return h.answers[command], nil
}

func (h *testHost) run(command, id, input string) error {
	n := h.care().Node
	Run(n, h, command, id, strings.NewReader(input), io.Discard)
	return n.Err
}

func (h *testHost) patch(id, script string) error {
	text, _ := json.Marshal("cd " + h.tree.Root + "\n" + script)
	return h.run("patch", id, string(text))
}

func (h *testHost) expectPatch(id, state, problem string) {
	h.t.Helper()
	if got := h.care().report(id); got.Patch != state || !strings.HasPrefix(got.Problem, problem) || strings.Contains(got.Problem, "hunter2") {
		h.t.Errorf("patch %s: got %+v, want %q and %q", id, got, state, problem)
	}
}

func TestPatchRunsOnce(t *testing.T) {
	h := newTestHost(t)
	for _, id := range []string{"a", "a", "b", "a"} {
		if err := h.patch(id, "printf "+id+" >>runs"); err != nil {
			t.Fatal(err)
		}
		h.expectPatch(id, succeeded, "")
	}
	if h.run("patch", "c", `"exit`) == nil || h.patch("../d", "printf d >>runs") == nil {
		t.Error("half a command, or a path as ID, is accepted")
	}
	if h.expectPatch("c", "", ""); h.tree.Text("/runs") != "ab" || h.tree.Exists(folderOf("b")+commandFile) {
		t.Errorf("the runs are %q, and have left %q", h.tree.Text("/runs"), h.tree.Glob(folderOf("*/*")))
	}
}

func TestPatchFails(t *testing.T) {
	h := newTestHost(t)
	_ = h.patch("a", "head -c 5000000 /dev/zero; echo hunter2 >&2; exit 7")
	h.expectPatch("a", failed, "exit code 7; its output is in /var/lib/slipway/host/patch/a/output")
	output := h.tree.Text(folderOf("a")+olderOutputFile) + h.tree.Text(folderOf("a")+outputFile)
	if len(output) > 2*outputLimit || !strings.HasSuffix(output, "hunter2\n") {
		t.Errorf("the output has %d bytes, or lacks its end", len(output))
	}

	h.write(folderOf("b")+commandFile, "exec sleep 600")
	h.care().runPatch("b", 10*time.Millisecond)
	h.expectPatch("b", failed, "it did not end within 10ms")

	h.write(folderOf("e")+commandFile, "#! /bin/sh -e\nfalse\ntrue\n")
	h.care().runPatch("e", time.Minute)
	h.expectPatch("e", failed, "exit code 1")

	h.write(folderOf("c")+stateFile, running)
	h.care().Locked(folderOf("c"), 0, func() {
		if h.expectPatch("c", running, ""); h.patch("d", "") == nil || h.run("reboot", "a-b.1", "") == nil {
			t.Error("other work begins during a patch")
		}
	})
	_ = h.patch("c", "")
	h.expectPatch("c", failed, "it was interrupted")
}

func TestRebootHappensOnce(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile func(*testHost)
		refused   bool
	}{
		"next boot":     {meanwhile: func(h *testHost) { h.boot(2) }},
		"the unit runs": {meanwhile: func(h *testHost) { h.answers["systemctl is-active slipway-reboot.service"] = "active" }},
		"shutdown":      {meanwhile: func(h *testHost) { h.answers["systemctl is-system-running"] = "stopping" }},
		"no shutdown":   {meanwhile: func(*testHost) {}, refused: true},
	} {
		h := newTestHost(t)
		report := h.care().report("")
		first := h.run("reboot", report.BootID, "")
		test.meanwhile(h)
		second := h.run("reboot", report.BootID, "")
		if !report.RebootRequired || first != nil || (second != nil) != test.refused || strings.Count(fmt.Sprint(h.log), "systemctl reboot") != 1 {
			t.Errorf("%s: %+v, %v, %v, commands %.50q", name, report, first, second, h.log)
		}
	}
}

func TestBrokenControlPlaneReboots(t *testing.T) {
	h := newTestHost(t)
	h.write(node.Manifest(node.Manifests, node.APIServer), "")
	h.failing = "ctr"
	err, want := h.run("reboot", "a-b.1", ""), []string{"systemctl stop kubelet.service", "handover", "systemctl reboot"}
	if got := slices.DeleteFunc(h.log, func(command string) bool { return !slices.Contains(want, command) }); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestStarting(t *testing.T) {
	var status atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) }))
	defer server.Close()
	h := newTestHost(t)
	got := []string{Starting(h.care().Node)}
	h.write("/proc/net/tcp", "0: 0100007F:2808 00000000:0000 0A 0:0\n")
	got = append(got, Starting(h.care().Node))
	h.write(node.Manifest(node.Manifests, node.APIServer), fmt.Sprintf(`{metadata: {name: a}, spec: {containers: [{name: a,
ports: [{name: probe, containerPort: %d}], readinessProbe: {httpGet: {scheme: HTTPS, port: probe, path: /readyz}}}]}}`,
		server.Listener.Addr().(*net.TCPAddr).Port))
	for _, code := range []int32{http.StatusInternalServerError, http.StatusOK} {
		status.Store(code)
		got = append(got, Starting(h.care().Node))
	}
	if want := []string{"kubelet", "", node.APIServer, ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNoRebootDuringPackageWork(t *testing.T) {
	h := newTestHost(t)
	h.write(packageLocks[0], "")
	file, _ := os.OpenFile(h.tree.At(packageLocks[0]), os.O_RDWR, 0)
	defer file.Close()
	lock := func() error { return unix.FcntlFlock(file.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}) }
	unlock := h.care().lockPackages()
	during := lock()
	if unlock(); during == nil || lock() != nil {
		t.Fatal("a package manager can start during a reboot, or not afterwards")
	}
	if h.care().report("").Busy == "" || h.run("reboot", "a-b.1", "") == nil || h.run("reboot-unit", "a-b.1", "") == nil ||
		slices.Contains(h.log, "systemctl reboot") {
		t.Errorf("the commands are %.50q", h.log)
	}
}
