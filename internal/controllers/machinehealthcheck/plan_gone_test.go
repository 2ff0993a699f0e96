// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"os"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// The infrastructure of Machine a has failed at this moment, and its Node is still Ready.
func TestProofThatMachineIsGone(t *testing.T) {
	file, err := os.ReadFile("testdata/default.txtar")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(file), "-- snapshot.yaml --")
	text, _, _ = strings.Cut(text, "-- plan.txt --")
	const proof, updating = "slipway.dev/MachineGone", `{"id":"1","change":"c","step":"Updating","since":"2026-01-02T03:04:00Z"}`
	const fencing, away = `{"step":"Fencing"}`, `{"step":"Away","maintenance":true}`
	unchanged := func(*Snapshot) {}
	for name, test := range map[string]struct {
		fact   string
		change func(*Snapshot)
		want   bool
	}{
		"proof":                {proof, unchanged, true},
		"only a message":       {"Other", unchanged, false},
		"own check":            {proof, func(s *Snapshot) { s.HealthCheck.Annotations = nil }, false},
		"ignores silent Nodes": {proof, func(s *Snapshot) { s.HealthCheck.Spec.Checks.UnhealthyNodeConditions = nil }, false},
		"above the limit":      {proof, func(s *Snapshot) { s.Machines[1].Status.Conditions = s.Machines[0].Status.Conditions }, false},
		"unreachable":          {proof, func(s *Snapshot) { s.Connection.Connected = false }, false},
		"move":                 {proof, func(s *Snapshot) { s.Cluster.Spec.Paused = new(true) }, false},
		"restore":              {proof, func(s *Snapshot) { s.Cluster.Annotations = map[string]string{clusterv1.EtcdRestoreAnnotation: fencing} }, false},
		"maintenance":          {proof, func(s *Snapshot) { s.Machines[0].Annotations = map[string]string{hostcare.RecordAnnotation: away} }, false},
		"update in place":      {proof, func(s *Snapshot) { s.Machines[0].Annotations = map[string]string{inplace.RecordAnnotation: updating} }, false},
	} {
		var s Snapshot
		if err := yaml.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		s.Others, s.Nodes.Value[0].Conditions = nil, s.Nodes.Value[1].Conditions
		s.HealthCheck.Spec.Remediation.TriggerIf.UnhealthyLessThanOrEqualTo = new(intstr.FromInt(1))
		s.Machines[0].Status.Conditions = append(s.Machines[0].Status.Conditions, metav1.Condition{
			Type: clusterv1.InfrastructureReadyCondition, Status: metav1.ConditionFalse, LastTransitionTime: metav1.NewTime(s.Now),
			Message: "it was deleted, so the machine cannot return",
		}, metav1.Condition{Type: test.fact, Status: metav1.ConditionTrue})
		test.change(&s)
		decided := Plan(s)
		marked := slices.ContainsFunc(decided.Actions, func(action plan.Action) bool {
			apply, ok := action.(plan.Apply)
			return ok && requestsOwnerRemediation(apply)
		})
		if marked != test.want {
			t.Errorf("%s: marked: %t; outcome: %v", name, marked, decided.Outcome)
		}
	}
}
