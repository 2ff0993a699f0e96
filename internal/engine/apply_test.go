// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

type operation struct{}

func (operation) String() string   { return "do it" }
func (operation) Target() plan.Ref { return plan.RefTo(machineKind, testMachine()) }

type fakeOperator func() error

func (o fakeOperator) Operate(context.Context, plan.Operation) error { return o() }

type reasonError struct{ error }

func (reasonError) FailureReason() string { return "ImageMissing" }

func TestFailuresAreInSnapshot(t *testing.T) {
	attempts := 0
	failure := error(reasonError{errors.New("no image x; build it")})
	options := Options{Operators: map[string]Operator{"docker": fakeOperator(func() error { attempts++; return failure })}}
	env := newTestEnv(t, options, append(writesConfigMaps(), Operates("docker")), func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		status := clusterv1.MachineStatus{Phase: "Pending"}
		if s.LastFailure != nil {
			status.Phase = s.LastFailure.Reason
		}
		return plan.New(plan.Act("Operating", "", plan.Operate{System: "docker", Operation: operation{}, Reason: "r"}), status)
	}, testMachine())

	// Each failure is shown immediately and retried after its pause. Reconciles for events and for the status
	// do not retry it.
	var pauses []time.Duration
	for last := env.now; attempts < 13; {
		before := attempts
		result, _ := env.reconcile()
		if attempts > before {
			pauses, last = append(pauses, env.now.Sub(last)), env.now
			if result.RequeueAfter > 50*time.Millisecond {
				t.Fatalf("attempt %d: next reconcile after %s", attempts, result.RequeueAfter)
			}
		}
		env.now = env.now.Add(min(result.RequeueAfter, time.Second))
	}
	if !slices.IsSorted(pauses) || pauses[12] < 19*time.Second || pauses[12] > 20*time.Second {
		t.Errorf("the pauses must grow to 20s: %v", pauses)
	}
	if got := env.snapshots[len(env.snapshots)-1].LastFailure; got == nil || got.Count != 12 || got.Message != "no image x; build it" || got.Reason != "ImageMissing" || got.Action != "docker: do it" {
		t.Errorf("the last failure is %+v", got)
	}
	if logged, events := env.countLogs("no image x"), env.countEvents("ImageMissing"); logged != 1 || events != 1 {
		t.Errorf("the same failure was logged %d times with %d events, want once each", logged, events)
	}

	failure = errors.New("something else")
	env.now = env.now.Add(20 * time.Second)
	env.reconcile()
	if env.countLogs("something else") != 1 {
		t.Error("a different failure must be logged")
	}
	if env.reconciler.state(subjectKey).failure.Reason != "ActionFailed" {
		t.Errorf("the reason of an error without one is %q, want ActionFailed", env.reconciler.state(subjectKey).failure.Reason)
	}
	failure = nil
	env.now = env.now.Add(time.Minute)
	env.reconcile()
	env.reconcile()
	if last := env.snapshots[len(env.snapshots)-1].LastFailure; last != nil {
		t.Errorf("after a success the snapshot still has the failure %+v", last)
	}
}

// The values of a failing action may differ in each plan, such as a generated key.
func TestFailuresWithOtherValuesSlowDown(t *testing.T) {
	created := 0
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		created++
		wanted := testConfigMap(s.Machine.Name)
		wanted.UID, wanted.Data = "", map[string]string{"key": fmt.Sprint(created)}
		return plan.New(plan.Act("Creating", "", plan.Create{Object: plan.Intent(configMapKind, wanted), Reason: "it is wanted"}), clusterv1.MachineStatus{})
	}, testMachine())
	tries := 0
	env.refuse = refusingActions(&tries)
	for begin := env.now; env.now.Before(begin.Add(time.Minute)); {
		result, _ := env.reconcile()
		env.now = env.now.Add(result.RequeueAfter)
	}
	if tries > 12 {
		t.Errorf("the action was tried %d times in a minute, want at most 12", tries)
	}
	// A corrected object is retried immediately.
	env.reconcile()
	before := tries
	for range 3 {
		env.reconcile()
	}
	if tries != before {
		t.Fatal("the action was retried too early")
	}
	machine := env.shownMachine()
	machine.Generation++
	if err := env.server.Update(t.Context(), machine); err != nil {
		t.Fatal(err)
	}
	env.reconcile()
	if tries != before+1 {
		t.Errorf("after a change of the object the action was tried %d times, want once", tries-before)
	}
}

