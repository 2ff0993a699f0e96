// SPDX-License-Identifier: Apache-2.0

// Package restore fences a control plane, and replaces the data of its etcd. Each command can be repeated.
//
// The markers current, fenced, saved and installed have the ID of the last restore that has come so far. IDs grow.
package restore

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/update"
)

const folder = protocol.RestoreFolder

type restore struct {
	*node.Node
	id int64
}

// Run runs a command for the restore with an ID.
func Run(n *node.Node, command, id string, args []string, input io.Reader, output io.Writer) {
	number, err := strconv.ParseInt(id, 10, 64)
	n.Fail(err)
	switch r := (restore{n, number}); {
	case command == "inspect":
		n.Fail(json.NewEncoder(output).Encode(r.inspect()))
	case command == "fence":
		r.inTurn(r.fence)
	case command == "download" && len(args) == 1:
		r.inTurn(func() { r.download(args[0], output) })
	case command == "upload" && len(args) == 3:
		r.inTurn(func() { r.upload(args[0], args[1], args[2], input) })
	case command == "install" && len(args) == 2:
		r.inTurn(func() { r.install(args[0], args[1] == "true") })
	default:
		n.Failf("%q with %d arguments is no command of a restore", command, len(args))
	}
}

func (r restore) marker(name string) int64 {
	id, err := strconv.ParseInt(cmp.Or(r.Get(folder+"/"+name), "0"), 10, 64)
	if err != nil {
		r.Failf("%s/%s is damaged; remove it", folder, name)
	}
	return id
}

func (r restore) is(name string) bool { return r.marker(name) == r.id }
func (r restore) mark(name string)    { r.Store(folder+"/"+name, fmt.Sprint(r.id)) }

// inTurn waits for other commands, and refuses a delayed one of an earlier restore.
func (r restore) inTurn(work func()) {
	r.MakeFolder(folder, 0o700)
	r.Do(func() error { return os.WriteFile(r.Tree.At(folder+"/lock"), nil, 0o600) })
	r.Locked(folder+"/lock", time.Minute, func() {
		if current := r.marker("current"); current > r.id {
			r.Failf("a later restore has begun on this machine")
		} else if current < r.id {
			r.mark("current")
		}
		work()
	})
}

func (r restore) inspect() protocol.Etcd {
	asked := r.Aside()
	runs := len(asked.Tasks(asked.Containers(node.Etcd)...)) > 0
	found := protocol.Etcd{
		HasData: r.Size(r.EtcdMember()+"/snap/db") > 0, Running: runs, Stopped: !runs && asked.OK(), InstalledBy: r.marker("installed"),
		Name: r.EtcdFlag("name"), PeerURLs: r.EtcdFlag("initial-advertise-peer-urls"),
	}
	// A user may have put the manifest back.
	if fenced := r.marker("fenced"); fenced == found.InstalledBy || !r.Has(node.Manifest(node.Manifests, node.Etcd)) {
		found.FencedBy = fenced
	}
	return found
}

// fence stops the kubelet first, which would start the containers again. etcd would not end gracefully without a quorum.
func (r restore) fence() {
	if r.is("installed") {
		return
	}
	// No update starts while this folder has a file.
	r.MakeFolder(node.Fenced, 0o700)
	r.Do(func() error { return os.WriteFile(r.Tree.At(node.Fenced+"/.begun"), nil, 0o600) })
	update.Abort(r.Node)
	r.Systemctl("stop", "kubelet.service")
	update.StartRuntime(r.Node)
	for _, name := range node.Components {
		for _, path := range append(r.Copies(name), node.Manifest(node.Manifests, name)) {
			if r.Has(path) {
				r.Move(path, node.Fenced+"/"+filepath.Base(path))
			}
		}
	}
	r.Remove(node.Fenced + "/.begun")
	for _, name := range node.Components {
		if name == node.Etcd {
			r.Sleep(300 * time.Millisecond) // it writes its database ten times a second, and then has all confirmed writes there
		}
		r.Kill(func() []int { return r.Tasks(r.Containers(name)...) })
	}
	r.mark("fenced")
}
