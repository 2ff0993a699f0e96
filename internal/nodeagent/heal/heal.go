// SPDX-License-Identifier: Apache-2.0

// Package heal inspects and repairs single parts of a node: its installed files, its services, the manifests of its control plane, its certificates,
// and its etcd member. Each command can be repeated.
package heal

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/care"
	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/update"
)

const (
	hostFolder = "/var/lib/slipway/host"
	folder     = hostFolder + "/heal"
	// copies has the manifests of a time at which they worked, and stampFile the configuration to which they belong.
	copies    = folder + "/manifests"
	stampFile = folder + "/stamp"
)

type heal struct{ *node.Node }

// Run runs a command.
func Run(n *node.Node, command string, args []string, output io.Writer) {
	switch h := (heal{n}); {
	case command == "inspect":
		found := h.inspect()
		found.TestsPods = found.TestsPods && (!slices.Contains(args, "room") || h.hasRoom())
		n.Fail(json.NewEncoder(output).Encode(found))
	case command == "keep" && len(args) == 1:
		h.inTurn(func() { h.keep(args[0]) })
	case command == "start" && len(args) == 2:
		h.inTurn(func() { h.start(args[0], args[1] == "true") })
	case command == "restore" && len(args) == 1:
		h.inTurn(func() {
			installed.Restore(n, true)
			h.start(args[0], false)
		})
	case command == "test-pod":
		h.startTestPod()
	case command == "renew":
		h.inTurn(h.renew)
	case command == "set-aside" && len(args) == 1:
		h.inTurn(func() { h.setAside(h.number(args[0])) })
	case command == "join" && len(args) == 2:
		h.inTurn(func() { h.join(h.number(args[0]), args[1]) })
	case command == "member" && len(args) == 2:
		n.Do(func() error { return h.changeMembers(args[0], args[1]) })
	default:
		n.Failf("%q with %d arguments is no command of a repair", command, len(args))
	}
}

func (h heal) number(text string) int64 {
	number, err := strconv.ParseInt(text, 10, 64)
	h.Fail(err)
	return number
}

// inTurn shares the lock of restores, which move the same files.
func (h heal) inTurn(work func()) {
	const lock = protocol.RestoreFolder + "/lock"
	h.MakeFolder(protocol.RestoreFolder, 0o700)
	h.Do(func() error { return os.WriteFile(h.Tree.At(lock), nil, 0o600) })
	h.Locked(lock, 30*time.Second, func() {
		if cause := h.busy(); cause != "" {
			h.Failf("%s", cause)
		}
		work()
	})
}

// busy names other work that stops parts on purpose.
func (h heal) busy() string {
	switch {
	case update.Runs(h.Node):
		return "an update in place runs on it"
	case slices.ContainsFunc(h.Entries(node.Fenced), func(path string) bool { return !strings.HasPrefix(path, parked) }):
		return "a restore of etcd has fenced it"
	case h.unitState(protocol.RebootUnit) == "active":
		return "it is rebooting"
	}
	return ""
}

func (h heal) unitState(unit string) string { return h.Aside().Systemctl("is-active", unit) }

func (h heal) inspect() protocol.Parts {
	found := protocol.Parts{Busy: h.busy(), Stopped: h.stopped(), Missing: h.missing(), Kept: h.Get(stampFile), Etcd: h.inspectEtcd()}
	for _, path := range []string{"/var/lib/kubelet", filepath.Dir(h.EtcdMember())} {
		if h.Has(path) && h.free(path) < 64<<20 { // the size of one file of etcd's log
			found.FullDisk = path
		}
	}
	found.Expiry, found.AuthorityExpiry = h.expiries()
	found.Damage, found.NeedsBundle = installed.Inspect(h.Node)
	found.TestsPods = h.staticPods() != ""
	found.Starting = care.Starting(h.Node)
	return found
}

// free returns the bytes that root can write below a path, which may be missing.
func (h heal) free(path string) int64 {
	for path != "/" && !h.Has(path) {
		path = filepath.Dir(path)
	}
	var s unix.Statfs_t
	h.Fail(unix.Statfs(h.Tree.At(path), &s))
	if s.Files > 0 && s.Ffree == 0 {
		return 0
	}
	return int64(s.Bfree) * s.Bsize
}

func (h heal) stopped() []string {
	units := []string{"containerd", "kubelet"}
	if h.Has("/etc/systemd/system/slipway-endpoint.service") && !h.Has(hostFolder+"/retired") {
		units = append(units, "slipway-endpoint")
	}
	if h.Has("/etc/systemd/system/slipway-failover.service") {
		units = append(units, "slipway-failover")
	}
	return slices.DeleteFunc(units, func(unit string) bool {
		return !slices.Contains([]string{"inactive", "failed"}, h.unitState(unit+".service"))
	})
}

// missing includes unreadable manifests, and leaves out manifests that a handover or a rebuild has moved. On a worker it has all components.
func (h heal) missing() []string {
	return slices.DeleteFunc(slices.Clone(node.Components), func(name string) bool {
		return h.Pod(node.Manifest(node.Manifests, name)).Metadata.Name != "" || len(h.Copies(name)) > 0 ||
			name == node.APIServer && h.Has(node.EndedManifest) || name == node.Etcd && h.Has(parked)
	})
}

// keep never gives up a copy of the same stamp, because the manifest may have been deleted a moment ago.
func (h heal) keep(stamp string) {
	if h.Get(stampFile) != stamp {
		h.Remove(stampFile, copies)
	}
	h.MakeFolder(copies, 0o700)
	for _, name := range node.Components {
		if path := node.Manifest(node.Manifests, name); h.Pod(path).Main().Image != "" {
			h.Put(path, node.Manifest(copies, name))
		}
	}
	h.Store(stampFile, stamp)
}

// start restarts running services only on request, or for restored files. Containers survive that, and the kubelet forgets the delays of
// crashed ones. It puts missing files back first, because containerd would start with other settings.
func (h heal) start(stamp string, restart bool) {
	installed.Restore(h.Aside(), false) // the services may run without it, and the next inspection reports it
	if h.Has(installed.RestartFile) {
		h.Systemctl("daemon-reload")
		restart = true
	}
	for _, name := range h.missing() {
		if kept := node.Manifest(copies, name); h.Get(stampFile) == stamp && h.Has(kept) {
			h.Put(node.Manifest(node.Manifests, name), node.Manifest(folder, name)+".invalid") // it may be an edit with a typo
			h.Put(kept, node.Manifest(node.Manifests, name))
		}
	}
	for _, unit := range h.stopped() {
		h.Systemctl("start", "--no-block", unit+".service")
	}
	if restart {
		h.Systemctl("restart", "--no-block", "containerd.service", "kubelet.service")
	}
	h.Remove(installed.RestartFile)
}
