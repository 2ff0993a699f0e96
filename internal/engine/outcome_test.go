// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// withSchemas replaces the fake server, which takes conditions as one value, with one that merges them by their type.
func (env *testEnv) withSchemas() *testEnv {
	e := env.reconciler.engine
	all, err := deploy.CRDs()
	if err != nil {
		env.Fatal(err)
	}
	store, err := apistore.New("management", testScheme(), e.now, all)
	if err != nil {
		env.Fatal(err)
	}
	machine := testMachine()
	machine.Generation = 1
	store.Load(plan.LiveObject(machineKind, machine))
	e.cache, e.apiReader, e.writer = store, store, store
	env.reconciler.onApplied = func(plan.Action) { env.writes = append(env.writes, "apply status") }
	return env
}

func (env *testEnv) shownMachine() *clusterv1.Machine {
	env.Helper()
	machine := &clusterv1.Machine{}
	if err := env.reconciler.engine.cache.Get(env.Context(), subjectKey, machine); err != nil {
		env.Fatal(err)
	}
	return machine
}

// shownOutcome returns the state, the reason and the awaited object.
func (env *testEnv) shownOutcome() string {
	o := outcomes.Of(env.shownMachine().Status.Conditions, env.reconciler.name)
	if o == nil {
		return ""
	}
	return strings.TrimSpace(string(o.State) + " " + o.Reason + " " + o.Awaited.String())
}

// runFor reconciles now, and then only when the engine asks for it. It returns the number of writes of the status.
func (env *testEnv) runFor(duration time.Duration) (written int) {
	for end := env.now.Add(duration); env.now.Before(end); {
		result, writes := env.reconcile()
		written += strings.Count(strings.Join(writes, ","), "apply status")
		if result.RequeueAfter == 0 && len(writes) > 0 {
			result.RequeueAfter = time.Millisecond // the event of the write
		}
		if result.RequeueAfter == 0 || env.now.Add(result.RequeueAfter).After(end) {
			result.RequeueAfter = end.Sub(env.now)
		}
		env.now = env.now.Add(result.RequeueAfter)
	}
	return written
}

func TestOutcomesArePublished(t *testing.T) {
	var decided plan.Decision
	var phase string
	failing := plan.Act("Operating", "", plan.Operate{System: "docker", Operation: operation{}, Reason: "r"})
	options := Options{Operators: map[string]Operator{"docker": fakeOperator(func() error { return errors.New("refused") })}}
	env := newTestEnv(t, options, []Output{Operates("docker")}, func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(decided, clusterv1.MachineStatus{Phase: phase})
	}).withSchemas()
	for i, step := range []struct {
		decided  plan.Decision
		phase    string
		duration time.Duration
		shown    string
		writes   int
	}{
		{plan.Converge("Done"), "a", time.Hour, "", 1},
		{plan.Wait("Booting", "it boots"), "a", 4 * time.Minute, "", 0},
		{plan.Wait("Booting", "it boots"), "a", 2 * time.Minute, "Waiting Booting", 1},
		{plan.Wait("Booting", "it still boots"), "a", time.Hour, "Waiting Booting", 0},
		{plan.Wait("Joining", "it joins").For("Node", "n.example"), "b", time.Minute, "Waiting Joining Node n.example", 1},
		{plan.Block("NoTableKnowsThis", "restore it").For("Secret", "demo-ca"), "b", time.Second, "Blocked NoTableKnowsThis Secret demo-ca", 1},
		{plan.Wait(clusterv1.PausedReason, "it is paused"), "b", time.Hour, "", 1},
		{plan.Wait("Window", "it is closed").AsPlanned(), "b", time.Hour, "", 0},
		{plan.Wait("Window", "it is closed").AsPlanned(), "c", time.Hour, "Planned Window", 1},
		{plan.Converge("Done"), "c", time.Second, "", 1},
		{failing, "c", 10 * time.Second, "", 0},
		{failing, "c", time.Hour, "Failing ActionFailed", 1},
		{plan.Converge("Done"), "c", time.Second, "", 1},
	} {
		decided, phase = step.decided, step.phase
		if written := env.runFor(step.duration); written != step.writes || env.shownOutcome() != step.shown {
			t.Errorf("step %d: %q after %d writes, want %q after %d", i, env.shownOutcome(), written, step.shown, step.writes)
		}
	}
}

func TestOutcomesOfControllersAreSeparate(t *testing.T) {
	decided := plan.Block("Mine", "correct it")
	env := newTestEnv(t, Options{}, nil, func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(decided, clusterv1.MachineStatus{Conditions: s.Machine.Status.Conditions}) // it repeats all that it reads
	}).withSchemas()
	other := plan.IntentFor(machineKind, env.shownMachine())
	other.Object["status"] = map[string]any{}
	addCondition(other, conditions.Update(nil, 1, env.now, outcomes.New("other", outcomes.Blocked, decided.Outcome.Awaited, "Theirs", "").Condition)[0])
	if err := env.reconciler.applyAction(t.Context(), &objectState{}, plan.Apply{Object: other, Subresource: "status", Aspect: "other"}); err != nil {
		t.Fatal(err)
	}
	env.runFor(time.Minute)
	began := outcomes.Of(env.shownMachine().Status.Conditions, env.reconciler.name).LastTransitionTime

	env.reconciler.forget(subjectKey) // a new process keeps the time
	if written := env.runFor(time.Minute); written > 0 || !began.Time.Before(env.now.Add(-time.Minute)) {
		t.Errorf("%d writes after a restart", written)
	}
	decided = plan.Converge("Done")
	env.runFor(time.Minute)
	if all := outcomes.In(env.shownMachine().Status.Conditions); len(all) != 1 || all[0].Reason != "Theirs" {
		t.Errorf("got %+v", all)
	}
}

func TestOutcomeEndsWithTheWork(t *testing.T) {
	env := newTestEnv(t, Options{}, nil, func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Wait("Draining", "Pods are left"), clusterv1.MachineStatus{})
	}).withSchemas()
	if env.runFor(time.Hour); env.shownOutcome() != "Waiting Draining" {
		t.Fatalf("the outcome is %q", env.shownOutcome())
	}
	env.withoutWork = true
	if written := env.runFor(time.Hour); written != 1 || env.shownOutcome() != "" {
		t.Errorf("the outcome is %q after %d writes", env.shownOutcome(), written)
	}
}

func TestFailureOutlastsPausesAndOtherErrors(t *testing.T) {
	var decided plan.Decision
	options := Options{Operators: map[string]Operator{"docker": fakeOperator(func() error { return errors.New("refused") })}}
	env := newTestEnv(t, options, []Output{Operates("docker")}, func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(decided, clusterv1.MachineStatus{})
	}).withSchemas()
	began, attempt := env.now, plan.Act("Operating", "", plan.Operate{System: "docker", Operation: operation{}, Reason: "r"})
	for _, reason := range []string{"NotReached", "NotReached", "DiskFull"} {
		for _, step := range []plan.Decision{attempt, plan.Wait("Pausing", "it pauses")} {
			decided = step.AfterFailure(reason, "it has failed")
			env.runFor(time.Minute)
			shown := outcomes.Of(env.shownMachine().Status.Conditions, env.reconciler.name)
			if env.shownOutcome() != "Failing "+reason || shown.LastTransitionTime.Sub(began).Abs() > time.Second {
				t.Fatalf("after %s the outcome is %+v", env.now.Sub(began), shown)
			}
		}
	}
	decided = plan.Converge("Done")
	if env.runFor(time.Second); env.shownOutcome() != "" {
		t.Errorf("after a success the outcome is %q", env.shownOutcome())
	}
}
