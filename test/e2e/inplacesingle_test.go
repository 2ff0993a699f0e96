// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/long"
)

const etcdCopy = "/var/lib/slipway/host/update/etcd-before-upgrade.db"

// relabel makes a node pass for an earlier patch release, whose build would take ten minutes. Its kubelet and containerd become other files.
const relabel = `for name in apiserver controller-manager scheduler proxy; do
ctr -n k8s.io images tag registry.k8s.io/kube-$name:%[1]s registry.k8s.io/kube-$name:%[2]s; done
LC_ALL=C sed -i --follow-symlinks 's/%[3]s/%[2]s/g' /usr/bin/kubelet
LC_ALL=C sed -i '$a older' /usr/local/bin/containerd`

// TestInPlaceSingle follows a single control plane through a patch version, a renewal, refusals, a rollback, and a failure after the point of no return.
func TestInPlaceSingle(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	earlier := talkFrom[:len(talkFrom)-1] + "0"
	commands := fmt.Sprintf("preKubeadmCommands: [%q]", fmt.Sprintf(relabel, talkFrom, earlier, regexp.QuoteMeta(talkFrom)))
	manifests := m.mustSlipway("create", "cluster", "demo", "--kubernetes-version", talkFrom, "--worker-machine-count", "1", "--dry-run", "-o", "yaml")
	m.applyWithBootstrap(strings.ReplaceAll(manifests, "version: "+talkFrom, "version: "+earlier), commands)
	w := m.waitForCluster(keyOf("demo"), 1, 1)
	w.expectVersions(t, false, earlier)
	w.chooseInPlace()
	r, expectSame, node := w.addSnapshots(m.folderStore(), 1), w.markMachines(t), w.nodes(t)[0].Name
	r.write("before")
	r.stage("a patch version restarts no Pod", func(t *testing.T) {
		r.expectReturn("before", func() {
			m.mustKubectl("", "patch", "kubeadmcontrolplane", "demo-control-plane", "--type=merge", "-p", fmt.Sprintf(`{"spec":{"version":%q}}`, talkFrom))
			m.mustKubectl("", "patch", "machinedeployment", "demo-workers", "--type=merge", "-p", fmt.Sprintf(`{"spec":{"template":{"spec":{"version":%q}}}}`, talkFrom))
			w.awaitUpdated(t, hasKubelet(talkFrom)+`; test "$(tail -c 6 /proc/$(systemctl show -P MainPID containerd)/exe)" != older`)
		})
	})
	r.stage("expiring certificates are renewed", func(t *testing.T) {
		r.expectReturn("before", func() { w.renewInPlace(t, node) })
	})
	r.stage("files that override a change are named", r.testOverrides)
	r.stage("a removed feature gate is refused", r.testRemovedGate)
	r.stage("the new kubelet does not start", func(t *testing.T) {
		w.configureControlPlane(t, lateKubeletFailure+"\nclusterConfiguration: {apiServer: {extraArgs: null}}")
		w.awaitStep(t, inplace.Updating)
		w.awaitStep(t, inplace.RolledBack, "the kubelet keeps exiting", "misspelled")
		w.mustExec(t, node, hasKubelet(talkFrom))
		m.waitForCluster(w.key, 1, 1)
		eventually(t, reportTimeout, "the list of clusters shows the stop", func() string {
			if got := m.slipway("get", "clusters"); !strings.Contains(got.stderr, "the update in place failed") {
				return got.String()
			}
			return ""
		})
	})
	r.stage("the printed commands bring the API back", r.testAfterNoReturn)
	r.stage("back to the copy of etcd", func(t *testing.T) {
		r.write("after")
		r.expectReturn("before", func() {
			w.mustExec(t, node, "systemctl stop kubelet; pkill -KILL -x etcd; cp --remove-destination "+etcdCopy+" /var/lib/etcd/member/snap/db")
			r.recoverCluster()
		})
	})
	r.stage("a drain that cannot end stops no Pod", r.testEndlessDrain)
	expectSame(t)
	r.deleteCluster()
}

