// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	dockerclient "github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// TestKill creates, scales and deletes clusters, and meanwhile kills and restarts the management process at random times.
// The results must be the same as without kills.
func TestKill(t *testing.T) {
	kills := envInt(t, "SLIPWAY_E2E_KILLS", 20)
	seed := envInt(t, "SLIPWAY_E2E_SEED", int(time.Now().UnixNano()%1_000_000))
	t.Logf("%d kills; repeat the test with SLIPWAY_E2E_SEED=%d", kills, seed)
	k := &killTest{managementCluster: newManagementCluster(t), random: rand.New(rand.NewPCG(uint64(seed), 0)), remaining: kills}
	k.startForeground()
	k.waitUntilReady()
	before := k.mustListObjects()
	stop := k.watchForDuplicates()
	defer stop()
	for round := 1; k.remaining > 0; round++ {
		t.Logf("round %d: %d kills remain", round, k.remaining)
		k.runLifecycle(before)
	}
}

func envInt(t *testing.T, name string, defaultValue int) int {
	t.Helper()
	value := envOr(name, strconv.Itoa(defaultValue))
	n, err := strconv.Atoi(value)
	if err != nil || n < 0 {
		t.Fatalf("%s=%s is not a valid number", name, value)
	}
	return n
}

// killTest is a management cluster whose process is killed a number of times.
type killTest struct {
	*managementCluster
	random    *rand.Rand
	remaining int
}

// runLifecycle creates, scales and deletes one cluster. killDuring gets the usual duration of each step, so that kills occur at any time
// of it. The longest step has two kills, because repeated steps must not create duplicates.
func (k *killTest) runLifecycle(before []string) {
	k.t.Helper()
	key := keyOf("killed")
	k.mustSlipway("create", "cluster", key.Name, "--kubernetes-version", version, "--worker-machine-count", "1")
	k.killDuring("create", 25*time.Second)
	k.killDuring("create", 15*time.Second)
	w := k.waitForCluster(key, 1, 1)

	k.mustKubectl("", "scale", "machinedeployment", key.Name+"-workers", "--replicas=2")
	k.killDuring("scale up", 12*time.Second)
	k.waitForCluster(key, 1, 2)

	k.mustKubectl("", "scale", "machinedeployment", key.Name+"-workers", "--replicas=1")
	k.killDuring("scale down", 4*time.Second)
	k.waitForCluster(key, 1, 1)
	k.expectConsistent(w)

	k.recordVolumes()
	k.mustKubectl("", "delete", "cluster", key.Name, "--wait=false")
	k.killDuring("delete", 6*time.Second)
	resourceSets := slices.DeleteFunc(k.mustListObjects(), func(name string) bool { return !strings.HasPrefix(name, "ClusterResourceSet ") })
	k.expectNothingLeft(slices.Concat(before, resourceSets))
}

// killDuring kills and restarts the management process at a random time within the duration of a step. In one of four cases
// it kills the new process too, while that starts. Without remaining kills it does nothing.
func (k *killTest) killDuring(step string, duration time.Duration) {
	k.t.Helper()
	if k.remaining == 0 {
		return
	}
	k.killWithin(step, duration)
	k.startForeground()
	if k.remaining > 0 && k.random.IntN(4) == 0 {
		k.killWithin(step+", while starting", 5*time.Second)
		k.startForeground()
	}
	k.waitUntilReady()
}

func (k *killTest) killWithin(step string, duration time.Duration) {
	k.t.Helper()
	delay := time.Duration(k.random.Int64N(int64(duration)))
	time.Sleep(delay)
	k.kill()
	k.remaining--
	k.t.Logf("killed %.2f s after the start of: %s", delay.Seconds(), step)
}

// expectConsistent checks the number of objects, orphans and taints, which waitForCluster ignores.
func (k *killTest) expectConsistent(w *workloadCluster) {
	k.t.Helper()
	got := countByKind(k.mustListObjects())
	want := map[string]int{
		"Cluster": 1, "DockerCluster": 1, "KubeadmControlPlane": 1, "MachineDeployment": 1, "MachineSet": 1,
		"Machine": 2, "DockerMachine": 2, "KubeadmConfig": 2,
		"DockerMachineTemplate": 2, "KubeadmConfigTemplate": 1, "ClusterResourceSet": 1, "ClusterResourceSetBinding": 1,
	}
	for kind, n := range want {
		if got[kind] != n {
			k.t.Errorf("%d objects of kind %s; want %d", got[kind], kind, n)
		}
	}
	orphans, err := k.docker.Orphans(k.t.Context(), func(kind, namespace, name string) bool {
		_, err := k.getObject(kind, containers.Key{Namespace: namespace, Name: name})
		return err == nil
	})
	if err != nil || len(orphans) > 0 {
		k.t.Errorf("orphans in the container engine: %+v, %v", orphans, err)
	}
	// Kubernetes removes the not-ready taint shortly after a node is Ready.
	eventually(k.t, 30*time.Second, "workers have no taints", func() string {
		for _, node := range w.nodes(k.t) {
			if taints := node.Spec.Taints; !isControlPlaneNode(node) && len(taints) > 0 {
				return fmt.Sprintf("node %s has taints %v", node.Name, taints)
			}
		}
		return ""
	})
}

func countByKind(objects []string) map[string]int {
	counts := map[string]int{}
	for _, name := range objects {
		kind, _, _ := strings.Cut(name, " ")
		counts[kind]++
	}
	return counts
}

// watchForDuplicates fails the test if there are two containers for one machine at any time.
func (m *managementCluster) watchForDuplicates() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	filter := dockerclient.Filters{}.Add("label", containers.LabelManagementCluster+"="+m.id)
	var wait sync.WaitGroup
	wait.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			list, err := m.engine.ContainerList(ctx, dockerclient.ContainerListOptions{All: true, Filters: filter})
			if err != nil {
				continue
			}
			idOf := map[string]string{}
			for _, item := range list.Items {
				machine := item.Labels[containers.LabelMachine]
				if machine == "" {
					machine = "load balancer of " + item.Labels[containers.LabelCluster]
				}
				if other := idOf[machine]; other != "" && other != item.ID {
					m.t.Errorf("two containers for %s: %s and %s", machine, other, item.ID)
				}
				idOf[machine] = item.ID
			}
		}
	})
	return func() { cancel(); wait.Wait() }
}
