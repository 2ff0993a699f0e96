// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

const onlyWorkers = "test ! -e /etc/kubernetes/admin.conf || exit 0; "

// killUnit kills kubeadm once, and the unit once in each step.
const killUnit = `touch /var/killed
while sleep 0.1; do
  read -r step <` + access.UpdateFolder + `/detail || continue
  grep -qx "$step" /var/killed && continue
  if [ "$step" = "running kubeadm" ]; then pkill -KILL -x kubeadm; else systemctl kill --signal=KILL ` + access.UpdateUnit + `; fi && echo "$step" >>/var/killed
  [ "$step" != "waiting for the kubelet" ] || exit 0
done 2>/dev/null`

// TestInPlaceFaults upgrades three control planes and a worker in spite of faults, and compares them with new machines.
func TestInPlaceFaults(t *testing.T) {
	long.Case(t)
	m := newManagementCluster(t)
	m.startForeground()
	m.waitUntilReady()
	m.mustSlipway("create", "cluster", "demo", "--kubernetes-version", talkFrom, "--control-plane-machine-count", "3", "--worker-machine-count", "1", "--wait")
	w := m.waitForCluster(keyOf("demo"), 3, 1)
	expectSame := w.markMachines(t)
	w.chooseInPlace()
	m.step("kills", w.testKilledUpdates)
	m.step("obstacles", w.testObstacles)
	expectSame(t)
	m.step("equal to new machines", w.testEqualToNew)
	m.recordVolumes()
	m.mustSlipway("delete", "cluster", "demo", "--wait")
}

// testKilledUpdates kills the unit on one control plane, the management process for another, and the third itself.
func (w *workloadCluster) testKilledUpdates(t *testing.T) {
	m, nodes, probe := w.management, w.nodes(t), w.probeAPI(t)
	w.mustExec(t, nodes[0].Name, "cat >/run/kill <<'END'\n"+killUnit+"\nEND\nsystemd-run sh /run/kill")
	w.upgradeControlPlane(t, controlPlaneSettings)
	killedAt, reboots := map[inplace.Step]bool{}, []string{"installing", "stopping", "waiting for"}
	w.awaitMachines(t, "the control plane is upgraded", false, func(all []clusterv1.Machine) (problem string) {
		for _, machine := range all {
			switch record, node := inplace.RecordOf(&machine), machine.Status.NodeRef.Name; {
			case node == nodes[1].Name && record.Active() && !killedAt[record.Step]:
				killedAt[record.Step] = true
				time.Sleep(time.Second)
				m.kill()
				m.startForeground()
				m.waitUntilReady()
			case node == nodes[2].Name && record.Step == inplace.Updating && len(reboots) > 0:
				script := fmt.Sprintf(`timeout 60 sh -c 'until grep -qs "^%s" %s/detail; do sleep 0.05; done'`, reboots[0], access.UpdateFolder)
				if _, err := w.exec(t, node, script); err == nil {
					m.must(testhosts.Kill(t.Context(), node))
					reboots = reboots[1:]
				}
			}
			if isControlPlaneMachine(machine) && machine.Spec.Version != talkTo {
				problem = machine.Name + ": " + formatConditions(machine.Status.Conditions)
			}
		}
		return problem
	})
	killed := strings.Split(w.mustExec(t, nodes[0].Name, "cat /var/killed"), "\n")
	if t.Logf("killed the unit while %q, and the management process in %v", killed, killedAt); len(killed) < 6 || len(killedAt) < 2 || len(reboots) > 0 {
		t.Errorf("too few faults have happened; no reboot while %q", reboots)
	}
	w.waitForRollout(t, talkTo, nil)
	probe.expectAvailable()
	w.expectVoters(t, 3)
	w.expectAddons(t, talkTo)
}