// Two plans fail in turn, each planned because of the failure of the other.
func TestAlternatingFailuresSlowDown(t *testing.T) {
	tries := 0
	options := Options{Operators: map[string]Operator{"docker": fakeOperator(func() error { tries++; return errors.New("broken") })}}
	env := newTestEnv(t, options, append(writesConfigMaps(), Operates("docker")), func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		work := plan.Action(plan.Operate{System: "docker", Operation: operation{}, Reason: "r"})
		if s.LastFailure != nil && s.LastFailure.Action == work.String() {
			wanted := testConfigMap(s.Machine.Name)
			work = plan.Create{Object: plan.Intent(configMapKind, wanted), Reason: "to record it"}
		}
		return plan.New(plan.Act("Working", "", work), clusterv1.MachineStatus{})
	}, testMachine())
	env.refuse = refusingActions(&tries)
	for begin := env.now; env.now.Before(begin.Add(time.Minute)); {
		result, _ := env.reconcile()
		env.now = env.now.Add(max(result.RequeueAfter, time.Millisecond))
	}
	if tries > 24 {
		t.Errorf("the actions were tried %d times in a minute, want at most 24", tries)
	}
	if logged := env.countLogs("action failed"); logged != 2 {
		t.Errorf("the two failures were logged %d times, want once each", logged)
	}
}

// When a failed action is no longer needed, no event triggers the update of the status.
func TestPastFailureIsNotShown(t *testing.T) {
	needed := true
	options := Options{Operators: map[string]Operator{"docker": fakeOperator(func() error { return errors.New("broken") })}}
	env := newTestEnv(t, options, append(writesConfigMaps(), Operates("docker")), func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		status := clusterv1.MachineStatus{Phase: "Running"}
		if s.LastFailure != nil {
			status.Phase = "Failed"
		}
		if !needed {
			return plan.New(plan.Converge("Done"), status)
		}
		return plan.New(plan.Act("Operating", "", plan.Operate{System: "docker", Operation: operation{}, Reason: "r"}), status)
	}, testMachine())
	env.reconcile()
	env.reconcile()
	needed = false
	for range 5 {
		if result, _ := env.reconcile(); result.RequeueAfter == 0 {
			break
		}
	}
	machine := &clusterv1.Machine{}
	if err := env.server.Get(t.Context(), subjectKey, machine); err != nil {
		t.Fatal(err)
	}
	if machine.Status.Phase != "Running" {
		t.Errorf("the phase is %q, want Running", machine.Status.Phase)
	}
}

// The state belongs to an object and not to its name.
func TestReplacedObjectHasNewState(t *testing.T) {
	options := Options{Operators: map[string]Operator{"docker": fakeOperator(func() error { return errors.New("broken") })}}
	env := newTestEnv(t, options, append(writesConfigMaps(), Operates("docker")), func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Act("Operating", "", plan.Operate{System: "docker", Operation: operation{}, Reason: "r"}), clusterv1.MachineStatus{})
	}, testMachine())
	for range 20 {
		result, _ := env.reconcile()
		env.now = env.now.Add(result.RequeueAfter)
	}
	if count := env.reconciler.state(subjectKey).failure.Count; count < 5 {
		t.Fatalf("the action failed %d times, want at least 5", count)
	}
	if err := env.server.Delete(t.Context(), testMachine()); err != nil {
		t.Fatal(err)
	}
	next := testMachine()
	next.UID = "next-uid"
	if err := env.server.Create(t.Context(), next); err != nil {
		t.Fatal(err)
	}
	env.reconcile()
	env.reconcile()
	for _, observed := range env.snapshots[len(env.snapshots)-1:] {
		if observed.LastFailure != nil {
			t.Errorf("the snapshot of the new object has the failure %+v", observed.LastFailure)
		}
	}
	if failure := env.reconciler.state(subjectKey).failure; failure == nil || failure.Count != 1 {
		t.Errorf("the failure of the new object is %+v, want a first one", failure)
	}
}

// The engine must not repeat an operation without effect in a tight loop.
func TestPlansWithoutEffectSlowDown(t *testing.T) {
	done := 0
	options := Options{Operators: map[string]Operator{"docker": fakeOperator(func() error { done++; return nil })}}
	env := newTestEnv(t, options, []Output{Operates("docker")}, func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Act("Operating", "", plan.Operate{System: "docker", Operation: operation{}, Reason: "r"}), clusterv1.MachineStatus{})
	}, testMachine())
	begin := env.now
	for env.now.Before(begin.Add(time.Minute)) {
		result, _ := env.reconcile()
		env.now = env.now.Add(result.RequeueAfter)
	}
	if done > 20 {
		t.Errorf("the operation was done %d times in a minute, want at most 20", done)
	}
}

