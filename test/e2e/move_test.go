// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/long"
)

// fenceRecord stays after a move, because it keeps the source from creating the cluster again.
const fenceRecord = "ConfigMap kube-system/slipway-moved-clusters"

// moveTest is a cluster of containers with one control plane, and two management clusters on its engine.
type moveTest struct {
	t   *testing.T
	key client.ObjectKey
	// creator is holder or other; holder has the cluster now.
	creator, holder, other *managementCluster
	// retained are the objects of a management cluster without clusters.
	retained []string
	workload *workloadCluster
}

// newMoveTest creates the cluster with one worker.
func newMoveTest(t *testing.T) *moveTest {
	t.Helper()
	source := startManagementCluster(t)
	source.mustSlipway("create", "cluster", "nomad", "--kubernetes-version", version, "--worker-machine-count", "1")
	return source.prepareMove(t, keyOf("nomad"), 1)
}

// prepareMove starts the second management cluster.
func (m *managementCluster) prepareMove(t *testing.T, key client.ObjectKey, workers int) *moveTest {
	t.Helper()
	other := startManagementCluster(t)
	other.docker = other.docker.For(m.id)
	return &moveTest{t: t, key: key, creator: m, holder: m, other: other, retained: other.mustListObjects(), workload: m.waitForCluster(key, 1, workers)}
}

// moveArguments are those of the command that moves the cluster to the other management cluster.
func (m *moveTest) moveArguments(flags ...string) []string {
	return append([]string{"move", "-n", m.key.Namespace, "--to", filepath.Join(m.other.home, "kubeconfig")}, flags...)
}

func (m *moveTest) swap() { m.holder, m.other = m.other, m.holder }

// identities returns the ID and start time of each container, and the UID of each Node.
func (m *moveTest) identities() map[string]string {
	m.t.Helper()
	machines, err := m.creator.docker.Machines(m.t.Context(), m.key)
	if err != nil {
		m.t.Fatal(err)
	}
	balancer, err := m.creator.docker.LoadBalancer(m.t.Context(), m.key)
	if err != nil {
		m.t.Fatal(err)
	}
	found := map[string]string{"load balancer": balancer.ID + " " + balancer.Started.String()}
	for _, machine := range machines {
		found["container "+machine.Name] = machine.ID + " " + machine.Started.String()
	}
	for _, node := range m.workload.nodes(m.t) {
		found["Node "+node.Name] = string(node.UID)
	}
	return found
}

// expectKept checks that the containers and Nodes of before are unchanged, and that there are this many more machines.
func (m *moveTest) expectKept(before map[string]string, added int) {
	m.t.Helper()
	after := m.identities()
	merged := maps.Clone(after)
	maps.Copy(merged, before)
	if !maps.Equal(merged, after) || len(after) != len(before)+2*added {
		m.t.Fatalf("containers and Nodes have changed\nbefore: %v\nafter: %v", before, after)
	}
}

// expectHeld waits until only the holder has the cluster and manages it, and the engine has recorded that.
func (m *moveTest) expectHeld(workers int) {
	m.t.Helper()
	eventually(m.t, creationTimeout, "one management cluster has the cluster", func() string {
		cluster := &clusterv1.Cluster{}
		if err := m.other.api.Get(m.t.Context(), m.key, cluster); !apierrors.IsNotFound(err) {
			return fmt.Sprintf("the other one has the Cluster: %v", err)
		}
		if err := m.holder.api.Get(m.t.Context(), m.key, cluster); err != nil {
			return err.Error()
		}
		if cluster.Spec.Paused != nil && *cluster.Spec.Paused {
			return "it is paused"
		}
		if custody, err := m.holder.docker.Custody(m.t.Context(), m.key); err != nil || custody.Elsewhere() {
			return fmt.Sprintf("the engine has recorded %+v: %v", custody, err)
		}
		return ""
	})
	m.holder.waitForCluster(m.key, 1, workers)
	if orphans := append(m.holder.orphans(), m.other.orphans()...); len(orphans) > 0 {
		m.t.Fatalf("orphans: %+v", orphans)
	}
}

// addWorker scales the MachineDeployment from one worker to two. The cluster then has this number, with its pools.
func (m *moveTest) addWorker(before map[string]string, workers int) {
	m.t.Helper()
	m.holder.mustKubectl("", "scale", "machinedeployment", m.key.Name+"-workers", "--replicas=2")
	m.expectHeld(workers)
	m.expectKept(before, 1)
}

// waitForManagementID waits until the holder has restored the annotation.
func (m *moveTest) waitForManagementID() {
	m.t.Helper()
	eventually(m.t, creationTimeout, "the DockerCluster has the ID of its creator", func() string {
		object, err := m.holder.getObject("DockerCluster", m.key)
		if err != nil {
			return err.Error()
		}
		if id := object.GetAnnotations()[clusterv1.ManagementIDAnnotation]; id != m.creator.id {
			return fmt.Sprintf("it has %q", id)
		}
		return ""
	})
}

// deleteCluster checks that neither ID leaves anything in the engine. The sides keep only these further objects.
func (m *moveTest) deleteCluster(inHolder, inOther []string) {
	m.t.Helper()
	m.creator.recordVolumes()
	m.holder.mustSlipway("delete", "cluster", m.key.Name, "--wait=4m")
	m.holder.expectNothingLeft(slices.Concat(m.retained, inHolder))
	m.other.expectNothingLeft(slices.Concat(m.retained, inOther))
}

// testMove moves a cluster to a second management cluster, which scales and deletes it while the first one runs again.
// Objects that belong to no cluster are copied.
func (w *workloadCluster) testMove(t *testing.T, unowned []string) {
	workers := w.workers(t)
	m := w.management.prepareMove(t, w.key, workers)
	source, before := m.holder, m.identities()
	source.mustSlipway(m.moveArguments(m.key.Name)...)
	m.swap()
	m.expectHeld(workers)
	m.expectKept(before, 0)

	source.mustSlipway("down")
	actions := func() []string {
		return slices.DeleteFunc(source.actionLines(t), func(line string) bool { return !strings.Contains(line, m.key.Name) })
	}
	earlier := actions()
	if len(earlier) == 0 {
		t.Fatal("the source's log has no action for the cluster that it created")
	}
	source.mustSlipway("up", "--detach", "--kubernetes-version", version)

	m.holder.mustKubectl("", "annotate", "dockercluster", m.key.Name, clusterv1.ManagementIDAnnotation+"-") // as a GitOps tool may
	m.addWorker(before, workers+1)
	m.waitForManagementID()
	kept := append(unowned, fenceRecord)
	m.deleteCluster(kept, kept)
	if later := slices.DeleteFunc(actions(), func(line string) bool { return slices.Contains(earlier, line) }); len(later) > 0 {
		t.Errorf("the source has acted after the move:\n%s", strings.Join(later, "\n"))
	}
}

// TestClusterctlMove moves a cluster with the unmodified clusterctl, which keeps neither UIDs nor statuses.
func TestClusterctlMove(t *testing.T) {
	long.Case(t)
	m := newMoveTest(t)
	before := m.identities()
	newClusterctl(m.holder, "").expect("move --to-kubeconfig " + filepath.Join(m.other.home, "kubeconfig"))
	if t.Failed() {
		return
	}
	m.swap()
	m.expectHeld(1)
	m.expectKept(before, 0)
	m.holder.connectWorkload(m.key).expectAddonsManaged(t)
	m.addWorker(before, 2)
	m.deleteCluster([]string{defaultResourceSet}, nil)
}
