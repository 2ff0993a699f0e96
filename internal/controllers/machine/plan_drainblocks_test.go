// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// blockedSnapshot has the Pod shop/db with a budget of minAvailable 1. The claim "data" is a local one.
func blockedSnapshot(claim string) Snapshot {
	s := drainingSnapshot(podWithClaim("db", claim))
	s.Machine.Annotations = map[string]string{volumes.RecordAnnotation: shopRecord}
	s.Drain.Value.Budgets = []policyv1.PodDisruptionBudget{{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop"}, Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}},
		Status: policyv1.PodDisruptionBudgetStatus{ExpectedPods: 1, DesiredHealthy: 1},
	}}
	return s
}

func TestCareKeepsTheBudget(t *testing.T) {
	failure := []metav1.Condition{{Type: policyv1.DisruptionAllowedCondition, Reason: policyv1.SyncFailedReason, Message: strings.Repeat("x", 2000)}}
	for name, test := range map[string]struct {
		budget         policyv1.PodDisruptionBudgetStatus
		waited         time.Duration
		offers, evicts bool
	}{
		"one replica":            {policyv1.PodDisruptionBudgetStatus{ExpectedPods: 1, DesiredHealthy: 1}, 0, true, false},
		"another replica starts": {policyv1.PodDisruptionBudgetStatus{ExpectedPods: 2, DesiredHealthy: 1}, time.Minute, false, false},
		"it does not start":      {policyv1.PodDisruptionBudgetStatus{ExpectedPods: 2, DesiredHealthy: 1}, budgetPatience, true, false},
		"a long message":         {policyv1.PodDisruptionBudgetStatus{Conditions: failure}, 0, true, false},
		"the budget allows it":   {policyv1.PodDisruptionBudgetStatus{DisruptionsAllowed: 1}, 0, false, true},
	} {
		s := blockedSnapshot("data")
		s.Machine.DeletionTimestamp, s.Drain.Value.Budgets[0].Status = nil, test.budget
		s.Machine.Annotations[hostcare.RecordAnnotation] = records.Encode(hostcare.Record{Maintenance: true}.At(hostcare.Draining, s.Now.Add(-test.waited)))
		decided := drainForUpdate(newState(s))
		if len(decided.Actions) > 0 && !test.evicts {
			s.Machine.Annotations[hostcare.RecordAnnotation] = decided.Actions[0].(plan.Patch).Operations[2].Value.(string)
			decided = drainForUpdate(newState(s))
		}
		detail := hostcare.RecordOf(s.Machine).Detail
		blocks, shown := decided.Outcome.Kind == plan.Blocked, strings.Contains(detail, drains.ConsentCommand(s.Machine)) && strings.HasSuffix(detail, "--done")
		if blocks != test.offers || shown != test.offers || (len(decided.Actions) > 0) != test.evicts {
			t.Errorf("%s: got %v with %q", name, decided, detail)
		}
	}
}

func TestBudgetOfPodOnLostHost(t *testing.T) {
	failed := map[string]any{"type": "HostHealthy", "status": "False", "reason": "ChecksFailed"}
	gone := map[string]any{"type": "slipway.dev/MachineGone", "status": "True", "reason": "MachineGone"}
	claimed := map[string]any{"type": "Ready", "status": "False", "reason": "NotReady", "message": "deleted, so the machine cannot return"}
	for name, test := range map[string]struct {
		claim, consent string
		reported       []any
		silent, done   bool
	}{
		"its volume is discarded":    {"data", "pv", nil, true, true},
		"its Node works":             {"data", "pv", []any{failed}, false, false},
		"only the kubelet is silent": {"remote", "pv", nil, true, false},
		"the host has failed too":    {"remote", "pv", []any{failed}, true, true},
		"the host may be cut off":    {"remote", "", []any{failed}, true, false},
		"a message is no proof":      {"remote", "", []any{claimed}, true, false},
		"the provider has proof":     {"remote", "", []any{gone}, true, true},
	} {
		for _, deleted := range []*metav1.Time{nil, {Time: testTime.Add(time.Hour)}} {
			s := blockedSnapshot(test.claim)
			s.Machine.Annotations[volumes.ConsentAnnotation], s.Drain.Value.Pods[0].DeletionTimestamp = test.consent, deleted
			s.Infrastructure.Object.Object["status"] = map[string]any{"conditions": test.reported}
			if test.silent {
				s.Node.Value.Status.Conditions[0].Status = corev1.ConditionUnknown
			}
			if decided, done := drainNode(newState(s)); done != test.done {
				t.Errorf("%s, Pod deleted at %v: got %v, done %t", name, deleted, decided, done)
			}
		}
	}
}

func TestNoOfferToStopTheControllers(t *testing.T) {
	for app, want := range map[string]bool{"db": true, "slipway-controllers": false} {
		s := blockedSnapshot("remote")
		s.Drain.Value.Pods[0].Labels = map[string]string{"app": app}
		decided, _ := drainNode(newState(s))
		if got := decided.Outcome.Awaited.Name != ""; got != want {
			t.Errorf("%s: got %s", app, decided.Outcome.Message)
		}
	}
}

func TestBriefWaitNeedsNoAdvice(t *testing.T) {
	s := newState(blockedSnapshot("remote"))
	s.drain.start = s.Now.Add(-time.Hour)
	if ways := waysOn(s, []blockedPod{{&s.Drain.Value.Pods[0], evictionBlock{brief: true}}}, false); len(ways) > 0 {
		t.Errorf("got %q", ways)
	}
}
