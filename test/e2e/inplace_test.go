// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// nodeSettings and controlPlaneSettings are parts of a KubeadmConfigSpec.
const (
	nodeSettings = `
joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: max-pods, value: "77"}, {name: eviction-hard, value: "nodefs.available<0%"}]}}
files:
- {path: /etc/demo/name, permissions: "0600", content: "{{ ds.meta_data.local_hostname }}"}
- {path: /etc/demo/audit.yaml, content: "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: None}]"}
- {path: /etc/issue, owner: "12:34", encoding: base64, content: ZGVtbwo=}
`
	controlPlaneSettings = nodeSettings + `
clusterConfiguration:
  apiServer:
    extraArgs: [{name: audit-policy-file, value: /etc/demo/audit.yaml}]
    extraVolumes: [{name: demo, hostPath: /etc/demo, mountPath: /etc/demo}]
  scheduler: {extraEnvs: [{name: DEMO, value: demo}]}
  etcd: {local: {extraArgs: [{name: snapshot-count, value: "9000"}]}}
`
	badKubeletFlag = `joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: max-pods, value: hunter2}]}}`
	// The kubelet reads this flag only after it has taken its lock, so a trial passes.
	lateKubeletFailure = `joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: eviction-hard, value: "misspelled<1%"}]}}`
)

func (w *workloadCluster) chooseInPlace() {
	w.management.mustKubectl("", "annotate", "kubeadmcontrolplanes,machinedeployments", "--all", "--overwrite",
		inplace.StrategyAnnotation+"="+string(inplace.Only))
}