// testEndlessDrain upgrades the only worker, which has both Pods of a budget that needs one.
func (r *restoreTest) testEndlessDrain(t *testing.T) {
	w := r.w
	w.mustKubectl(t, "", "scale", "deployment/server", "--replicas=2")
	w.mustKubectl(t, "", "rollout", "status", "deployment/server", "--timeout=2m")
	w.mustKubectl(t, "", "create", "poddisruptionbudget", "server", "--selector=app=server", "--min-available=1")
	before := r.workerState()
	r.mustSlipway("upgrade", "cluster", "demo", "--to", talkTo)
	w.awaitStep(t, inplace.Draining) // the preparation has its own time
	consent := r.advised(t, "kubectl annotate machine.*"+regexp.QuoteMeta(drains.ConsentAnnotation))
	if after := r.workerState(); !slices.Equal(before, after) {
		t.Errorf("workers and Pods were %q, and are %q", before, after)
	}
	expectNoCordon := func() {
		for _, node := range w.nodes(t) {
			if node.Spec.Unschedulable {
				t.Errorf("Node %s is cordoned", node.Name)
			}
		}
	}
	expectNoCordon()
	r.mustKubectl("", consent...)
	w.awaitUpdated(t, hasKubelet(talkTo))
	w.mustKubectl(t, "", "rollout", "status", "deployment/pause", "deployment/server", "--timeout=2m")
	expectNoCordon()
}

// renewInPlace lets the certificates of the only control plane seem to expire soon.
func (w *workloadCluster) renewInPlace(t *testing.T, node string) {
	const expiry = clusterv1.MachineCertificatesExpiryDateAnnotation
	const state = `cd /etc/kubernetes; sha256sum pki/apiserver.crt pki/etcd/peer.crt scheduler.conf controller-manager.conf
for name in etcd kube-apiserver kube-controller-manager kube-scheduler; do echo $name $(pgrep -f "^$name "); done`
	before, began := strings.Split(w.mustExec(t, node, state), "\n"), time.Now()
	w.management.mustKubectl("", "annotate", "machine", w.machineNames(t, true)[0], "--overwrite", expiry+"="+began.AddDate(0, 0, 10).UTC().Format(time.RFC3339))
	w.awaitMachines(t, "the new expiry is recorded", false, func(all []clusterv1.Machine) string {
		for _, machine := range all {
			// The old certificate is older than this step, and kubeadm begins the validity five minutes early.
			expires, _ := time.Parse(time.RFC3339, machine.Annotations[expiry])
			if machine.Annotations[inplace.RenewedAnnotation] != "" && expires.After(began.Add(365*24*time.Hour-5*time.Minute)) {
				return ""
			}
		}
		return "no Machine has it"
	})
	w.awaitUpdated(t, "true")
	for line := range strings.SplitSeq(w.mustExec(t, node, state), "\n") {
		if slices.Contains(before, line) {
			t.Errorf("this file or process is from before the renewal: %s", line)
		}
	}
}

// upgradeControlPlane changes version, image and settings at once.
func (w *workloadCluster) upgradeControlPlane(t *testing.T, settings string) {
	const template = `{"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "DockerMachineTemplate", "metadata": {"name": "next"},
		"spec": {"template": {"spec": {"customImage": %q}}}}`
	const patch = `{"spec": {"version": %q, "machineTemplate": {"spec": {"infrastructureRef": {"name": "next"}}}, "kubeadmConfigSpec": %s}}`
	w.management.mustKubectl(fmt.Sprintf(template, containers.NodeImage(talkTo)), "create", "-f", "-")
	w.management.mustKubectl("", "patch", "kubeadmcontrolplane", w.controlPlane(t).Name, "--type=merge", "-p", fmt.Sprintf(patch, talkTo, withInit(t, settings)))
}
