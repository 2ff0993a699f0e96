// SPDX-License-Identifier: Apache-2.0

package update

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// notForRuntime are the paths that containerd is known not to read. Any other file may be a certificate or a part of its environment.
var notForRuntime = []string{
	protocol.SysctlFile, protocol.ModulesFile, protocol.MarkerFile, protocol.PatchesFolder, protocol.ControlPlaneFolder, "/etc/kubernetes/kubelet.conf.d",
}

// replacesRuntime ignores the user's files, because each update writes the files from Secrets.
func (u *update) replacesRuntime() bool {
	return strings.Contains(strings.Join(without(u.Lines(savedList), u.Owned), " "), "containerd")
}

func (u *update) restartRuntime() {
	const unit = "containerd.service"
	u.Systemctl("daemon-reload")
	mayConcernRuntime := func(path string) bool {
		return !slices.ContainsFunc(notForRuntime, func(other string) bool { return undo.Within(path, other) })
	}
	if !slices.ContainsFunc(u.Lines(changedList), mayConcernRuntime) && !u.replacesRuntime() && !u.Has(damaged) {
		return
	}
	u.report("restarting containerd")
	u.Aside().Systemctl("reset-failed", unit)
	u.startService("restart", unit, "containerd does not start")
}

func (u *update) startService(verb, unit, problem string) {
	asked := u.Aside()
	asked.Systemctl(verb, unit)
	if errors.Is(asked.Err, node.ErrKilled) {
		u.Fail(asked.Err)
	} else if !asked.OK() {
		u.blame(problem, u.unitLog(unit))
	}
}

// stopComponents stops the kubelet first, which would start them again. A renewal uses the time in which the API server ends.
func (u *update) stopComponents(renew bool) {
	if !u.Has(restartList) {
		return
	}
	u.report("stopping the control plane")
	u.Systemctl("stop", kubeletUnit)
	u.Stop(u.toRestart(node.ControllerManager, node.Scheduler), 10*time.Second)
	u.releaseLease()
	u.handOver()
	var group sync.WaitGroup
	renewal := &update{Node: u.Aside(), Work: u.Work, starts: u.starts}
	if renew {
		group.Go(renewal.renewCertificates)
	}
	apiServer := u.toRestart(node.APIServer)
	u.Terminate(apiServer)
	u.AwaitRequests(apiServer)
	u.Kill(apiServer)
	u.Stop(u.toRestart(node.Etcd), 20*time.Second)
	group.Wait()
	u.Fail(renewal.Err)
}

// toRestart returns the processes of the components that have to restart.
func (u *update) toRestart(components ...string) node.Processes {
	var containers []string
	for _, name := range components {
		if u.Listed(restartList, name) {
			containers = append(containers, u.Containers(name)...)
		}
	}
	return func() []int { return u.Tasks(containers...) }
}

// handOver passes the virtual IP of a host on. It calls the installed agent, which is the one that holds the address.
func (u *update) handOver() {
	if u.Has(hostAgent) && u.Listed(restartList, node.APIServer) {
		u.Store(handingOver, "")
		u.Run(hostAgent, "handover")
		u.endHandover()
	}
}

// endHandover makes the host a candidate for the virtual IP again.
func (u *update) endHandover() {
	if !u.Has(handingOver) {
		return
	}
	if u.Has(node.EndedManifest) {
		u.Move(node.EndedManifest, node.Manifest(node.Manifests, node.APIServer))
	}
	u.Remove(hostFolder+"/retired", hostFolder+"/done/handover")
	if u.Has("/etc/systemd/system/slipway-endpoint.service") {
		u.Systemctl("start", "slipway-endpoint.service")
	}
	u.Remove(handingOver)
}

func (u *update) putManifests(from, to string) {
	for _, name := range u.Lines(restartList) {
		u.Put(node.Manifest(from, name), node.Manifest(to, name))
	}
}

// containerSpec is a part of the OCI specification with which a container was started.
type containerSpec struct {
	Process struct{ Args, Env []string }
	Mounts  []struct{ Source string }
}

// specOf is empty for a container that the kubelet has removed meanwhile.
func (u *update) specOf(container string) (spec containerSpec) {
	_ = json.Unmarshal([]byte(u.Aside().Ctr("containers", "info", "--spec", container)), &spec)
	return spec
}

// restartStaticPods restarts the user's static Pods that mount a changed file. Their UIDs have no dashes.
func (u *update) restartStaticPods() {
	if u.Get(changedList) == "" {
		return
	}
	static := strings.Fields(u.Ctr("containers", "list", "--quiet", `labels."io.kubernetes.pod.uid"~="^[0-9a-f]+$",labels."io.cri-containerd.kind"==container`))
	for _, name := range u.Components {
		static = without(static, u.Containers(name))
	}
	for _, container := range static {
		if slices.ContainsFunc(u.specOf(container).Mounts, func(m struct{ Source string }) bool { return u.hasChanges(m.Source) }) {
			u.Stop(func() []int { return u.Tasks(container) }, 30*time.Second)
		}
	}
}
