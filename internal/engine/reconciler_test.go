// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestReconcile(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	result, writes := env.reconcile()
	if diff := cmp.Diff([]string{"apply status", "create ConfigMap"}, writes); diff != "" {
		t.Errorf("writes of the first reconcile (-want +got):\n%s", diff)
	}
	if result.RequeueAfter == 0 {
		t.Error("after actions the object must be reconciled again")
	}
	if _, writes = env.reconcile(); !slices.Equal(writes, []string{"apply status"}) {
		t.Errorf("the second reconcile wrote %v, want only the status", writes)
	}
	for range 3 {
		if result, writes = env.reconcile(); len(writes) > 0 || result.RequeueAfter != 0 {
			t.Errorf("a settled object caused the writes %v, next reconcile after %s; want neither", writes, result.RequeueAfter)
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

// The state of the engine is not needed for a settled object.
func TestRestartCausesNoWrites(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	for range 3 {
		env.reconcile()
	}
	env.reconciler.states = map[Key]*objectState{}
	if _, writes := env.reconcile(); len(writes) > 0 {
		t.Errorf("after a restart a settled object caused the writes %v", writes)
	}
}

func TestEmptyStatusIsNotWritten(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Converge("Nothing"), clusterv1.MachineStatus{})
	}, testMachine())
	if _, writes := env.reconcile(); len(writes) > 0 {
		t.Errorf("an empty status caused the writes %v", writes)
	}
}

func TestDryRunWritesNothing(t *testing.T) {
	env := newTestEnv(t, Options{DryRun: true}, writesConfigMaps(), createConfigMap, testMachine())
	if _, writes := env.reconcile(); len(writes) > 0 {
		t.Errorf("a dry run wrote %v", writes)
	}
	if env.countLogs("create ConfigMap default/subject (it is wanted)") != 1 {
		t.Errorf("the log has no plan:\n%v", env.logs)
	}
}

func TestInvalidPlansAreRejected(t *testing.T) {
	ref := plan.Ref{GroupVersionKind: configMapKind, Namespace: "default", Name: "subject", UID: "u"}
	noUID := ref
	noUID.UID = ""
	for name, test := range map[string]struct {
		decision  plan.Decision
		violation string
	}{
		"delete without UID":  {plan.Act("Deleting", "", plan.Delete{Ref: noUID, Reason: "r"}), "must have the UID"},
		"undeclared kind":     {plan.Act("Deleting", "", plan.Delete{Ref: plan.Ref{GroupVersionKind: schema.GroupVersionKind{Version: "v1", Kind: "Secret"}, Name: "s", UID: "u"}, Reason: "r"}), "declares no such output"},
		"undeclared verb":     {plan.Act("Patching", "", plan.Patch{Ref: ref, Operations: []plan.PatchOperation{{Op: "test", Path: "/a"}}, Reason: "r"}), "declares no such output"},
		"undeclared operator": {plan.Act("Operating", "", plan.Operate{System: "docker", Operation: operation{}, Reason: "r"}), "declares no such output"},
		"workload cluster":    {plan.Act("Deleting", "", plan.Delete{Ref: plan.Ref{GroupVersionKind: configMapKind, Name: "s", UID: "u", Cluster: Key{Name: "c"}}, Reason: "r"}), "declares no such output"},
		"invariant":           {plan.Converge("BreaksInvariant"), "an invariant of the kind"},
		"no outcome":          {plan.Decision{}, "outcome kind"},
	} {
		t.Run(name, func(t *testing.T) {
			env := newTestEnv(t, Options{}, writesConfigMaps(), func(snapshot) plan.Plan[clusterv1.MachineStatus] {
				return plan.New(test.decision, clusterv1.MachineStatus{Phase: "Pending"})
			}, testMachine())
			for i := range 3 {
				result, writes := env.reconcile()
				if len(writes) > 1 || len(writes) > 0 && i > 0 || env.shownPhase() != "" || env.shownOutcome() != "Blocked PlanRefused" {
					t.Errorf("a rejected plan caused the writes %v, and the outcome %q", writes, env.shownOutcome())
				}
				if result.RequeueAfter <= 0 {
					t.Error("a rejected plan must be retried later")
				}
			}
			if count := env.countLogs(test.violation); count != 1 {
				t.Errorf("the violation was logged %d times, want once: %v", count, env.logs)
			}
			if count := env.countEvents("PlanRefused"); count != 1 {
				t.Errorf("the violation caused %d events, want one", count)
			}
		})
	}
}

func TestOutcomesAreLoggedOnce(t *testing.T) {
	decision := plan.Wait("WaitingForX", "x does not exist")
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(decision, clusterv1.MachineStatus{})
	}, testMachine())
	for range 3 {
		env.reconcile()
	}
	if count := env.countLogs("WaitingForX"); count != 1 {
		t.Errorf("the same outcome was logged %d times, want once", count)
	}
	decision = plan.Block("NeedsY", "give it y")
	for range 3 {
		env.reconcile()
	}
	if logged, events := env.countLogs("NeedsY"), env.countEvents("NeedsY give it y"); logged != 1 || events != 1 {
		t.Errorf("a blocked outcome was logged %d times with %d events, want once each", logged, events)
	}
	decision = plan.Wait("WaitingForX", "x does not exist")
	env.reconcile()
	if count := env.countLogs("WaitingForX"); count != 2 {
		t.Errorf("an outcome that occurred twice was logged %d times, want 2", count)
	}
}

func TestRecheck(t *testing.T) {
	recheck := time.Duration(0)
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Wait("Waiting", "until the recheck").RecheckAt(s.Now.Add(recheck)), clusterv1.MachineStatus{})
	}, testMachine())
	for _, test := range []struct{ recheck, want time.Duration }{
		{7 * time.Second, 7 * time.Second},
		{-time.Hour, 10 * time.Millisecond},
	} {
		recheck = test.recheck
		if result, _ := env.reconcile(); result.RequeueAfter != test.want {
			t.Errorf("a recheck in %s happens after %s, want %s", test.recheck, result.RequeueAfter, test.want)
		}
	}
}

func TestDeletedObjectsAreForgotten(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	env.reconcile()
	if err := env.server.Delete(t.Context(), testMachine()); err != nil {
		t.Fatal(err)
	}
	if _, writes := env.reconcile(); len(writes) > 0 {
		t.Errorf("a deleted object caused the writes %v", writes)
	}
	if len(env.reconciler.states) != 0 {
		t.Errorf("the engine still has the state %v of a deleted object", env.reconciler.states)
	}
}

// A plan that a cancellation has cut short must not be applied.
func TestCanceledPlanIsDiscarded(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		cancel()
		return createConfigMap(s)
	}, testMachine())
	if _, err := env.reconciler.reconcileKey(ctx, subjectKey); !errors.Is(err, context.Canceled) || len(env.writes) > 0 {
		t.Errorf("error is %v, writes are %v", err, env.writes)
	}
}
