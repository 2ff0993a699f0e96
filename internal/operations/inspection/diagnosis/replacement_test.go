// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// A failed Machine needs no action while a MachineHealthCheck has it replaced.
func TestReplacement(t *testing.T) {
	const failed, deleted, deletedNotReady = "DockerMachine/demo-workers-x-a", "DockerMachine/demo-workers-x-b", "DockerMachine/demo-workers-x-c"
	machine := func(tree clustertree.Tree) *clusterv1.Machine { return &tree.Machines[0] }
	answer := func(reason string) func(clustertree.Tree) {
		return func(tree clustertree.Tree) {
			machine(tree).Status.Conditions = append(machine(tree).Status.Conditions,
				metav1.Condition{Type: clusterv1.HealthCheckSucceededCondition, Status: metav1.ConditionFalse, Reason: clusterv1.NodeStartupTimeoutReason},
				metav1.Condition{Type: clusterv1.OwnerRemediatedCondition, Status: metav1.ConditionFalse, Reason: reason})
		}
	}
	set := func(value any, path ...string) func(clustertree.Tree) {
		return func(tree clustertree.Tree) {
			if err := unstructured.SetNestedField(tree.HealthChecks[0].Object, value, path...); err != nil {
				t.Fatal(err)
			}
		}
	}
	annotate := func(name string) func(clustertree.Tree) {
		return func(tree clustertree.Tree) { machine(tree).Annotations = map[string]string{name: ""} }
	}
	controlPlane := func(initialized bool) func(clustertree.Tree) {
		return func(tree clustertree.Tree) {
			machine(tree).Labels[clusterv1.MachineControlPlaneLabel] = ""
			machine(tree).Status.Initialization.BootstrapDataSecretCreated = new(true)
			machine(tree).Status.Conditions = append(machine(tree).Status.Conditions, metav1.Condition{Type: clusterv1.BootstrapConfigReadyCondition, Status: metav1.ConditionTrue})
			tree.Cluster.Status.Initialization.ControlPlaneInitialized = &initialized
		}
	}
	for name, test := range map[string]struct {
		object string
		change func(clustertree.Tree)
		want   string // empty if a user has to act
	}{
		"no Node":                {failed, nil, "MachineHealthCheck demo-workers replaces Machine demo-workers-x-a at 2026-11-26T12:02:00Z"},
		"container deleted":      {deleted, nil, "MachineHealthCheck demo-workers replaces Machine demo-workers-x-b as soon as its Node has been unhealthy for 1m0s"},
		"Node not ready":         {deletedNotReady, nil, "MachineHealthCheck demo-workers replaces Machine demo-workers-x-c at 2026-11-26T12:00:30Z"},
		"unhealthy":              {failed, answer(clusterv1.WaitingForRemediationReason), "Machine demo-workers-x-a failed MachineHealthCheck demo-workers, and its owner replaces it"},
		"being deleted":          {failed, func(tree clustertree.Tree) { machine(tree).DeletionTimestamp = new(metav1.Now()) }, "Machine demo-workers-x-a is being deleted, and its owner replaces it"},
		"first control plane":    {failed, controlPlane(false), "MachineHealthCheck demo-workers replaces Machine demo-workers-x-a at 2026-11-26T12:02:00Z"},
		"only control plane":     {failed, controlPlane(true), ""},
		"owner refuses":          {failed, answer(clusterv1.CannotBeRemediatedReason), ""},
		"no owner":               {failed, func(tree clustertree.Tree) { machine(tree).OwnerReferences = nil }, ""},
		"no timeout":             {failed, set(int64(0), "spec", "checks", "nodeStartupTimeoutSeconds"), ""},
		"other Machines":         {failed, set("other", "spec", "selector", "matchLabels", "pool"), ""},
		"another controller":     {failed, set("reboot", "spec", "remediation", "templateRef", "name"), ""},
		"too many unhealthy":     {failed, set([]any{map[string]any{"type": clusterv1.RemediationAllowedCondition, "status": "False"}}, "status", "conditions"), ""},
		"health check paused":    {failed, set([]any{map[string]any{"type": clusterv1.PausedCondition, "status": "True"}}, "status", "conditions"), ""},
		"Machine paused":         {failed, annotate(clusterv1.PausedAnnotation), ""},
		"remediation is skipped": {failed, annotate(clusterv1.MachineSkipRemediationAnnotation), ""},
	} {
		t.Run(name, func(t *testing.T) {
			tree := readTree(t, "chains/health-check-replaces.yaml", original)
			if test.change != nil {
				test.change(tree)
			}
			for _, problem := range problemsOf(tree, find(t, tree, test.object)) {
				if summaryConditions[problem.Condition.Type] {
					continue
				}
				got := ""
				if problem.Replacement != nil {
					got = problem.Replacement.String()
				}
				if got != test.want || problem.NeedsAction != (test.want == "") {
					t.Errorf("got %q, needs action: %t; want %q", got, problem.NeedsAction, test.want)
				}
				return
			}
			t.Fatal("no problem found")
		})
	}
}