func asJSON(t *testing.T, text string) json.RawMessage {
	t.Helper()
	data, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// withInit repeats joinConfiguration for the first control plane.
func withInit(t *testing.T, settings string) json.RawMessage {
	t.Helper()
	return asJSON(t, regexp.MustCompile(`join(Configuration: .*)`).ReplaceAllString(settings, "$0\ninit$1"))
}

func (w *workloadCluster) configureControlPlane(t *testing.T, settings string) {
	t.Helper()
	patch := fmt.Sprintf(`{"spec": {"kubeadmConfigSpec": %s}}`, withInit(t, settings))
	w.management.mustKubectl("", "patch", "kubeadmcontrolplane", w.controlPlane(t).Name, "--type=merge", "-p", patch)
}

func (w *workloadCluster) configureWorkers(t *testing.T, template, settings string) {
	t.Helper()
	const object = `{"apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": "KubeadmConfigTemplate", "metadata": {"name": %q},
		"spec": {"template": {"spec": %s}}}`
	w.management.mustKubectl(fmt.Sprintf(object, template, asJSON(t, settings)), "create", "-f", "-")
	w.management.mustKubectl("", "patch", "machinedeployment", w.key.Name+"-workers", "--type=merge",
		"-p", fmt.Sprintf(`{"spec": {"template": {"spec": {"bootstrap": {"configRef": {"name": %q}}}}}}`, template))
}

func (w *workloadCluster) mustExec(t *testing.T, node, script string) string {
	t.Helper()
	output, err := w.exec(t, node, script)
	if err != nil {
		t.Fatalf("on %s: %v\n%s", node, err, output)
	}
	return strings.TrimSpace(output)
}

// awaitMachines logs the steps of updates until problem returns an empty string. A failed update ends the test, unless it may fail.
func (w *workloadCluster) awaitMachines(t *testing.T, goal string, mayFail bool, problem func([]clusterv1.Machine) string) {
	t.Helper()
	start, last := time.Now(), map[string]inplace.Record{}
	changed := start
	eventually(t, 2*rolloutTimeout, goal, func() string {
		all, err := w.listMachines(t.Context())
		if err != nil {
			return err.Error()
		}
		for _, machine := range all {
			record, before := inplace.RecordOf(&machine), last[machine.Name]
			if last[machine.Name] = record; record != before {
				changed = time.Now()
				logf(t, "%5.1f s %s: %s %s %s", time.Since(start).Seconds(), machine.Name, record.Step, record.Detail, record.Problem)
			}
			if record.Problem != "" && before.Problem == "" && before.Active() && !mayFail {
				output, err := w.exec(t, machine.Status.NodeRef.Name, "journalctl --no-pager --lines=60 --unit="+access.UpdateUnit)
				t.Fatalf("%s\n%s%v", record.Message(&machine), output, err)
			}
		}
		found := problem(all)
		if found != "" && time.Since(changed) > 2*time.Minute {
			t.Fatalf("%s: no progress for two minutes: %s", goal, found)
		}
		return found
	})
}

// awaitUpdated waits until no update is left, and a script succeeds on all nodes.
func (w *workloadCluster) awaitUpdated(t *testing.T, script string) {
	t.Helper()
	w.awaitMachines(t, "all Machines are updated", false, func(all []clusterv1.Machine) string {
		for _, machine := range all {
			if inplace.RecordOf(&machine).Step != "" || !meta.IsStatusConditionTrue(machine.Status.Conditions, clusterv1.UpToDateCondition) {
				return machine.Name + ": " + formatConditions(machine.Status.Conditions)
			}
		}
		for _, machine := range all {
			left := access.UpdateFolder
			if ahead := inplace.StagingOf(&machine).Version; ahead != "" && ahead != machine.Spec.Version {
				left += "/state"
			}
			if _, err := w.exec(t, machine.Status.NodeRef.Name, "set -e; test ! -e "+left+"; "+script); err != nil {
				return machine.Name + ": " + err.Error()
			}
		}
		return ""
	})
}

func hasKubelet(version string) string { return "kubelet --version | grep -qF " + version }

const hasNodeSettings = `grep -qas max-pods=77 /proc/$(systemctl show -P MainPID kubelet)/cmdline; test "$(cat /etc/demo/name)" = "$(uname -n)"`

// awaitStep waits for a Machine at a step, and expects parts in its problem.
func (w *workloadCluster) awaitStep(t *testing.T, step inplace.Step, parts ...string) (record inplace.Record) {
	t.Helper()
	w.awaitMachines(t, "a Machine is at "+string(step), true, func(all []clusterv1.Machine) string {
		for _, machine := range all {
			if record = inplace.RecordOf(&machine); record.Step == step {
				return ""
			}
		}
		return "none is"
	})
	if !containsAll(record.Problem, parts) || strings.Contains(record.Problem, "hunter2") {
		t.Errorf("the problem is %q; want %q, and no value of a flag", record.Problem, parts)
	}
	return record
}

// markMachines writes to the disks of all nodes. The result checks that Machines, Nodes and that data are the same.
func (w *workloadCluster) markMachines(t *testing.T) func(*testing.T) {
	read := func(t *testing.T, script string) (marks []string) {
		all, err := w.listMachines(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, machine := range all {
			marks = append(marks, string(machine.UID))
		}
		for _, node := range w.nodes(t) {
			marks = append(marks, string(node.UID), w.mustExec(t, node.Name, script))
		}
		return marks
	}
	before := read(t, "tee /var/lib/kubelet/local-data </proc/sys/kernel/random/uuid")
	return func(t *testing.T) {
		t.Helper()
		if after := read(t, "cat /var/lib/kubelet/local-data"); !slices.Equal(before, after) {
			t.Errorf("UIDs and local data were %q, and are %q", before, after)
		}
	}
}

// testInPlace changes flags and files of a control plane and a worker with Pods, after a mistake.
func (r *restoreTest) testInPlace(t *testing.T) {
	expectSame, pods := r.w.markMachines(t), r.workerState()
	r.w.chooseInPlace()
	r.w.configureWorkers(t, "mistake", badKubeletFlag)
	r.w.awaitStep(t, inplace.RolledBack, "the kubelet refuses", "--max-pods")
	r.w.mustExec(t, r.w.nodes(t)[1].Name, "systemctl is-active kubelet && ! grep hunter2 /var/lib/kubelet/kubeadm-flags.env")
	r.w.configureWorkers(t, "corrected", nodeSettings)
	r.w.configureControlPlane(t, controlPlaneSettings)
	r.w.awaitUpdated(t, hasNodeSettings)
	r.w.mustExec(t, r.w.nodes(t)[0].Name, "pgrep -f '^kube-apiserver .*audit-policy-file=/etc/demo/' && pgrep -f '^etcd .*snapshot-count=9000'")
	expectSame(t)
	if after := r.workerState(); !slices.Equal(pods, after) {
		t.Errorf("workers and Pods were %q, and are %q", pods, after)
	}
}
