// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// newStatusEnv returns a test environment that debounces the status from show.
func newStatusEnv(t *testing.T, show func() (plan.Decision, clusterv1.MachineStatus)) *testEnv {
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(show())
	}, testMachine())
	env.reconciler.engine.pacer.debounceMin = debounceMin
	return env
}

func (env *testEnv) shownPhase() string {
	env.Helper()
	machine := &clusterv1.Machine{}
	if err := env.server.Get(env.Context(), subjectKey, machine); err != nil {
		env.Fatal(err)
	}
	return machine.Status.Phase
}

func TestStatusIsDebounced(t *testing.T) {
	phase := 0
	env := newStatusEnv(t, func() (plan.Decision, clusterv1.MachineStatus) {
		return plan.Wait("Underway", "not finished").AsPlanned(), clusterv1.MachineStatus{Phase: fmt.Sprint(phase)}
	})
	began, written := env.now, 0
	for phase = range 50 {
		result, writes := env.reconcile()
		written += len(writes)
		if len(writes) == 0 && result.RequeueAfter == 0 {
			t.Fatalf("state %d is not written, and there is no next reconcile", phase)
		}
		env.now = env.now.Add(100 * time.Millisecond)
	}
	if most := int(env.now.Sub(began)/(progressFactor*debounceMin)) + 1; written == 0 || written > most {
		t.Errorf("50 states in %s caused %d writes, want 1 to %d", env.now.Sub(began), written, most)
	}
	for range 3 {
		result, _ := env.reconcile()
		env.now = env.now.Add(result.RequeueAfter)
	}
	if shown := env.shownPhase(); shown != "49" {
		t.Errorf("the last phase is %q, want 49", shown)
	}
	if result, writes := env.reconcile(); result.RequeueAfter != 0 || len(writes) > 0 {
		t.Errorf("a settled object caused the writes %v, next reconcile after %s", writes, result.RequeueAfter)
	}
}

// An object in progress waits for its slot; a finished one does not.
func TestStatusWaitsForSlot(t *testing.T) {
	arrived, phase := false, "First"
	env := newStatusEnv(t, func() (plan.Decision, clusterv1.MachineStatus) {
		if arrived {
			return plan.Converge("Done"), clusterv1.MachineStatus{Phase: phase}
		}
		return plan.Wait("Underway", "not finished"), clusterv1.MachineStatus{Phase: phase}
	})
	after := func(length time.Duration) string {
		for end := env.now.Add(length); env.now.Before(end); env.now = env.now.Add(100 * time.Millisecond) {
			env.reconcile()
		}
		return env.shownPhase()
	}
	env.reconciler.engine.pacer.next.Store(env.now.Add(20 * time.Second).UnixNano()) // reserves the slots until then
	if shown := after(3 * time.Second); shown != "First" {
		t.Fatalf("the phase is %q: the first status must not wait for a slot", shown)
	}
	phase = "Second"
	if shown := after(10 * time.Second); shown != "First" {
		t.Errorf("the phase is %q before the slot", shown)
	}
	if shown := after(10 * time.Second); shown != "Second" {
		t.Errorf("the phase is %q after the slot", shown)
	}
	env.reconciler.engine.pacer.next.Store(env.now.Add(20 * time.Second).UnixNano())
	phase = "Third"
	if shown := after(3 * time.Second); shown != "Second" {
		t.Errorf("the phase is %q before the slot", shown)
	}
	if arrived = true; after(time.Second) != "Third" {
		t.Error("a finished object must not wait for a slot")
	}
}

