// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const idleTurn = progressFactor * debounceMin

var deletionOfSubject = plan.Delete{Ref: plan.RefTo(machineKind, testMachine()), Takes: plan.Elsewhere, Reason: "it is surplus"}

func testStartQueue(limit int) *StartQueue {
	return NewStartQueue(limit, time.Now, func(pause time.Duration, do func()) { time.AfterFunc(pause, do) })
}

func clusterNamed(namespace, name string) *clusterv1.Cluster {
	return &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
}

// askFor asks for a cluster whose namespace is the first letter of its name.
func askFor(q *StartQueue, name string, wake func()) bool {
	cluster := clusterNamed(name[:1], name)
	return q.Ask(cluster, "tested", client.ObjectKeyFromObject(cluster), wake)
}

func waitingMetric(t *testing.T) float64 {
	registry := prometheus.NewRegistry()
	registry.MustRegister(clustersWaiting)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	return families[0].GetMetric()[0].GetGauge().GetValue()
}

func TestNamespacesTakeTurnsToStartClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, woken := testStartQueue(2), make(chan string, 10)
		for i, name := range []string{"a1", "a2", "a3", "a4", "a5", "a3", "gone", "b1", "b2", "c1"} {
			if got := askFor(q, name, func() { woken <- name }); got != (i < 2) {
				t.Errorf("%s may start at once: %t", name, got)
			}
		}
		q.leave(reconcileID{Controller: "tested", Namespace: "g", Name: "gone"})
		for i, want := range []string{"a3 b1", "c1 a4", "b2 a5", ""} {
			if got := waitingMetric(t); got != float64(6-2*i) {
				t.Errorf("before %q, the metric is %v", want, got)
			}
			time.Sleep(idleTurn)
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
		"waits for machines": {0, idleTurn, idleTurn},
		"generates keys":     {5 * time.Second, time.Second, 6 * time.Second},
		"hangs":              {time.Hour, 0, longestStart},
	} {
		synctest.Test(t, func(t *testing.T) {
			q, start, waited := testStartQueue(1), time.Now(), make(chan time.Duration, 1)
			end := q.beginWork(reconcileID{Controller: "tested", Namespace: "a", Name: "a1"}, Key{})
			askFor(q, "a1", nil)
			askFor(q, "a2", func() { waited <- time.Since(start) })
			time.Sleep(test.planning)
			q.keepBusy(Key{Namespace: "a", Name: "a1"}, test.busyFor)
			end()
			if got := <-waited; got != test.want {
				t.Errorf("after a cluster that %s, the next one waited %s, want %s", name, got, test.want)
			}
		})
	}
}

func TestTurnIsNotInheritedByName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, again := testStartQueue(1), clusterNamed("a", "a1")
		again.UID = "another"
		first, second := askFor(q, "a1", nil), askFor(q, "a1", nil)
		if !first || !second || q.Ask(again, "tested", subjectKey, func() {}) {
			t.Error("the first Cluster must keep its turn, and the second one wait")
		}
		time.Sleep(time.Second)
	})
}

// envWithStarts has a Machine of Cluster demo, whose plans have the actions.
func envWithStarts(t *testing.T, limit int, cluster *clusterv1.Cluster, actions ...plan.Action) (*testEnv, *StartQueue, *clusterv1.Machine) {
	machine := testMachine()
	machine.Labels = map[string]string{clusterv1.ClusterNameLabel: cluster.Name}
	env := newTestEnv(t, Options{}, []Output{Writes(machineKind, "delete")}, func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		if len(actions) > 0 {
			return plan.New(plan.Act("Scaling", "", actions...), clusterv1.MachineStatus{})
		}
		return plan.New(plan.Converge("Seen"), clusterv1.MachineStatus{})
	}, cluster, machine)
	env.reconciler.watchedKinds[clusterGroupKind] = true
	env.reconciler.engine.pacer.starts, env.reconciler.engine.pacer.debounceMin = testStartQueue(limit), debounceMin
	return env, env.reconciler.engine.pacer.starts, machine
}

func TestObjectWaitsWhileItAsks(t *testing.T) {
	for _, keepsAsking := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			cluster := clusterNamed(subjectKey.Namespace, "demo")
			env, q, machine := envWithStarts(t, 1, cluster)
			r, decide, asks, waits, woken := env.reconciler, env.reconciler.decide, true, false, make(chan Key, 2)
			r.wake = func(key Key) { woken <- key }
			r.decide = func(ctx context.Context, from *reader, key Key) (*decision, error) {
				waits = asks && AwaitsTurn(from, cluster)
				return decide(ctx, from, key)
			}
			askFor(q, "first", nil)
			if env.reconcile(); !waits {
				t.Fatal("it does not wait")
			}
			asks = keepsAsking
			env.reconcile()
			time.Sleep(time.Second)
			isNew := r.engine.pacer.isNew(machine, env.now.Add(time.Hour))
			if env.reconcile(); waits || (len(woken) == 1) != keepsAsking || isNew != keepsAsking {
				t.Errorf("keeps asking: %t; still waits: %t, woken: %d, counts as new: %t", keepsAsking, waits, len(woken), isNew)
			}
		})
	}
}

