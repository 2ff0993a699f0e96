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
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/long"
)

// TestKill repeats the kills of TestSurvival at other points.
func TestKill(t *testing.T) {
	long.Case(t)
	k := newKillTest(t)
	for range 4 {
		k.testCreation(t)
		k.testScaling(k.waitForCluster(k.key, 1, 1))
		k.testDeletion()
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

// killTest is a management cluster whose process is killed and restarted. The results must be the same as without kills.
type killTest struct {
	*managementCluster
	key    client.ObjectKey
	random *rand.Rand
	// empty are the objects of the management cluster before the first cluster.
	empty        []string
	stopWatching func()
}

func newKillTest(t *testing.T) *killTest {
	t.Helper()
	m := startInForeground(t)
	k := &killTest{managementCluster: m, key: keyOf("demo"), random: seededRandom(t), empty: m.mustListObjects(), stopWatching: m.watchForDuplicates()}
	t.Cleanup(k.stopWatching)
	return k
}

func seededRandom(t *testing.T) *rand.Rand {
	t.Helper()
	seed := envInt(t, "SLIPWAY_E2E_SEED", int(time.Now().UnixNano()%1_000_000))
	logf(t, "repeat the test with SLIPWAY_E2E_SEED=%d", seed)
	return rand.New(rand.NewPCG(uint64(seed), 0))
}

func (k *killTest) createCluster() {
	k.mustSlipway("create", "cluster", k.key.Name, "--kubernetes-version", version, "--worker-machine-count", "1")
}

// testCreation kills twice, because repeated steps must not create duplicates, and once more during a start.
func (k *killTest) testCreation(t *testing.T) {
	k.killAfterAction("create", creationActions, k.createCluster)
	k.startForeground()
	k.waitUntilReady()
	role := []containers.Role{containers.RoleControlPlane, containers.RoleWorker}[k.random.IntN(2)]
	eventually(t, creationTimeout, "kubeadm has started on a machine with role "+string(role), func() string { return k.bootstrapProblem(role) })
	k.kill()

	k.startForeground()
	time.Sleep(time.Duration(k.random.Int64N(int64(3 * time.Second)))) // any point of a start will do
	k.kill()
	k.startForeground()
	k.waitUntilReady()
	k.waitForCluster(k.key, 1, 1)
}

// bootstrapProblem is empty once kubeadm has started. Unlike its process, its files cannot be missed.
func (k *killTest) bootstrapProblem(role containers.Role) string {
	found, err := k.docker.Machines(k.t.Context(), k.key)
	for _, machine := range found {
		if machine.Role != role {
			continue
		}
		if got, err := k.docker.Exec(k.t.Context(), machine.Key, []string{"test", "-e", "/etc/kubernetes/pki/ca.crt"}, nil); err == nil && got.ExitCode == 0 {
			return ""
		}
	}
	return fmt.Sprintf("none of %d containers has its files (%v)", len(found), err)
}

func (k *killTest) testScaling(w *workloadCluster) {
	for _, step := range []struct{ workers, actions int }{{2, scaleUpActions}, {1, scaleDownActions}} {
		replicas := fmt.Sprint("--replicas=", step.workers)
		k.killAfterAction("scale "+replicas, step.actions, func() { k.mustKubectl("", "scale", "machinedeployment", k.key.Name+"-workers", replicas) })
		k.startForeground()
		k.waitUntilReady()
		k.waitForCluster(k.key, 1, step.workers)
	}
	k.expectConsistent(w)
}

func (k *killTest) testDeletion() {
	k.recordVolumes()
	k.killAfterAction("delete", deletionActions, func() { k.mustKubectl("", "delete", "cluster", k.key.Name, "--wait=false") })
	k.startForeground()
	k.waitUntilReady()
	k.expectNothingLeft(slices.Concat(k.empty, []string{defaultResourceSet}))
}

// Each change needs more actions of the controllers than these, so that work remains after a kill.
const creationActions, scaleUpActions, scaleDownActions, deletionActions = 20, 6, 4, 10

// killAfterAction makes a change, and kills the management process after a random one of the first actions that follow. Unlike a
// time, this lies within the change on a machine of any speed.
func (k *killTest) killAfterAction(name string, actions int, change func()) {
	k.t.Helper()
	before, chosen := len(k.actionLines(k.t)), 1+k.random.IntN(actions)
	change()
	for deadline := time.Now().Add(creationTimeout); len(k.actionLines(k.t)) < before+chosen; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			k.t.Fatalf("%s: the controllers have taken fewer than %d actions", name, chosen)
		}
	}
	k.kill()
	logf(k.t, "%s: killed after action %d: %s", name, chosen, k.actionLines(k.t)[before+chosen-1])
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
	eventually(k.t, reportTimeout, "workers have no taints", func() string {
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
					m.test.Errorf("two containers for %s: %s and %s", machine, other, item.ID)
				}
				idOf[machine] = item.ID
			}
		}
	})
	return func() { cancel(); wait.Wait() }
}
