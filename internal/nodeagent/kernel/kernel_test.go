// SPDX-License-Identifier: Apache-2.0

package kernel

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const settingsFile = "/var/lib/slipway/host/settings.json"

// TestMain gives the files below /proc/sys some behavior of the kernel.
func TestMain(m *testing.M) {
	log.SetOutput(io.Discard)
	write := writeValue
	writeValue = func(name, value string) error {
		other := map[string]string{"dirty_bytes": "dirty_ratio", "dirty_ratio": "dirty_bytes"}[filepath.Base(name)]
		if value == "refused\n" || other != "" && value == "0\n" {
			return &os.PathError{Op: "write", Path: name, Err: syscall.EINVAL}
		}
		if other != "" {
			return errors.Join(write(name, value), write(filepath.Join(filepath.Dir(name), other), "0\n"))
		}
		return write(name, value)
	}
	m.Run()
}

// testHost has modules whose names describe their behavior. ip_vs brings a sysctl.
type testHost struct {
	node.Linux
	t    *testing.T
	tree undo.Tree
}

var defaults = map[string]string{
	"net.core.somaxconn": "4096", "net.ipv4.ip_local_reserved_ports": "", "net.ipv4.conf.eth0/7.rp_filter": "2", "kernel.shmmni": "4096",
	"vm.swappiness": "60", "vm.dirty_bytes": "0", "vm.dirty_ratio": "20", "kernel.osrelease": "6", "net.netfilter.nf_conntrack_max": "9",
}

func newTestHost(t *testing.T) *testHost {
	h := &testHost{t: t, tree: undo.Tree{Root: t.TempDir()}}
	h.write(settingsFile, "{}")
	h.write("/lib/modules/6/modules.builtin", "kernel/a/built-in.ko\n")
	h.boot()
	return h
}

func (h *testHost) write(path, text string) {
	if err := h.tree.Write(path, text); err != nil {
		h.t.Error(err)
	}
}

// boot does the work of the kernel and of systemd.
func (h *testHost) boot() {
	h.open().Remove("/proc", "/sys")
	for name, value := range defaults {
		h.write(sysctl{Name: name}.path(), value+"\n")
	}
	for _, module := range append(lines(h.tree.Text(protocol.ModulesFile)), "of_the_host") {
		_, _ = h.Exec(h.t.Context(), nil, "modprobe", "--use-blacklist", "--", module)
	}
	for _, s := range parseSysctls(h.tree.Text(protocol.SysctlFile)) {
		_ = s.write(h.open())
	}
}

func (h *testHost) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	name := strings.NewReplacer("-", "_", "alias", "ip_vs").Replace(argv[len(argv)-1])
	switch action := argv[0] + " " + argv[1]; {
	case name == "missing":
		return "", errors.New("not found")
	case action == "modprobe --resolve-alias":
		return name + "\n", nil
	case argv[0] == "modinfo" && name == "wireguard":
		return "rtnl-link-wireguard\n", nil
	case argv[0] == "modprobe" && name == "unsigned":
		return "", errors.New("exit status 1\nKey was rejected")
	case argv[0] == "modprobe" && name != "blacklisted":
		h.write("/sys/module/"+name+"/"+map[bool]string{true: "drivers", false: "refcnt"}[name == "driver"], "")
		if name == "ip_vs" {
			h.write("/proc/sys/net/ipv4/vs/conntrack", "0\n")
		}
	case argv[0] == "rmmod" && name != "used":
		return "", os.RemoveAll(h.tree.At("/sys/module/" + name))
	}
	return "", nil
}

func (h *testHost) open() *node.Node { return &node.Node{Tree: h.tree, System: h} }

// change does the three steps of a caller.
func change(n *node.Node, modules, sysctls string) error {
	wanted := protocol.Kernel{protocol.ModulesFile: strings.ReplaceAll(modules, " ", "\n"), protocol.SysctlFile: sysctls}
	n.Do(func() error { return Check(n, wanted) })
	n.Do(func() error { return Apply(n, wanted) })
	for path, text := range wanted {
		n.Store(path, text)
	}
	Settle(n, wanted)
	return n.Err
}

// state lists the loaded modules, and the sysctls that differ from their defaults.
func (h *testHost) state() string {
	var found []string
	for _, path := range h.tree.Glob("/sys/module/*") {
		found = append(found, filepath.Base(path))
	}
	for name, value := range defaults {
		if got := h.open().Get(sysctl{Name: name}.path()); got != value {
			found = append(found, name+"="+got)
		}
	}
	slices.Sort(found)
	return strings.Join(slices.DeleteFunc(found, func(name string) bool { return name == "of_the_host" }), " ")
}

