// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// newAgedEnv returns a test environment whose subject belongs to a cluster and has an age.
func newAgedEnv(t *testing.T, age time.Duration, generation int64, decide planner) (*testEnv, *clusterv1.Machine) {
	machine := testMachine()
	machine.Labels, machine.Generation = map[string]string{clusterv1.ClusterNameLabel: "own"}, generation
	machine.CreationTimestamp = metav1.Unix(1_800_000_000, 0)
	env := newTestEnv(t, Options{}, writesConfigMaps(), decide, machine)
	env.now, env.reconciler.engine.pacer.debounceMin = machine.CreationTimestamp.Add(age), debounceMin
	return env, machine
}

func TestProgressWaitsWhileClusterAdvances(t *testing.T) {
	const usual = progressFactor * debounceMin
	waits, converges := plan.Wait("W", "not finished"), plan.Converge("Done")
	for name, test := range map[string]struct {
		decision plan.Decision
		// The cluster advances for the duration steps.
		cluster, falseCondition string
		age, steps, want        time.Duration
	}{
		"steps end":          {waits, "own", "Ready", 0, 5 * time.Second, 5*time.Second + usual},
		"steps never end":    {waits, "own", "Ready", 0, time.Hour, newFor + usual - debounceMin},
		"another cluster":    {waits, "other", "Ready", 0, time.Hour, usual},
		"old object":         {waits, "own", "Ready", time.Hour, time.Hour, usual},
		"blocked":            {plan.Block("B", "do this"), "own", "Ready", 0, time.Hour, debounceMin},
		"arrived":            {converges, "own", "Deleting", 0, time.Hour, debounceMin},
		"Machines not ready": {converges, "own", "MachinesReady", 0, time.Second, time.Second + usual},
	} {
		t.Run(name, func(t *testing.T) {
			env, sibling := newAgedEnv(t, test.age, 1, func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
				shown := conditions.Update(nil, 1, s.Now, conditions.False(test.falseCondition, "No", ""))
				return plan.New(test.decision, clusterv1.MachineStatus{Conditions: shown})
			})
			sibling.Labels = map[string]string{clusterv1.ClusterNameLabel: test.cluster}
			began := env.now
			for ; env.now.Sub(began) < time.Minute; env.now = env.now.Add(debounceMin) {
				if sibling.CreationTimestamp.Time = env.now; env.now.Sub(began) <= test.steps {
					env.reconciler.engine.pacer.recordStep(sibling, env.now)
				}
				result, writes := env.reconcile()
				if len(writes) > 0 {
					break
				}
				if result.RequeueAfter == 0 {
					t.Fatal("the status is not written, and there is no next reconcile")
				}
			}
			if got := env.now.Sub(began); got != test.want {
				t.Errorf("the status is written after %s, want %s", got, test.want)
			}
		})
	}
}

func TestUnknownConditionsWaitWhileClusterAdvances(t *testing.T) {
	for status, want := range map[string]time.Duration{"Unknown": progressFactor * debounceMin, "False": conditionsFactor * debounceMin} {
		env, machine := newAgedEnv(t, 0, 1, func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
			intent := plan.IntentFor(machineKind, s.Machine)
			intent.Object["status"] = map[string]any{"conditions": []any{map[string]any{"type": "Healthy", "status": status}}}
			return plan.New(plan.Act("Reporting", "", plan.Apply{Object: intent, Subresource: "status", Reason: "it has changed"}), clusterv1.MachineStatus{})
		})
		env.reconciler.engine.pacer.recordStep(machine, env.now)
		if result, writes := env.reconcile(); len(writes) > 0 || result.RequeueAfter != want {
			t.Errorf("%s: the writes are %v, next reconcile after %s, want %s", status, writes, result.RequeueAfter, want)
		}
	}
}

func TestNewPartIsReadyAtOnce(t *testing.T) {
	for age, want := range map[time.Duration]int{0: 1, time.Hour: 0} {
		env, _ := newAgedEnv(t, age, 1, func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
			return plan.New(plan.Converge("Done"), clusterv1.MachineStatus{Conditions: conditions.Update(nil, 1, s.Now, conditions.True("Ready", "Ready", ""))})
		})
		if _, writes := env.reconcile(); len(writes) != want {
			t.Errorf("at the age of %s, the first reconcile writes %v", age, writes)
		}
	}
}

func TestFirstPartsHaveNoEvent(t *testing.T) {
	for _, test := range []struct {
		age        time.Duration
		generation int64
		events     int
	}{{0, 1, 0}, {0, 2, 1}, {time.Hour, 1, 1}} {
		env, machine := newAgedEnv(t, test.age, test.generation, createConfigMap)
		part := plan.Create{Object: plan.Intent(machineKind, testConfigMap(machine.Name))}
		env.reconciler.recordActions(&decision{object: machine}, []plan.Action{part})
		if got := env.countEvents("Created Machine"); got != test.events {
			t.Errorf("%+v: got %d events", test, got)
		}
	}
}
