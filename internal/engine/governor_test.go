// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// fakeGovernor returns the answer of the test, and records the numbers of applied actions.
type fakeGovernor struct {
	answer  error
	applied []int
}

func (g *fakeGovernor) Admit(_ context.Context, admission Admission) (func(int), error) {
	if g.answer != nil {
		return nil, g.answer
	}
	return func(carried int) { g.applied = append(g.applied, carried) }, nil
}

func TestRejectedActions(t *testing.T) {
	g := &fakeGovernor{answer: &LimitError{Reason: "TooMuch", Message: "too much; wait", Transient: true}}
	env := newTestEnv(t, Options{Governor: g}, writesConfigMaps(), createConfigMap, testMachine())
	created := func(writes []string) bool {
		for _, write := range writes {
			if write == "create ConfigMap" {
				return true
			}
		}
		return false
	}
	result, writes := env.reconcile()
	if created(writes) || result.RequeueAfter != transientRecheck || env.countEvents("TooMuch") > 0 {
		t.Errorf("after a transient rejection the writes are %v, next reconcile after %s", writes, result.RequeueAfter)
	}
	g.answer = &LimitError{Reason: "TooMuch", Message: "too much; wait"}
	events := 0
	for range 10 {
		result, writes = env.reconcile()
		if created(writes) || result.RequeueAfter <= 0 {
			t.Errorf("after a rejection the writes are %v, next reconcile after %s", writes, result.RequeueAfter)
		}
		events += env.countEvents("TooMuch")
		env.now = env.now.Add(10 * time.Second)
	}
	if logged := env.countLogs("too much; wait"); events != 1 || logged != 1 {
		t.Errorf("the rejection caused %d events and %d log lines, want one each", events, logged)
	}
	machine := &clusterv1.Machine{}
	if err := env.server.Get(t.Context(), subjectKey, machine); err != nil || machine.Status.Phase != "Failed" {
		t.Errorf("the phase is %q, want Failed: %v", machine.Status.Phase, err)
	}
	if failure := env.snapshots[len(env.snapshots)-1].LastFailure; failure == nil || failure.Reason != "TooMuch" || failure.Message != "too much; wait" {
		t.Errorf("the last failure in the snapshot is %+v", failure)
	}
	g.answer = nil
	if _, writes = env.reconcile(); !created(writes) || len(g.applied) != 1 || g.applied[0] != 1 {
		t.Errorf("after the admission the writes are %v, applied actions %v", writes, g.applied)
	}
}

// The same rejection is reported again only after some time, not after an admitted plan.
func TestRepeatedRejection(t *testing.T) {
	g := &fakeGovernor{}
	env := newTestEnv(t, Options{Governor: g}, writesConfigMaps(), createConfigMap, testMachine())
	state, rejected := env.reconciler.state(subjectKey), &LimitError{Reason: "TooMuch", Message: "too much; wait"}
	decided := &decision{object: testMachine(), actions: []plan.Action{plan.Delete{Ref: plan.Ref{GroupVersionKind: configMapKind, Name: "a"}, Reason: "r"}}}
	events := func() int {
		if g.answer = rejected; state.failure != nil {
			t.Error("the failure of an earlier plan was not removed")
		}
		if _, _, err := env.reconciler.admit(t.Context(), subjectKey, state, decided); err != nil || state.failure == nil {
			t.Errorf("after a rejection the failure is %+v, %v", state.failure, err)
		}
		g.answer = nil
		if _, _, err := env.reconciler.admit(t.Context(), subjectKey, state, decided); err != nil {
			t.Error(err)
		}
		state.failure = nil // as after a successful plan
		return env.countEvents("TooMuch")
	}
	if first, second := events(), events(); first != 1 || second != 0 {
		t.Errorf("the first rejection caused %d events and the second %d, want 1 and 0", first, second)
	}
	env.now = env.now.Add(time.Hour)
	if later := events(); later != 1 {
		t.Errorf("a rejection after an hour caused %d events, want 1", later)
	}
}

func TestGovernorCountsAppliedActions(t *testing.T) {
	g := &fakeGovernor{}
	env := newTestEnv(t, Options{Governor: g}, writesConfigMaps(), createConfigMap, testMachine())
	env.refuse = func(write string) error {
		if write == "create ConfigMap" {
			return errors.New("no room")
		}
		return nil
	}
	env.reconcile()
	if len(g.applied) != 1 || g.applied[0] != 0 {
		t.Errorf("the numbers of applied actions are %v, want one 0", g.applied)
	}
	g.answer = errors.New("cannot count")
	env.now = env.now.Add(time.Minute)
	if _, _, err := env.reconciler.admit(t.Context(), subjectKey, env.reconciler.state(subjectKey), &decision{actions: []plan.Action{plan.Delete{}}}); err == nil {
		t.Error("actions must not be applied when the governor fails")
	}
}

// controller-runtime ignores RequeueAfter beside an error, and logs a warning each time.
func TestErrorHasNoRequeue(t *testing.T) {
	env := newTestEnv(t, Options{Governor: &fakeGovernor{answer: errors.New("cannot count")}}, writesConfigMaps(), createConfigMap, testMachine())
	env.refuse = func(string) error { return errors.New("the server refuses it") }
	if result, err := env.reconciler.reconcile(t.Context(), reconcile.Request{NamespacedName: subjectKey}); err == nil || result.RequeueAfter != 0 {
		t.Errorf("the result is %v with the error %v, want only an error", result, err)
	}
}

// The next plan can postpone the rejected action and carry out the others.
func TestRejectedActionIsInSnapshot(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	state := env.reconciler.state(subjectKey)
	innocent := plan.Delete{Ref: plan.Ref{GroupVersionKind: configMapKind, Name: "a"}, Reason: "r"}
	tooMuch := plan.Delete{Ref: plan.Ref{GroupVersionKind: configMapKind, Name: "b"}, Reason: "r"}
	env.reconciler.recordRejection(subjectKey, state, &decision{object: testMachine(), actions: []plan.Action{innocent, tooMuch}}, &LimitError{Reason: "TooMuch", Message: "wait", ActionIndex: 1})
	if state.failure == nil || state.failure.Action != tooMuch.String() {
		t.Errorf("the failure is %+v, want the rejected action", state.failure)
	}
}

func TestRefusedLossIsNotCarriedOut(t *testing.T) {
	env, machine := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine()), testMachine()
	machine.Annotations = map[string]string{volumes.RecordAnnotation: volumes.Encode("a", []volumes.Volume{{Name: "data"}})}
	decided := &decision{object: machine, actions: []plan.Action{plan.Delete{Takes: losses.OfMachine(&clusterv1.Cluster{}, machine)}}}
	for _, consent := range []string{"other", "data"} {
		machine.Annotations[volumes.ConsentAnnotation] = consent
		if done, _, err := env.reconciler.admit(t.Context(), subjectKey, env.reconciler.state(subjectKey), decided); (done != nil) != (consent == "data") {
			t.Errorf("with consent for %s, admitted: %t, %v", consent, done != nil, err)
		}
	}
}