func TestStatusUrgency(t *testing.T) {
	yes := true
	ready := func(status metav1.ConditionStatus) clusterv1.MachineStatus {
		return clusterv1.MachineStatus{Conditions: conditions.Update(nil, 0, time.Unix(0, 0), metav1.Condition{Type: clusterv1.ReadyCondition, Status: status})}
	}
	for name, test := range map[string]struct {
		decision plan.Decision
		status   clusterv1.MachineStatus
		wait     time.Duration
	}{
		"a field that other controllers need": {plan.Wait("W", "not finished"), clusterv1.MachineStatus{Initialization: clusterv1.MachineInitializationStatus{InfrastructureProvisioned: &yes}}, 0},
		"a Node":                              {plan.Wait("W", "not finished"), clusterv1.MachineStatus{NodeRef: clusterv1.MachineNodeReference{Name: "n"}}, debounceMin},
		"blocked":                             {plan.Block("B", "do this"), ready(metav1.ConditionFalse), debounceMin},
		"arrived":                             {plan.Converge("S"), ready(metav1.ConditionTrue), debounceMin},
		"no actions, not Ready":               {plan.Converge("S"), ready(metav1.ConditionFalse), progressFactor * debounceMin},
		"underway":                            {plan.Wait("W", "not finished"), ready(metav1.ConditionFalse), progressFactor * debounceMin},
	} {
		t.Run(name, func(t *testing.T) {
			env := newStatusEnv(t, func() (plan.Decision, clusterv1.MachineStatus) { return test.decision, test.status })
			result, writes := env.reconcile()
			if test.wait > 0 {
				if len(writes) > 0 || result.RequeueAfter != test.wait {
					t.Fatalf("the writes are %v, next reconcile after %s, want %s", writes, result.RequeueAfter, test.wait)
				}
				env.now = env.now.Add(result.RequeueAfter)
				_, writes = env.reconcile()
			}
			if !slices.Equal(writes, []string{"apply status"}) {
				t.Errorf("after %s the writes are %v", test.wait, writes)
			}
		})
	}
}

func TestPromptFields(t *testing.T) {
	generation := int64(1)
	env := newStatusEnv(t, func() (plan.Decision, clusterv1.MachineStatus) {
		return plan.Wait("W", "not finished"), clusterv1.MachineStatus{ObservedGeneration: generation}
	})
	env.reconciler.statusFields.prompt = []string{"observedGeneration"}
	for _, wait := range []time.Duration{progressFactor * debounceMin, debounceMin} {
		result, writes := env.reconcile()
		if len(writes) > 0 || result.RequeueAfter != wait {
			t.Fatalf("generation %d: the writes are %v, next reconcile after %s, want %s", generation, writes, result.RequeueAfter, wait)
		}
		env.now = env.now.Add(result.RequeueAfter)
		if _, writes = env.reconcile(); !slices.Equal(writes, []string{"apply status"}) {
			t.Fatalf("generation %d: after %s the writes are %v", generation, wait, writes)
		}
		generation++
	}
}

func TestLostGoalIsWrittenSoon(t *testing.T) {
	status := metav1.ConditionTrue
	env := newStatusEnv(t, func() (plan.Decision, clusterv1.MachineStatus) {
		return plan.Wait("W", "not finished"), clusterv1.MachineStatus{Conditions: conditions.Update(nil, 0, time.Unix(0, 0), metav1.Condition{Type: clusterv1.AvailableCondition, Status: status})}
	})
	for _, step := range []struct {
		status metav1.ConditionStatus
		wait   time.Duration
	}{{metav1.ConditionTrue, progressFactor * debounceMin}, {metav1.ConditionFalse, debounceMin}, {metav1.ConditionUnknown, progressFactor * debounceMin}} {
		status = step.status
		result, _ := env.reconcile()
		if result.RequeueAfter != step.wait {
			t.Errorf("Available becomes %s, which is written after %s, want %s", status, result.RequeueAfter, step.wait)
		}
		env.now = env.now.Add(result.RequeueAfter)
		env.reconcile()
	}
}

