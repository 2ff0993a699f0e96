// SPDX-License-Identifier: Apache-2.0

package machinetasks

import (
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines/nodetasks"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestTasks(t *testing.T) {
	const install = "install the failover service on a"
	for name, test := range map[string]struct {
		installed, request string
		change             func(*Snapshot)
		want               string
	}{
		"existing machine":  {want: install},
		"settled":           {installed: "new"},
		"update of Slipway": {installed: "old", want: install},
		"request":           {request: "coredns", want: "reinstall coredns from a"},
		"other request":     {installed: "new", request: "all"},
		"one control plane": {change: func(s *Snapshot) { *s.Cluster.Status.ControlPlane.DesiredReplicas = 1 }},
		"joining":           {change: func(s *Snapshot) { s.Machine.Status.NodeRef.Name = "" }},
		"paused":            {change: func(s *Snapshot) { s.Cluster.Spec.Paused = new(true) }},
		"recent failures":   {installed: "failed at 2001-09-09T01:46:30Z"},
		"earlier failures":  {installed: "failed at 2001-09-09T01:45:30Z", want: install},
	} {
		s := Snapshot{Now: time.Unix(1e9, 0), Machine: &clusterv1.Machine{}, Cluster: &clusterv1.Cluster{}, Agent: "new"}
		s.Machine.Name, s.Machine.Status.NodeRef.Name, s.Machine.Status.Initialization.InfrastructureProvisioned = "a", "a", new(true)
		s.Machine.Annotations = map[string]string{nodetasks.FailoverAnnotation: test.installed, addons.ReinstallAnnotation: test.request}
		s.Cluster.Status.ControlPlane = &clusterv1.ClusterControlPlaneStatus{DesiredReplicas: new(int32(3))}
		if test.change != nil {
			test.change(&s)
		}
		actions := Plan(s).Actions
		if test.want == "" && len(actions) > 0 || test.want != "" && (len(actions) != 2 || !strings.HasSuffix(actions[0].String(), test.want)) {
			t.Errorf("%s: the actions are %v, want %q", name, actions, test.want)
		} else if len(actions) > 0 {
			s.LastFailure = &plan.Failure{Key: plan.KeyOf(actions[0]), Count: maxAttempts}
			if next := Plan(s).Actions; len(next) != 1 || s.LastFailure.Of(next[0]) {
				t.Errorf("%s: after failures the actions are %v, want only their record", name, next)
			}
		}
	}
}

func TestFailedInstallationStaysFailing(t *testing.T) {
	s := Snapshot{Now: time.Unix(1e9, 0), Machine: &clusterv1.Machine{}, Cluster: &clusterv1.Cluster{}, Agent: "new"}
	s.Machine.Status.NodeRef.Name, s.Machine.Status.Initialization.InfrastructureProvisioned = "a", new(true)
	s.Machine.Annotations = map[string]string{nodetasks.FailoverAnnotation: "old"}
	failure := &plan.Failure{Key: plan.KeyOf(decide(s).Actions[0]), Message: "no space left", Count: maxAttempts}
	record := func(decided plan.Decision) {
		s.Machine.Annotations, s.LastFailure = decided.Actions[len(decided.Actions)-1].(plan.Apply).Object.GetAnnotations(), nil
	}
	expect := func(reason string) plan.Decision {
		t.Helper()
		decided := decide(s)
		if failed := decided.Outcome.Failed; decided.Outcome.Reason != reason || !strings.HasSuffix(failed.Message, failure.Message) {
			t.Fatalf("the outcome is %s after the failure %v; want %s", decided.Outcome, failed, reason)
		}
		return decided
	}
	s.LastFailure = failure
	record(decide(s))
	s.Now = expect(notInstalledReason).Recheck
	expect("RunningTasks")
	s.LastFailure = failure
	record(expect("Marking"))
	s.Now = expect(notInstalledReason).Recheck
	record(expect("RunningTasks"))
	if outcome := decide(s).Outcome; outcome != plan.Converge("TasksDone").Outcome {
		t.Errorf("after a success the outcome is %+v", outcome)
	}
}