// testObstacles gives a worker a full disk, a disruption budget, a foreign cordon, and another spec half-way.
func (w *workloadCluster) testObstacles(t *testing.T) {
	m, node, folder := w.management, w.nodes(t)[3].Name, path.Dir(access.UpdateFolder)
	all, err := w.listMachines(t.Context())
	m.must(err)
	for _, machine := range all {
		if staging := inplace.StagingOf(&machine); !isControlPlaneMachine(machine) && !strings.Contains(staging.Problem, "MiB free") {
			w.mustExec(t, node, "grep -F "+talkTo+" "+access.UpdateFolder+"/source") // it has got its programs with the control plane
		}
	}
	w.startPods(t, 1)
	w.mustKubectl(t, "", "create", "poddisruptionbudget", "keep", "--selector=app=pause", "--min-available=1")
	w.mustKubectl(t, "", "cordon", node)
	w.mustExec(t, node, fmt.Sprintf("mkdir -p %[1]s && mount -t tmpfs -o size=1m full %[1]s", folder))
	m.mustSlipway("upgrade", "cluster", "demo", "--to", talkTo)
	failed := w.awaitStep(t, inplace.RolledBack, "free some space")
	w.mustExec(t, node, "umount "+folder)
	machine := w.machineNames(t, false)[0]
	m.mustKubectl("", "annotate", "machine", machine, inplace.RetryAnnotation+"="+failed.ID)
	w.awaitStep(t, inplace.Draining)
	m.expectCondition("Machine", keyOf(machine), "Updating", "pause")
	w.mustExec(t, node, hasKubelet(talkFrom))
	w.configureWorkers(t, "draining", "files: [{path: /etc/issue.net, content: other}, {path: /etc/demo/gone, content: gone}]")
	w.awaitStep(t, inplace.Preparing)
	w.mustKubectl(t, "", "delete", "poddisruptionbudget", "keep")
	w.awaitStep(t, inplace.Updating)
	w.configureWorkers(t, "updating", nodeSettings)
	w.awaitUpdated(t, hasNodeSettings+"; "+hasKubelet(talkTo))
	for _, each := range w.nodes(t) {
		if each.Spec.Unschedulable != (each.Name == node) {
			t.Errorf("Node %s has unschedulable=%t; only the user's cordon must stay", each.Name, each.Spec.Unschedulable)
		}
	}
}

// describeNode prints manifests, flags, files, programs and images without the node's name and address, and etcd's first members.
const describeNode = `shopt -s nullglob; {
texts=(/etc/kubernetes/{manifests,kubelet.conf.d}/* /var/lib/kubelet/*.{yaml,env} /etc/default/kubelet /etc/containerd/*.toml
	/etc/demo/* /etc/issue* /kind/version)
grep -n '' "${texts[@]}" | sed -E '/^[^:]*etcd.yaml/s/:[0-9]+:/:/'
find /etc/kubernetes /etc/systemd/system "${texts[@]}" ! -type d ! -name super-admin.conf -printf '%p %m %U:%G\n'
sha256sum /usr/bin/kubelet /usr/local/*bin/* /opt/cni/bin/* /etc/systemd/system/{kubelet,containerd}.service
for pid in $(pgrep -f '^(/usr/bin/kubelet|/usr/local/bin/containerd$|etcd |kube-[acs])'); do tr '\0' '\n' </proc/$pid/cmdline; cksum </proc/$pid/exe; done
ctr -n k8s.io images list | grep -F "$(kubeadm config images list --kubernetes-version "$(cat /kind/version)")" | awk '{ print $1, $3, $NF }'
} | grep -v -e --initial-cluster | sed "s/$(uname -n)/NAME/g; s/\b$(hostname -i)\b/ADDRESS/g"`

func (w *workloadCluster) testEqualToNew(t *testing.T) {
	var updated []string
	for _, node := range w.nodes(t) {
		updated = append(updated, node.Name)
	}
	descriptions := map[string][]string{}
	for _, name := range updated {
		descriptions[name] = strings.Split(w.mustExec(t, name, describeNode), "\n")
	}
	replaced := []string{w.machineNames(t, true)[0], w.machineNames(t, false)[0]}
	w.management.mustKubectl("", append([]string{"delete", "machine", "--wait=false"}, replaced...)...)
	w.waitForReplacement(t, 3, 1, replaced...)
	w.waitForRollout(t, talkTo, nil)
	for _, node := range w.nodes(t) {
		if slices.Contains(updated, node.Name) {
			continue
		}
		want, peers := strings.Split(w.mustExec(t, node.Name, describeNode), "\n"), updated[3:]
		if isControlPlaneNode(node) {
			peers = updated[:3]
		}
		for _, peer := range peers {
			t.Logf("comparing %d lines of %s with %s", len(want), node.Name, peer)
			if extra, missing := linesOnlyIn(descriptions[peer], want), linesOnlyIn(want, descriptions[peer]); extra+missing != "" {
				t.Errorf("only the updated %s has:\n%s\nonly the new machine has:\n%s", peer, extra, missing)
			}
		}
	}
}

func linesOnlyIn(lines, other []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(other, line) }), "\n")
}
