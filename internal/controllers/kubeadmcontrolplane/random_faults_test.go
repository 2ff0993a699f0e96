// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/test/long"
)

// TestRandomFaults lets hosts fail, Machines be deleted and specs change at random moments, but never
// so that etcd loses its quorum by that alone. No plan may then cost the quorum (see reconcile), no
// second cluster may be initialized (see progressJoin), and the control plane has to converge in the
// end.
func TestRandomFaults(t *testing.T) {
	long.Scenario(t)
	const runs, oneByOneFrom = 80, 60
	happened := map[string]int{}
	for seed := range int64(runs) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewSource(seed))
			w := newFakeCluster(t, 1)
			w.reconcileUntilSettled()
			w.controlPlane.Spec.Replicas = new([]int32{1, 3, 5}[random.Intn(3)])
			if seed >= oneByOneFrom {
				metav1.SetMetaDataAnnotation(&w.controlPlane.ObjectMeta, CreateOneByOneAnnotation, "true")
			}
			w.healthCheckDelay = random.Intn(15)
			w.setMaxSurge(random.Intn(2)) // 0 is invalid with one replica and is reported
			for range 80 {
				w.reconcile()
				if random.Intn(6) == 0 {
					happened[w.injectRandomEvent(random)]++
				}
				w.tick()
			}
			w.setMaxSurge(1)
			w.record("no more faults")
			w.reconcileUntilSettled()
			wanted := int(*w.controlPlane.Spec.Replicas)
			if len(w.machines) != wanted || len(w.members) != wanted {
				t.Errorf("%d Machines and %d members, want %d", len(w.machines), len(w.members), wanted)
			}
			if t.Failed() {
				t.Log(strings.Join(w.lines, "\n"))
			}
		})
		if t.Failed() {
			return
		}
	}
	for _, what := range []string{"host failure", "host failure during a join", "deletion", "version", "replicas", "lost status"} {
		if happened[what] == 0 {
			t.Errorf("%s never happened: %v", what, happened)
		}
	}
}

// injectRandomEvent returns the kind of the event.
func (w *fakeCluster) injectRandomEvent(random *rand.Rand) string {
	machine := w.machines[random.Intn(len(w.machines))]
	switch random.Intn(8) {
	case 0, 1, 2:
		if !w.toleratesLossOf(machine.Name) {
			return ""
		}
		joins := slices.ContainsFunc(w.machines, func(other *clusterv1.Machine) bool {
			return other != machine && w.progress[other.Name] > 0 && !w.joined[other.Name] && !w.deadHosts[other.Name]
		})
		w.killHost(machine.Name)
		if joins {
			return "host failure during a join"
		}
		return "host failure"
	case 3, 4:
		if machine.DeletionTimestamp == nil {
			machine.DeletionTimestamp = &metav1.Time{Time: w.now}
			w.record("a user deletes %s", machine.Name)
			return "deletion"
		}
	case 5:
		w.controlPlane.Spec.KubeadmConfigSpec.PreKubeadmCommands = []string{fmt.Sprint("echo ", random.Intn(100))}
		w.record("spec.kubeadmConfigSpec changes")
		return "version"
	case 6:
		w.controlPlane.Spec.Replicas = new([]int32{1, 3, 5}[random.Intn(3)])
		w.record("spec.replicas is %d", *w.controlPlane.Spec.Replicas)
		return "replicas"
	default:
		w.controlPlane.Status.Initialization.ControlPlaneInitialized = nil
		return "lost status"
	}
	return ""
}

// toleratesLossOf reports whether etcd keeps its quorum and a healthy Machine remains without a host.
func (w *fakeCluster) toleratesLossOf(name string) bool {
	voters, healthy := 0, 0
	for _, member := range w.members {
		if !member.Learner {
			voters++
			if w.isRunning(member) && member.Name != name {
				healthy++
			}
		}
	}
	serving := slices.ContainsFunc(w.machines, func(other *clusterv1.Machine) bool {
		return other.Name != name && w.isHealthy(other) && other.DeletionTimestamp == nil
	})
	return !w.deadHosts[name] && healthy >= etcd.Quorum(voters) && serving
}