func TestAddEditRemove(t *testing.T) {
	h := newTestHost(t)
	for _, step := range []struct{ modules, sysctls, want string }{
		{"alias built-in of-the-host", "net.ipv4.vs.conntrack = 1\nvm.swappiness = 1", "ip_vs vm.swappiness=1"},
		{"ip-vs", "# a\r\nvm.swappiness = 2\r\nnet/ipv4/conf/eth0.7/rp_filter=0", "ip_vs net.ipv4.conf.eth0/7.rp_filter=0 vm.swappiness=2"},
		{"", "net.ipv4.ip_local_reserved_ports = 7\nvm.dirty_bytes = 9", "net.ipv4.ip_local_reserved_ports=7 vm.dirty_bytes=9 vm.dirty_ratio=0"},
		{"", "", ""},
		{"used driver wireguard plain", "", "driver plain used wireguard"},
		{"", "", "driver used wireguard"},
	} {
		if err := change(h.open(), step.modules, step.sysctls); err != nil || h.state() != step.want {
			t.Fatalf("%+v gives %q, %v", step, h.state(), err)
		}
		if !h.tree.Exists("/sys/module/of_the_host") || h.tree.Exists(protocol.KernelRecord) == (step.want == "") {
			t.Fatalf("%+v unloads the host's module, or has the record %q", step, h.tree.Text(protocol.KernelRecord))
		}
	}
}

func TestRefusals(t *testing.T) {
	for _, test := range []struct{ settings, modules, sysctls, want string }{
		{"{}", "", "vm.swappiness = 1\nvm.unknown = 1", "has no sysctl vm.unknown"},
		{"{}", "plain", "vm.swappiness = 1\nvm.unknown = 1", "has no sysctl vm.unknown"},
		{"{}", "", "vm = 1", "has no sysctl vm;"},
		{"{}", "", "vm.//.vm.swappiness = 1", "has no sysctl"},
		{"{}", "", "kernel.shmmni = 1\nvm.swappiness = refused", "refuses the value of the sysctl vm.swappiness (invalid argument)"},
		{"{}", "", "kernel.osrelease = 7", "is read-only"},
		{"{}", "plain missing", "", "has no module missing"},
		{"{}", "--all", "", "is not the name of a module"},
		{"{}", "unsigned", "", "refuses the module unsigned (Key was rejected)"},
		{"{}", "blacklisted", "", "forbids the module blacklisted"},
		{"", "", "vm.swappiness = 1", "the kernel that this container shares"},
		{`{"container": true}`, "", "net.netfilter.nf_conntrack_max = 1", "the kernel that this container shares"},
		{`{"container": true}`, "plain", "", "the kernel that this container shares"},
		{`{"container": true}`, "built_in of_the_host", "net.core.somaxconn = 1\nkernel.shmmni = 1", "<nil>"},
	} {
		h := newTestHost(t)
		h.write(settingsFile, test.settings)
		_ = os.Chmod(h.tree.At("/proc/sys/kernel/osrelease"), 0o444)
		if err := change(h.open(), test.modules, test.sysctls); !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%+v gives %v", test, err)
		}
		if Settle(h.open(), nil); h.state() != "" || h.tree.Exists(protocol.KernelRecord) {
			t.Errorf("%+v leaves %q", test, h.state())
		}
	}
}

// TestRebootBeforeEachChange ends with a release, which finds the defaults only if no boot has overtaken the record.
func TestRebootBeforeEachChange(t *testing.T) {
	for fuse, left := 1, 0; left <= 0; fuse++ {
		h := newTestHost(t)
		left = fuse
		for _, step := range [][2]string{{"plain", "vm.swappiness = 1"}, {"ip_vs", "kernel.shmmni = 1"}} {
			n := h.open()
			n.Tree.BeforeChange = func() {
				if left--; left == 0 {
					h.boot()
					runtime.Goexit()
				}
			}
			var group sync.WaitGroup
			group.Go(func() { _ = change(n, step[0], step[1]) })
			group.Wait()
			if err := change(h.open(), step[0], step[1]); err != nil {
				t.Fatal(err)
			}
		}
		if got := h.state(); got != "ip_vs kernel.shmmni=1" {
			t.Errorf("a reboot before change %d gives %q", fuse, got)
		}
		if Run(h.open(), "remove", nil); h.state() != "" || h.tree.Exists(protocol.SysctlFile) || h.tree.Exists(protocol.KernelRecord) {
			t.Errorf("after a reboot before change %d, the release leaves %q", fuse, h.state())
		}
	}
}

func TestBootstrapChangesNothingAfterARefusal(t *testing.T) {
	for sysctls, want := range map[string]string{`vm.swappiness = 1\n`: "vm.swappiness=1", `vm.swappiness = 1\nvm.unknown = 1\n`: ""} {
		h := newTestHost(t)
		n := h.open()
		if Run(n, "apply", strings.NewReader(`{"`+protocol.SysctlFile+`": "`+sysctls+`"}`)); h.state() != want || n.OK() == (want == "") {
			t.Errorf("%s gives %q, %v", sysctls, h.state(), n.Err)
		}
	}
}
