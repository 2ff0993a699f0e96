// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestNamespacesTakeTurnsToStartClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, woken := newStartQueue(2), make(chan string, 10)
		for i, name := range []string{"a1", "a2", "a3", "a4", "a5", "a3", "gone", "b1", "b2", "c1"} {
			if got := q.admit(Key{Namespace: name[:1], Name: name}, reconcileID{}, func() { woken <- name }); got != (i < 2) {
				t.Errorf("%s may start at once: %t", name, got)
			}
		}
		q.leave(Key{Namespace: "g", Name: "gone"})
		for _, want := range []string{"gone a3 b1", "c1 a4", "b2 a5", ""} {
			time.Sleep(progressFactor * debounceMin)
			synctest.Wait()
			var got []string
			for len(woken) > 0 {
				got = append(got, <-woken)
			}
			if strings.Join(got, " ") != want {
				t.Errorf("started %q, want %q", got, want)
			}
		}
	})
}

func TestClusterKeepsItsTurnWhileItIsBusy(t *testing.T) {
	for name, test := range map[string]struct{ planning, busyFor, want time.Duration }{
		"waits for machines": {0, 0, 800 * time.Millisecond},
		"generates keys":     {5 * time.Second, time.Second, 6 * time.Second},
		"hangs":              {time.Hour, 0, 30 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			q, start, waited := newStartQueue(1), time.Now(), make(chan time.Duration, 1)
			q.admit(subjectKey, reconcileID{}, nil)
			q.admit(Key{Name: "next"}, reconcileID{}, func() { waited <- time.Since(start) })
			q.whileBusy(subjectKey, func() time.Duration {
				time.Sleep(test.planning)
				return test.busyFor
			})
			if got := <-waited; got != test.want {
				t.Errorf("after a cluster that %s, the next one waited %s, want %s", name, got, test.want)
			}
		})
	}
}

func TestOnlyNewClustersWaitForTheirStart(t *testing.T) {
	for name, change := range map[string]func(*clusterv1.Cluster, *clusterv1.Machine){
		"new":     func(*clusterv1.Cluster, *clusterv1.Machine) {},
		"started": func(c *clusterv1.Cluster, _ *clusterv1.Machine) { c.Finalizers = []string{clusterv1.ClusterFinalizer} },
		"paused":  func(c *clusterv1.Cluster, _ *clusterv1.Machine) { c.Spec.Paused = new(true) },
		"missing": func(c *clusterv1.Cluster, _ *clusterv1.Machine) { c.Name = "other" },
		"deleted": func(c *clusterv1.Cluster, _ *clusterv1.Machine) {
			c.DeletionTimestamp, c.Finalizers = new(metav1.Now()), []string{"a/b"}
		},
		"deleted part": func(_ *clusterv1.Cluster, m *clusterv1.Machine) {
			m.DeletionTimestamp, m.Finalizers = new(metav1.Now()), []string{"a/b"}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster, machine := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: subjectKey.Namespace, Name: "demo"}}, testMachine()
			machine.Labels = map[string]string{clusterv1.ClusterNameLabel: "demo"}
			change(cluster, machine)
			env := newTestEnv(t, Options{}, nil, func(snapshot) plan.Plan[clusterv1.MachineStatus] {
				return plan.New(plan.Converge("Seen"), clusterv1.MachineStatus{})
			}, cluster, machine)
			r, pacer := env.reconciler, &env.reconciler.engine.pacer
			r.engine.noteWatch(cluster)
			r.queue, pacer.starts = newFairQueue("starts", 1, nil), newStartQueue(1)
			defer r.queue.ShutDown()
			pacer.starts.admit(Key{Name: "first"}, reconcileID{}, nil)
			env.reconcile()
			if waits := len(env.snapshots) == 0; waits != (name == "new") {
				t.Fatalf("%s: waits is %t", name, waits)
			} else if !waits {
				return
			}
			time.Sleep(time.Second)
			if env.reconcile(); r.queue.Len() != 1 || len(env.snapshots) != 1 || !pacer.isNew(machine, env.now.Add(time.Hour)) {
				t.Errorf("at its turn: %d keys and %d plans, want one of each for a new object", r.queue.Len(), len(env.snapshots))
			}
			if time.Sleep(newFor); pacer.isNew(machine, env.now.Add(time.Hour)) {
				t.Error("the object stays new")
			}
		})
	}
}