// The API rejects events with more than 1024 bytes.
func TestLongEventsAreTruncated(t *testing.T) {
	options := Options{Operators: map[string]Operator{"docker": fakeOperator(func() error { return errors.New(strings.Repeat("é", 2000)) })}}
	env := newTestEnv(t, options, []Output{Operates("docker")}, func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Act("Operating", "", plan.Operate{System: "docker", Operation: operation{}, Reason: "r"}), clusterv1.MachineStatus{})
	}, testMachine())
	env.reconcile()
	select {
	case event := <-env.events.Events:
		if len(event) > 1100 || !utf8.ValidString(event) {
			t.Errorf("the event has %d bytes, valid UTF-8: %t", len(event), utf8.ValidString(event))
		}
	default:
		t.Error("there is no event")
	}
}

func TestMissingOperator(t *testing.T) {
	env := newTestEnv(t, Options{}, append(writesConfigMaps(), Operates("docker")), func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Act("Operating", "", plan.Operate{System: "docker", Operation: operation{}, Reason: "r"}), clusterv1.MachineStatus{})
	}, testMachine())
	env.reconcile()
	if state := env.reconciler.state(subjectKey); state.failure == nil {
		t.Error("an operation without an operator must fail")
	}
}

func TestActionsStopAtFirstFailure(t *testing.T) {
	second := testConfigMap("subject")
	second.Name, second.UID = "second", ""
	first := second.DeepCopy()
	first.Name = "first"
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Act("Creating", "",
			plan.Create{Object: plan.Intent(configMapKind, first), Reason: "r"},
			plan.Create{Object: plan.Intent(configMapKind, second), Reason: "r"}), clusterv1.MachineStatus{})
	}, testMachine())
	env.refuse = func(write string) error { return errors.New("disk full") }
	if _, writes := env.reconcile(); !slices.Equal(writes, []string{"create ConfigMap"}) {
		t.Errorf("the plan caused the writes %v, want one attempt", writes)
	}
}

// A failed precondition means that the snapshot was stale.
func TestConflictsAreRetried(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Act("Deleting", "", plan.Delete{Ref: plan.RefTo(configMapKind, s.ConfigMap), Reason: "r"}), clusterv1.MachineStatus{})
	}, testMachine(), testConfigMap("subject"))
	env.refuse = func(string) error {
		return apierrors.NewConflict(schema.GroupResource{Resource: "configmaps"}, "subject", errors.New("the UID in the precondition differs"))
	}
	var pauses []time.Duration
	for range 12 {
		result, _ := env.reconcile()
		pauses = append(pauses, result.RequeueAfter)
		if env.reconciler.state(subjectKey).failure != nil {
			t.Fatal("a conflict must not count as a failure")
		}
	}
	if pauses[0] > 50*time.Millisecond || !slices.IsSorted(pauses) || pauses[11] != 5*time.Second {
		t.Errorf("the pauses must grow to 5s: %v", pauses)
	}
}

func TestIsConflict(t *testing.T) {
	for _, test := range []struct {
		err  error
		want bool
	}{
		{apierrors.NewConflict(schema.GroupResource{}, "x", nil), true},
		{fmt.Errorf("write: %w", errObjectChanged), true},
		{apierrors.NewForbidden(schema.GroupResource{}, "x", nil), false},
		{errors.New("other"), false},
	} {
		if got := isConflict(test.err); got != test.want {
			t.Errorf("isConflict(%v) is %t", test.err, got)
		}
	}
}

// A deletion must not depend on the status. The error must still be logged.
func TestRejectedStatusDoesNotStopActions(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	env.refuse = func(write string) error {
		if strings.Contains(write, "status") {
			return errors.New("the server refuses the status")
		}
		return nil
	}
	result, writes := env.reconcile()
	if count := env.countLogs("refuses the status"); count != 1 {
		t.Errorf("the rejected status was logged %d times, want once", count)
	}
	if !slices.Contains(writes, "create ConfigMap") || result.RequeueAfter != time.Millisecond {
		t.Errorf("the writes are %v, next reconcile after %s; want the create without a pause", writes, result.RequeueAfter)
	}
	for _, wait := range []time.Duration{400 * time.Millisecond, 800 * time.Millisecond} {
		if result, _ := env.reconcile(); result.RequeueAfter != wait {
			t.Errorf("the status is retried after %s, want %s", result.RequeueAfter, wait)
		}
	}
}

func TestRejectedStatusAndFailureAreLogged(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	env.refuse = func(write string) error { return errors.New("refused: " + write) }
	env.reconcile()
	if env.countLogs("refused: apply status") != 1 || env.countLogs("refused: create ConfigMap") != 1 {
		t.Errorf("the log must have both failures: %q", env.logs)
	}
}

// refusingActions counts the writes that it refuses. It accepts the status, which reports the failure.
func refusingActions(tries *int) func(string) error {
	return func(write string) error {
		if write == "apply status" {
			return nil
		}
		*tries++
		return errors.New("quota exceeded")
	}
}
