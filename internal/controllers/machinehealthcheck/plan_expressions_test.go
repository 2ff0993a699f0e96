// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// It is 03:04:05. Ready of Node a is Unknown since 03:03:00, and that of Node b is True since 02:30:00.
func TestExpressions(t *testing.T) {
	const unknown, notReady = `node.has_condition_since('Ready', 'Unknown', '1m')`, `!machine.has_condition('NodeReady', 'True')`
	file, err := os.ReadFile("testdata/unhealthy_node.txtar")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(file), "-- snapshot.yaml --")
	text, _, _ = strings.Cut(text, "-- plan.txt --")
	unchanged, restarted := func(*Snapshot) {}, func(s *Snapshot) { s.Connection.ReachableSince = s.Now.Add(-20 * time.Second) }
	reports := func(reason string) func(*Snapshot) {
		return func(s *Snapshot) {
			s.Machines[0].Status.Conditions = []metav1.Condition{{Type: "NodeReady", Status: "Unknown", Reason: reason, LastTransitionTime: metav1.NewTime(s.Now)}}
		}
	}
	for name, test := range map[string]struct {
		expressions string
		change      func(*Snapshot)
		// want is the beginning of the marked Machines, the next check and the outcome.
		want string
	}{
		"true":         {unknown, unchanged, "[a] 00:00:00 WaitingForRemediation Machine a is unhealthy: it is broken"},
		"true later":   {strings.Replace(unknown, "1m", "5m", 1), unchanged, "[] 03:08:00 WaitingForMachines Machine a: it is broken; unhealthy at"},
		"false later":  {`!node.has_condition_since('Ready', 'True', '1h')`, unchanged, "[a b] 03:30:00"},
		"restart":      {unknown, restarted, "[] 03:04:45"},
		"restart, not": {`!node.has_condition_since('Ready', 'True', '10m')`, restarted, "[a] 00:00:00"},
		"slow clock":   {unknown, reports("NodeNotReady"), "[] 03:05:05"},
		"machine":      {notReady, reports("NodeNotReady"), "[a]"},
		"connection":   {notReady, reports(clusterv1.ConnectionDownReason), "[]"},
		"lost status":  {notReady, unchanged, "[] 00:00:00 MachinesHealthy"},
		"unreachable":  {"true", func(s *Snapshot) { s.Connection.Connected = false }, "[]"},
		"invalid":      {"true ||;" + unknown, unchanged, "[a] 00:00:00 InvalidSpec spec.checks.unhealthyExpressions[0] is invalid"},
		"no Machines":  {"true ||", func(s *Snapshot) { s.Machines = nil }, "[] 00:00:00 InvalidSpec"},
		"fails":        {"false;1 / 0 == 1", unchanged, "[] 00:00:00 InvalidSpec spec.checks.unhealthyExpressions[1] is invalid"},
		"no Node": {`!node.has_condition('Ready', 'True')`, func(s *Snapshot) {
			s.Nodes.Value, s.Machines[0].Status.NodeRef.Name = s.Nodes.Value[1:], ""
		}, "[]"},
	} {
		var s Snapshot
		if err := yaml.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		checks := clusterv1.MachineHealthCheckChecks{NodeStartupTimeoutSeconds: new(int32(0))}
		for expression := range strings.SplitSeq(test.expressions, ";") {
			checks.UnhealthyExpressions = append(checks.UnhealthyExpressions, clusterv1.UnhealthyExpression{Expression: expression, Message: "it is broken"})
		}
		s.HealthCheck.Spec.Checks = checks
		test.change(&s)
		decided := Plan(s)
		var marked []string
		for _, action := range decided.Actions {
			if apply, ok := action.(plan.Apply); ok && requestsOwnerRemediation(apply) {
				marked = append(marked, apply.Object.GetName())
			}
		}
		got := fmt.Sprintln(marked, decided.Recheck.UTC().Format(time.TimeOnly), decided.Outcome.Reason, decided.Outcome.Message)
		if !strings.HasPrefix(got, test.want) {
			t.Errorf("%s: got %swant %s", name, got, test.want)
		}
		if decided.Outcome.Kind == plan.Blocked && !strings.Contains(fmt.Sprint(decided.Status.Conditions), decided.Outcome.Message) {
			t.Errorf("%s: the status lacks the problem: %v", name, decided.Status.Conditions)
		}
	}
}