func TestNewClustersYieldToChangesOfRunningOnes(t *testing.T) {
	for name, test := range map[string]struct {
		runs    bool
		actions []plan.Action
		want    int
	}{
		"a running cluster changes":   {true, []plan.Action{deletionOfSubject}, 1},
		"a running cluster is steady": {true, nil, 8},
		"a new cluster changes":       {false, []plan.Action{deletionOfSubject}, 8},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := clusterNamed(subjectKey.Namespace, "demo")
			cluster.Status.Initialization.ControlPlaneInitialized = &test.runs
			env, q, _ := envWithStarts(t, 8, cluster, test.actions...)
			env.reconcile()
			started, woken := 0, make(chan bool, 26)
			for letter := 'a'; letter <= 'z'; letter++ {
				if askFor(q, string(letter), func() { woken <- true }) {
					started++
				}
			}
			time.Sleep(idleTurn)
			if synctest.Wait(); started != test.want || len(woken) != 8 {
				t.Errorf("while %s, %d clusters start, want %d; afterwards %d, want 8", name, started, test.want, len(woken))
			}
			time.Sleep(time.Minute)
		})
	}
}

// A cluster that looked idle during its writes would let the next ones into an API server that is slow already.
func TestSlowWriteKeepsTheTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, start, waited := clusterNamed(subjectKey.Namespace, "demo"), time.Now(), make(chan time.Duration, 1)
		env, q, _ := envWithStarts(t, 1, cluster, deletionOfSubject)
		q.Ask(cluster, "other", subjectKey, nil)
		askFor(q, "next", func() { waited <- time.Since(start) })
		env.refuse = func(string) error {
			time.Sleep(40 * time.Second)
			return nil
		}
		env.reconcile()
		if got := <-waited; got < 40*time.Second {
			t.Errorf("the next cluster started after %s", got)
		}
	})
}

func TestAdmittedClustersStandStillForAChange(t *testing.T) {
	for _, burst := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			cluster := clusterNamed(subjectKey.Namespace, "demo")
			env, q, _ := envWithStarts(t, 1, cluster)
			q.Ask(cluster, "other", subjectKey, nil)
			env.reconcile()
			if burst {
				askFor(q, "next", func() {})
			}
			for second := range 20 {
				q.noteChange(clusterNamed("a", "running"))
				before := len(env.snapshots)
				env.reconcile()
				if stands, want := len(env.snapshots) == before, burst && second < 10; stands != want {
					t.Errorf("burst: %t; after %d seconds of changes, it stands still: %t", burst, second, stands)
				}
				time.Sleep(time.Second)
			}
		})
	}
}

func TestRunningClustersOvertakeABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fresh := clusterNamed(subjectKey.Namespace, "new")
		env, q, ofNew := envWithStarts(t, 1, fresh)
		q.Ask(fresh, "tested", subjectKey, nil)
		ofRunning := testMachine()
		ofRunning.Name, ofRunning.Labels = "worker", map[string]string{clusterv1.ClusterNameLabel: "running"}
		keys, handler := newFairQueue("burst", 1, nil), env.reconciler.eventHandler(For(ofNew))
		defer keys.ShutDown()
		handler.Create(t.Context(), event.CreateEvent{Object: ofNew}, keys)
		handler.Create(t.Context(), event.CreateEvent{Object: ofRunning}, keys)
		if first, _ := keys.Get(); first.Name != ofRunning.Name {
			t.Errorf("%s is reconciled first", first)
		}

		pacer, now := &env.reconciler.engine.pacer, time.Now()
		pacer.average.Store(int64(50 * time.Millisecond))
		for range 100 {
			pacer.takeSlot(clusterKeyOf(ofNew), now)
		}
		if slot := pacer.takeSlot(clusterKeyOf(ofRunning), now); slot.After(now) || !pacer.takeSlot(clusterKeyOf(ofNew), now).After(now) {
			t.Errorf("the status of the running cluster waits for %s, or that of the new one does not", slot.Sub(now))
		}
	})
}

func TestFastServerGetsMoreClusters(t *testing.T) {
	for name, test := range map[string]struct {
		write time.Duration
		want  int
	}{"fast": {fastWrite / 2, 4}, "slow": {100 * fastWrite, 1}, "hanging": {0, 1}} {
		synctest.Test(t, func(t *testing.T) {
			q, started := testStartQueue(1), atomic.Int32{}
			q.fastLimit = 4
			for range 16 {
				q.noteWrite(test.write)
			}
			for _, cluster := range []string{"a1", "a2", "a3", "a4", "a5", "a6"} {
				if askFor(q, cluster, func() { started.Add(1) }) {
					started.Add(1)
				}
			}
			for range idleTurn/startsRecheck - 1 {
				if time.Sleep(startsRecheck / 2); test.write > 0 {
					q.noteWrite(test.write)
				}
				time.Sleep(startsRecheck / 2)
			}
			if synctest.Wait(); int(started.Load()) != test.want {
				t.Errorf("a %s API server got %d clusters, want %d", name, started.Load(), test.want)
			}
			time.Sleep(time.Minute)
		})
	}
}

func TestStatusWaitsForAStepUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, pacer := clusterNamed("a", "a1"), writePacer{debounceMin: debounceMin, starts: testStartQueue(1)}
		cluster.CreationTimestamp = metav1.Now()
		askFor(pacer.starts, "a1", nil)
		end := pacer.starts.beginWork(reconcileID{}, client.ObjectKeyFromObject(cluster))
		time.Sleep(5 * time.Second)
		if !pacer.quietAt(cluster, time.Now()).After(time.Now()) {
			t.Error("a status is written while the keys are generated")
		}
		end()
		time.Sleep(time.Second)
		if pacer.quietAt(cluster, time.Now()).After(time.Now()) {
			t.Error("a status is held after the last step")
		}
	})
}