// A move waits for the pause of each object, and writes the first status of a copy itself.
func TestPauseWaitsForNoSlot(t *testing.T) {
	paused, generation := true, int64(0)
	env := newStatusEnv(t, func() (plan.Decision, clusterv1.MachineStatus) {
		return plan.Wait("W", "not finished"), clusterv1.MachineStatus{
			Initialization: clusterv1.MachineInitializationStatus{InfrastructureProvisioned: new(true)},
			Conditions:     conditions.Update(nil, generation, time.Unix(0, 0), lifecycle.PausedCondition(paused, "")),
		}
	})
	env.reconciler.engine.pacer.next.Store(env.now.Add(20 * time.Second).UnixNano()) // reserves the slots until then
	for _, step := range []struct {
		paused     bool
		generation int64
		wait       time.Duration
	}{{true, 1, progressFactor * debounceMin}, {false, 1, debounceMin}, {true, 1, debounceMin}, {true, 2, debounceMin}} {
		paused, generation = step.paused, step.generation
		result, writes := env.reconcile()
		if len(writes) > 0 || result.RequeueAfter != step.wait {
			t.Fatalf("%+v: the writes are %v, next reconcile after %s", step, writes, result.RequeueAfter)
		}
		env.now = env.now.Add(result.RequeueAfter)
		if _, writes = env.reconcile(); !slices.Equal(writes, []string{"apply status"}) {
			t.Fatalf("%+v: the writes are %v", step, writes)
		}
	}
	// The Go types of some kinds show an empty status in place of none.
	empty := &unstructured.Unstructured{Object: map[string]any{"status": map[string]any{}}}
	first := &unstructured.Unstructured{Object: map[string]any{"status": map[string]any{
		"ready": true, "conditions": []any{map[string]any{"type": clusterv1.PausedCondition, "status": "True"}},
	}}}
	if got := env.reconciler.urgency(empty, &decision{status: first}, false); got != debounced {
		t.Errorf("the first status after an empty one has the urgency %d, want %d", got, debounced)
	}
	topology := &decision{outcome: plan.Wait(clusterv1.PausedReason, "").Outcome, status: &unstructured.Unstructured{Object: map[string]any{
		"status": map[string]any{"conditions": []any{map[string]any{"type": clusterv1.TopologyReconciledCondition, "status": "False"}}},
	}}}
	shown := &unstructured.Unstructured{Object: map[string]any{"status": map[string]any{"conditions": []any{}}}}
	for live, want := range map[*unstructured.Unstructured]urgency{empty: debounced, shown: soon} {
		if got := env.reconciler.urgency(live, topology, false); got != want {
			t.Errorf("after %v, a pause in another condition has the urgency %d, want %d", live.Object, got, want)
		}
	}
}

func TestPendingStatusIsWrittenWhenObserveFails(t *testing.T) {
	env := newStatusEnv(t, func() (plan.Decision, clusterv1.MachineStatus) {
		return plan.Wait("W", "not finished"), clusterv1.MachineStatus{Phase: "Last"}
	})
	if _, writes := env.reconcile(); len(writes) > 0 {
		t.Fatalf("the status must be pending, but the writes are %v", writes)
	}
	env.reconciler.decide = func(context.Context, *reader, Key) (*decision, error) { return nil, errors.New("cannot list") }
	if _, err := env.reconciler.reconcile(t.Context(), reconcile.Request{NamespacedName: subjectKey}); err == nil || env.shownPhase() != "Last" {
		t.Errorf("the phase is %q, want Last; error %v", env.shownPhase(), err)
	}
}

// Two processes with a different status back off from each other. A new status does not wait.
func TestStatusOfAnotherWriter(t *testing.T) {
	own := "mine"
	env := newStatusEnv(t, func() (plan.Decision, clusterv1.MachineStatus) {
		return plan.Converge("Done"), clusterv1.MachineStatus{NodeRef: clusterv1.MachineNodeReference{Name: own}}
	})
	node := func() string {
		machine := &clusterv1.Machine{}
		if err := env.server.Get(env.Context(), subjectKey, machine); err != nil {
			t.Fatal(err)
		}
		return machine.Status.NodeRef.Name
	}
	began, written := env.now, 0
	for env.now.Sub(began) < 5*time.Minute {
		result, _ := env.reconcile()
		if node() == own {
			written++
			machine := &clusterv1.Machine{}
			if err := env.server.Get(env.Context(), subjectKey, machine); err != nil {
				t.Fatal(err)
			}
			machine.Status.NodeRef.Name = "another"
			if err := env.server.Status().Update(env.Context(), machine); err != nil {
				t.Fatal(err)
			}
			env.now = env.now.Add(time.Millisecond)
			continue
		}
		if result.RequeueAfter == 0 {
			t.Fatal("the object shows another status, and there is no next reconcile")
		}
		env.now = env.now.Add(result.RequeueAfter)
	}
	if written < 8 || written > 14 {
		t.Errorf("the status was written %d times in 5 minutes, want about 11", written)
	}
	own = "new"
	if env.reconcile(); node() != "new" {
		t.Errorf("the Node is %q, want the new one immediately", node())
	}
}
