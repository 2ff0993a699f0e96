// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

const (
	serverFlag = "clusterConfiguration: {apiServer: {extraArgs: [{name: %s, value: %q}]}}"
	// removedGate exists in talkFrom, and not in talkTo.
	removedGate = "SidecarContainers"
)

// expectRefused expects a new attempt that ends before its drain, with the same processes on the only control plane.
func (r *restoreTest) expectRefused(t *testing.T, change func(), parts ...string) {
	t.Helper()
	const processes = `pgrep -f '^(/usr/bin/kubelet |/usr/local/bin/containerd$|etcd |kube-[acs])'; cat /etc/kubernetes/manifests/*.yaml`
	node, earlier := r.w.nodes(t)[0].Name, map[string]bool{"": true}
	before := r.w.mustExec(t, node, processes)
	all, err := r.w.listMachines(t.Context())
	r.must(err)
	for _, machine := range all {
		earlier[inplace.RecordOf(&machine).ID] = true
	}
	change()
	r.w.awaitMachines(t, "a new attempt is refused", true, func(all []clusterv1.Machine) string {
		for _, machine := range all {
			switch record := inplace.RecordOf(&machine); {
			case earlier[record.ID]:
			case record.Step == inplace.Draining || record.Step == inplace.Updating:
				t.Fatalf("the update has reached the step %s", record.Step)
			case record.Step == inplace.RolledBack:
				return ""
			}
		}
		return "none is"
	})
	r.w.awaitStep(t, inplace.RolledBack, parts...)
	if after := r.w.mustExec(t, node, processes); after != before {
		t.Errorf("processes and manifests were:\n%s\nand are:\n%s", before, after)
	}
}

// advised returns the arguments of a command that why prints.
func (r *restoreTest) advised(t *testing.T, beginning string) (args []string) {
	t.Helper()
	eventually(t, 3*time.Minute, "why prints "+beginning, func() string {
		got := r.slipway("why", "cluster/demo")
		line := regexp.MustCompile(`\$ ` + beginning + `.*`).FindString(got.stdout)
		if args = strings.Fields(strings.ReplaceAll(line, "'", "")); len(args) == 0 {
			return got.String()
		}
		logf(t, "%s", got)
		return ""
	})
	return args[2:]
}

func (r *restoreTest) retryAsAdvised() {
	r.mustKubectl("", r.advised(r.t, "kubectl annotate machine")...)
}

// testOverrides ends with an API server that has removedGate.
func (r *restoreTest) testOverrides(t *testing.T) {
	const copied, dropIn = "/etc/kubernetes/manifests/kube-apiserver.yaml.bak", "/etc/systemd/system/kubelet.service.d/90-own.conf"
	w, node := r.w, r.w.nodes(t)[0].Name
	r.expectRefused(t, func() {
		w.configureControlPlane(t, `files: [{path: /etc/containerd/config.toml, content: "version = 3\n[plugins.'io.containerd.cri.v1.runtime'.containerd]\n`+
			`default_runtime_name = 'missing'"}]`)
	}, "containerd refuses", "default_runtime_name")
	w.mustExec(t, node, `{ echo [Service]; grep ^ExecStart /etc/systemd/system/kubelet.service.d/10-kubeadm.conf | sed '$s/$/ --max-pods=9/'; } >`+dropIn)
	r.expectRefused(t, func() {
		w.configureControlPlane(t, nodeSettings+fmt.Sprintf(serverFlag, "feature-gates", removedGate+"=true"))
	}, "--max-pods", dropIn)
	w.mustExec(t, node, "rm "+dropIn+"; cp "+strings.TrimSuffix(copied, ".bak")+" "+copied)
	r.retryAsAdvised()
	eventually(t, 3*time.Minute, "why names the copy", func() string {
		if got := r.slipway("why", "cluster/demo"); !containsAll(got.stdout, []string{copied, inplace.RetryAnnotation}) {
			return got.String()
		}
		return ""
	})
	w.mustExec(t, node, "mv "+copied+" /root")
	r.retryAsAdvised()
	w.awaitUpdated(t, "test -e /etc/kubernetes/admin.conf || exit 0; pgrep -f '^kube-apiserver .*"+removedGate+"'; "+hasNodeSettings)
}

func (r *restoreTest) testRemovedGate(t *testing.T) {
	probe := r.w.probeAPI(t)
	r.expectRefused(t, func() { r.w.upgradeControlPlane(t, "{}") }, "kube-apiserver refuses", "unrecognized feature gate: "+removedGate)
	probe.expectAvailable()
}

// testAfterNoReturn takes both ways out: back with the snapshot, and forward with a corrected spec.
func (r *restoreTest) testAfterNoReturn(t *testing.T) {
	w, node := r.w, r.w.nodes(t)[0].Name
	awaitFailure := func() {
		w.awaitStep(t, inplace.Failed, "kube-apiserver", "address already in use", "the new etcd has started")
	}
	r.expectReturn("before", func() {
		// kube-proxy has this port, but not in the trial.
		w.configureControlPlane(t, nodeSettings+fmt.Sprintf(serverFlag, "secure-port", "10256"))
		awaitFailure()
		r.mustSlipway(append(r.advised(t, "slipway snapshot restore"), "--yes", "--key", r.keyFile)...)
		w.mustExec(t, node, hasKubelet(talkFrom)+" && pgrep -f '^kube-apiserver .*"+removedGate+"'")
	})
	r.retryAsAdvised()
	awaitFailure()
	r.advised(t, "kubectl edit kubeadmcontrolplane")
	w.configureControlPlane(t, "{files: null, clusterConfiguration: {apiServer: {extraArgs: null}}}")
	// A drain of the worker would replace the Pods that the copy of etcd has.
	got := r.slipway("upgrade", "cluster", "demo", "--to", talkTo, "--control-plane-only", "--wait=9m")
	if got.exitCode != 0 || strings.Contains(got.String(), "slipway recover") {
		t.Fatal(got)
	}
	w.expectAddonsRunNow(t, talkTo)
	w.awaitUpdated(t, "test ! -e /etc/demo/name; grep Debian /etc/issue; ! journalctl -u slipway-update | grep 'not tried'")
	w.expectVersions(t, true, talkTo)
	w.expectAddons(t, talkTo)
	w.expectNoAddonPulls(t)
	r.expectReturn("before", func() {})
}
