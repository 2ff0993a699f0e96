// SPDX-License-Identifier: Apache-2.0

package installed

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const (
	config, unit, enabled = "/etc/containerd/config.toml", "/etc/systemd/system/a.service", "/etc/systemd/system/multi-user.target.wants/a.service"
	runc, ptp, plugin     = programFolder + "/bin/runc", programFolder + "/cni/ptp", pluginFolder + "/ptp"
	forward, watches      = "/proc/sys/net/ipv4/ip_forward", "/proc/sys/fs/inotify/max_user_watches"
	overlay               = "/sys/module/overlay"
)

type testHost struct {
	*node.Node
	t *testing.T
}

type kernel struct {
	node.Linux
	root string
}

func (k kernel) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	return "", os.Mkdir(k.root+"/sys/module/"+argv[1], 0o755)
}

// shell runs a script in the root of the host.
func (h testHost) shell(script string) string {
	h.t.Helper()
	command := exec.Command("sh", "-c", script)
	command.Dir, command.Env = h.Tree.Root, append(os.Environ(), "root="+h.Tree.Root)
	output, err := command.Output()
	if err != nil || !h.OK() {
		h.t.Fatalf("%s: %v, %v", script, err, h.Err)
	}
	return string(output)
}

// newHost returns a host before the end of its bootstrap.
func newHost(t *testing.T) testHost {
	root := t.TempDir()
	if fast, err := os.MkdirTemp("/dev/shm", ""); err == nil && exec.Command("sh", "-c", `: >"$0/x"; chmod +x "$0/x"; test -x "$0/x"`, fast).Run() == nil {
		root = fast // hundreds of flushes take long on a disk
		t.Cleanup(func() { _ = os.RemoveAll(fast) })
	} else if err == nil {
		_ = os.RemoveAll(fast)
	}
	h := testHost{&node.Node{Tree: undo.Tree{Root: root}, System: kernel{root: root}}, t}
	for path, content := range map[string]string{
		"/var/lib/slipway/host/claim": "a", config: "ours", unit: "ours", runc: "runc", ptp: "ptp", forward: "1", watches: "500",
	} {
		h.Store(path, content)
	}
	h.shell("chmod 755 ." + runc + " ." + ptp + "; touch -d @1000 ." + runc + " ." + ptp + "; mkdir -p ." + overlay + "; cp -a opt bundle")
	h.Fail(h.Tree.Link(enabled, unit))
	h.Fail(h.Tree.Link(commandFolder+"/runc", runc))
	h.Fail(h.Tree.PlaceProgram(plugin, ptp))
	Note(h.Node, programFolder, config, unit, enabled, plugin, commandFolder+"/runc", forward, watches, overlay)
	Complete(h.Node)
	return h
}

// expect compares the findings of the script and of the agent with the wanted ones.
func (h testHost) expect(want string) {
	h.t.Helper()
	var ofAgent []string
	damage, _ := Inspect(h.Node)
	for key, paths := range map[string][]string{"lost": damage.Missing, "broken": damage.Broken, "edited": damage.Edited} {
		for _, path := range paths {
			ofAgent = append(ofAgent, key+"="+filepath.Base(path))
		}
	}
	var ofScript []string
	for _, line := range strings.Fields(h.shell(protocol.InstalledScript)) {
		if key, path, _ := strings.Cut(strings.TrimPrefix(line, "installed-"), "="); path != "" {
			ofScript = append(ofScript, key+"="+filepath.Base(path))
		}
	}
	for name, got := range map[string][]string{"agent": ofAgent, "script": ofScript} {
		if slices.Sort(got); strings.Join(got, " ") != want {
			h.t.Errorf("the %s finds %q, want %q", name, got, want)
		}
	}
}

func (h testHost) repair() {
	Restore(h.Node, true)
	if _, needsBundle := Inspect(h.Node); needsBundle {
		h.shell("mkdir -p ." + protocol.SpareFolder + "; cp -a bundle ." + protocol.SpareFolder + "/opt; : >." + protocol.SpareComplete)
		Restore(h.Node, true)
	}
}

