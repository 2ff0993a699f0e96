// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func isWorker(c containers.Machine) bool { return c.Role == containers.RoleWorker }

// testOutage kills the management cluster. Its workload cluster must continue to work, and be managed again after a restart.
func (w *workloadCluster) testOutage(t *testing.T) {
	m, key := w.management, w.key
	before, err := m.docker.Machines(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}

	m.kill()
	// A new pod needs the API server, the scheduler and a node.
	pod := fmt.Sprintf(`{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "outage"}, "spec": {"terminationGracePeriodSeconds": 1, "containers": [{"name": "pause", "image": %q}]}}`,
		w.imageInNodes(t, "registry.k8s.io/pause:"))
	for _, arguments := range [][]string{
		{"apply", "-f", "-"}, {"wait", "--for=condition=Ready", "pod/outage", "--timeout=4m"}, {"delete", "pod/outage", "--timeout=4m"},
		{"logs", "-n", "kube-system", "--tail=1", "-l", "k8s-app=kube-proxy"},
		{"exec", "-n", "kube-system", "etcd-" + w.nodes(t)[0].Name, "--", "etcdctl", "version"},
	} {
		if got := w.kubectl(pod, arguments...); got.exitCode != 0 {
			t.Errorf("without the management cluster, kubectl %s: %s", strings.Join(arguments, " "), got)
		}
	}

	m.startForeground()
	m.waitUntilReady()
	m.waitForCluster(key, 1, 1)
	after, err := m.docker.Machines(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	for i := range after {
		if after[i].ID != before[i].ID || !after[i].Started.Equal(before[i].Started) {
			t.Errorf("container %s was replaced or restarted: %s started at %s, before %s at %s", after[i].Name, after[i].ID, after[i].Started, before[i].ID, before[i].Started)
		}
	}
	// The controllers manage the cluster again: they replace a deleted Machine.
	deleted := before[slices.IndexFunc(before, isWorker)].Key.Name
	m.mustKubectl("", "delete", "machine", deleted, "--timeout=4m")
	m.waitForCluster(key, 1, 1)
	if slices.Contains(w.machineNames(t, false), deleted) {
		t.Errorf("Machine %s still exists after its deletion", deleted)
	}
}

// testOrphan deletes a DockerMachine without its container, as users do who remove finalizers. slipway status must list the
// container with a command that removes it.
func (m *managementCluster) testOrphan(t *testing.T, key client.ObjectKey) {
	found, err := m.docker.Machines(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	worker := found[slices.IndexFunc(found, isWorker)]
	// The controllers of a cluster that is not paused would remove the container.
	m.pauseCluster(key, true)
	m.waitUntilPaused("DockerMachine", worker.Key)
	m.mustKubectl("", "delete", "dockermachine", worker.Key.Name, "-n", key.Namespace, "--wait=false")
	m.mustKubectl("", "patch", "dockermachine", worker.Key.Name, "-n", key.Namespace, "--type=merge", "-p", `{"metadata":{"finalizers":null}}`)

	orphans := m.orphans()
	if !slices.ContainsFunc(orphans, func(o orphan) bool { return o.Kind == "container" && o.Name == worker.Name }) {
		t.Errorf("slipway status does not list container %s, whose object was deleted: %+v", worker.Name, orphans)
	}
	for _, orphan := range orphans {
		t.Logf("%s %s: %s; %s", orphan.Kind, orphan.Name, orphan.Why, orphan.Remove)
		if !strings.Contains(orphan.Why, worker.Key.Name) {
			t.Errorf("%s %s is not an orphan: %s", orphan.Kind, orphan.Name, orphan.Why)
			continue
		}
		if got := m.run(nil, "", "bash", "-c", orphan.Remove); got.exitCode != 0 {
			t.Errorf("%s: %s", orphan.Remove, got)
		}
	}
	if remaining := m.orphans(); len(remaining) > 0 {
		t.Errorf("after their removal slipway status lists %+v", remaining)
	}
	m.pauseCluster(key, false)
}

// orphan is an entry of "orphans" in the JSON output of slipway status.
type orphan struct{ Kind, Name, Why, Remove string }

func (m *managementCluster) orphans() []orphan {
	m.t.Helper()
	var status struct{ Orphans []orphan }
	if err := json.Unmarshal([]byte(m.mustSlipway("status", "-o", "json")), &status); err != nil {
		m.t.Fatal(err)
	}
	return status.Orphans
}

func (m *managementCluster) pauseCluster(key client.ObjectKey, paused bool) {
	m.t.Helper()
	m.mustKubectl("", "patch", "cluster", key.Name, "-n", key.Namespace, "--type=merge", "-p", fmt.Sprintf(`{"spec":{"paused":%t}}`, paused))
}

// waitUntilPaused waits until the controller of the object has observed the pause.
func (m *managementCluster) waitUntilPaused(kind string, key client.ObjectKey) {
	m.t.Helper()
	eventually(m.t, reportTimeout, kind+" "+key.Name+" is paused", func() string {
		all, err := m.getConditions(kind, key)
		if err != nil {
			return err.Error()
		}
		if !conditions.HasStatus(all, clusterv1.PausedCondition, metav1.ConditionTrue) {
			return formatConditions(all)
		}
		return ""
	})
}
