// SPDX-License-Identifier: Apache-2.0

package update

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func (u *update) backward() {
	if !u.Has(dirty) {
		return
	}
	u.refuseAfterNewEtcd()
	u.report("restoring the old files")
	u.restoreAll()
	// After a reboot, the services run with the files of that moment.
	if u.Has(disturbed) || u.starts > 1 {
		u.once("switch_back", u.switchBack)
		u.startAndCheck(false)
	} else {
		u.restoreImages()
	}
	u.Remove(dirty)
}

// refuseAfterNewEtcd looks while the kubelet is stopped. A kubelet that has never run has not started etcd either.
func (u *update) refuseAfterNewEtcd() {
	if u.Has(crossing) && !u.Has(crossed) {
		u.Systemctl("stop", kubeletUnit)
		asked := u.Aside()
		if found := asked.Ctr("containers", "list", "--quiet", fmt.Sprintf("image==%q", u.Get(crossing))); found != "" || !asked.OK() {
			u.Store(crossed, "")
		}
	}
	if u.Has(crossed) {
		u.blame("the new etcd has started, and the old one cannot read its data", "")
	}
	if u.Has(crossing) {
		u.putManifests(saved+node.Manifests, node.Manifests)
		u.Remove(crossing)
	}
}

func (u *update) switchBack() {
	u.restartRuntime()
	u.restoreImages()
	u.stopComponents(false)
	u.putManifests(saved+node.Manifests, node.Manifests)
	u.restartStaticPods()
}

// Abort ends a running update as a failure, for a restore of etcd, which stops the control plane itself.
func Abort(n *node.Node) {
	if !n.Has(stateFile) {
		return // a preparation may have the lock for minutes, and starts nothing
	}
	u := &update{Node: n}
	u.inTurn(func() {
		if !Runs(n) {
			u.removeUnit() // a reboot would start a prepared one
			return
		}
		u.Systemctl("stop", protocol.UpdateUnit)
		u.endHandover()
		u.record(backwardFile, "a restore of etcd has stopped the update")
		u.record(stateFile, failed)
	})
}

// StartRuntime starts containerd, if necessary with its files from before an update that Abort has ended.
func StartRuntime(n *node.Node) {
	const unit = "containerd.service"
	first := n.Aside()
	first.Systemctl("start", unit)
	if first.OK() || !n.Has(dirty) {
		n.Fail(first.Err)
		return
	}
	(&update{Node: n}).restore(slices.DeleteFunc(n.Lines(savedList), func(path string) bool { return !strings.Contains(path, "containerd") })...)
	n.Systemctl("daemon-reload")
	n.Aside().Systemctl("reset-failed", unit)
	n.Systemctl("restart", unit)
}

// Revert gives a fenced machine the files from before its unfinished updates, also after the point of no return. The caller has replaced
// the data of etcd, and starts the control plane.
func Revert(n *node.Node) {
	if !n.Has(dirty) {
		return
	}
	u := &update{Node: n, began: n.Now()}
	u.inTurn(func() {
		u.removeUnit()
		u.Systemctl("stop", kubeletUnit) // a reboot may have started the new one
		u.restoreAll()
		u.putManifests(saved+node.Manifests, node.Fenced)
		u.restartRuntime()
		u.restoreImages()
		u.restartStaticPods()
		u.record(stateFile, rolledBack)
		u.Remove(dirty)
	})
}