func TestDamageIsFoundAndUndone(t *testing.T) {
	for script, want := range map[string]string{
		"rm -r etc/containerd ." + enabled:  "lost=a.service lost=config.toml",
		"echo theirs >." + config:           "edited=config.toml",
		"ln -sf /dev/null ." + unit:         "edited=a.service",
		"ln -sf /lib/a.service ." + enabled: "broken=a.service",
		"rm -r opt usr":                     "lost=ptp lost=ptp lost=runc lost=runc",
		"chmod 644 ." + runc:                "broken=runc",
		": >." + plugin:                     "broken=ptp broken=ptp",
		"echo bad >." + plugin:              "broken=ptp",
		"rm ." + runc + " ." + protocol.InstalledFolder + "/*.copy":             "lost=runc",
		"echo 0 >." + forward + "; echo 9 >." + watches + "; rmdir ." + overlay: "edited=ip_forward edited=max_user_watches lost=overlay",
	} {
		t.Run(script, func(t *testing.T) {
			h := newHost(t)
			Settle(h.Node)
			h.expect("")
			h.shell(script)
			h.expect(want)
			h.repair()
			h.expect("")
			if got := h.Get(config) + h.Get(unit) + h.Get(runc) + h.Get(plugin) + h.Get(watches); got != "oursoursruncptp500" || !h.Has(RestartFile) {
				t.Errorf("the files have %q, or no restart is due", got)
			}
		})
	}
}

func TestChangesOfUsersStay(t *testing.T) {
	h := newHost(t)
	h.shell("echo bootstrap >." + config + "; rm ." + enabled)
	h.expect("")
	Settle(h.Node)
	h.shell("echo later >>." + config + "; echo 900 >." + watches + "; rm ." + plugin + " usr/local/bin/runc; cp ." + runc + " ." + plugin +
		"; cp ." + ptp + " usr/local/bin/runc; echo 0 >." + forward + "; mkdir -p proc/sys/net/ipv4/conf/lo; echo 1 >proc/sys/net/ipv4/conf/lo/forwarding")
	h.expect("")
	h.shell("rm ." + config + "; echo theirs >." + unit)
	Restore(h.Node, false)
	h.expect("edited=a.service")
	Restore(h.Node, true)
	if got := h.Get(config) + h.Get(protocol.ReplacedFolder+unit) + h.Get(plugin); got != "bootstraptheirsrunc" || h.Has(enabled) {
		t.Errorf("the user's files have %q, or the unit is enabled again", got)
	}
}

func TestOwnLimitIsNoEdit(t *testing.T) {
	h := newHost(t)
	Settle(h.Node)
	h.Store(watches, "9")
	for setting, want := range map[string]bool{
		"# ours\nfs.inotify.max_user_watches = 9": true, "# fs.inotify.max_user_watches=9": false, "fs.inotify.max_user_watches=90": false,
	} {
		h.Store("/etc/sysctl.d/99-own.conf", setting)
		h.expect(map[bool]string{false: "edited=max_user_watches"}[want])
	}
}

func TestUnitThatWasEnabledAgain(t *testing.T) {
	h := newHost(t)
	Change(h.Node, func() { h.Fail(h.Tree.Link(enabled, "../a.service")) }, enabled)
	Settle(h.Node)
	h.Fail(h.Tree.Link(enabled, h.Tree.At(unit)))
	h.expect("")
}

func TestNoFindingWithoutAWholeRecord(t *testing.T) {
	h := newHost(t)
	h.Remove(completeFile) // an earlier version has installed it
	Settle(h.Node)
	h.Remove(config)
	h.expect("")
	Complete(h.Node)
	Settle(h.Node)
	h.Store(protocol.UpdateDirty, "")
	h.Remove(runc)
	h.expect("")
}

// killedAt reports whether work has reached its nth change, before which it ends.
func (h testHost) killedAt(n int, work func(*node.Node)) bool {
	dying := h.Aside()
	dying.Tree.BeforeChange = func() {
		if n--; n == 0 {
			runtime.Goexit()
		}
	}
	var group sync.WaitGroup
	group.Go(func() { work(dying) })
	group.Wait()
	return n == 0
}

func TestInterruptions(t *testing.T) {
	write := func(n *node.Node) { Change(n, func() { n.Store(unit, "new") }, unit) }
	for point, killed := 1, true; killed; point++ {
		h := newHost(t)
		Settle(h.Node)
		killed = h.killedAt(point, write)
		h.expect("")
		write(h.Node)
		h.Remove(unit, runc)
		killed = h.killedAt(point, func(n *node.Node) { Restore(n, true) }) || killed
		h.repair()
		if h.expect(""); h.Get(unit) != "new" || !h.Has(RestartFile) {
			t.Errorf("after a kill at %d, the unit has %q, or no restart is due", point, h.Get(unit))
		}
	}
}
