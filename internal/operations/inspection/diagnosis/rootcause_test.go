// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/google/go-cmp/cmp"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// readTree reads the objects of a cluster from the test data of package cli. reword changes all messages.
func readTree(t *testing.T, path string, reword func(string) string) clustertree.Tree {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../../cli/testdata", path))
	if err != nil {
		t.Fatal(err)
	}
	content, err := manifest.Read(text)
	if err != nil {
		t.Fatal(err)
	}
	var objects []*unstructured.Unstructured
	for _, object := range content.Objects {
		if note, found := object.Object["note"].(string); found {
			object.Object["note"] = reword(note)
		}
		conditions, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
		for _, condition := range conditions {
			if fields := condition.(map[string]any); fields["message"] != nil {
				fields["message"] = reword(fields["message"].(string))
			}
		}
		if len(conditions) > 0 {
			_ = unstructured.SetNestedSlice(object.Object, conditions, "status", "conditions")
		}
		objects = append(objects, object.Unstructured)
	}
	name := "demo"
	if strings.Contains(path, "image-missing") {
		name = "bad"
	}
	tree, err := clustertree.New(objects, name)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

func original(text string) string { return text }

func find(t *testing.T, tree clustertree.Tree, name string) clustertree.Object {
	t.Helper()
	kind, name, _ := strings.Cut(name, "/")
	object := tree.Find(kind, name)
	if object == nil {
		t.Fatalf("no %s %s found", kind, name)
	}
	return *object
}

// describe returns the objects of a chain with the reasons of their conditions, and whether a user must act.
func describe(chain Chain) string {
	var parts []string
	for _, problem := range chain.Problems {
		parts = append(parts, problem.String()+" "+problem.Condition.Type+"="+problem.Condition.Reason)
	}
	text := strings.Join(parts, " <- ")
	if len(chain.Problems) > 0 && chain.Problems[len(chain.Problems)-1].NeedsAction {
		text += " (needs action)"
	}
	return text
}

func TestRootCause(t *testing.T) {
	for _, test := range []struct{ file, object, want string }{
		{"objects/ready.yaml", "Cluster/demo", ""},
		{"objects/creating-infrastructure.yaml", "Machine/demo-workers-nwmph-7456l",
			"Machine/demo-workers-nwmph-7456l Ready=NotReady <- KubeadmConfig/demo-workers-nwmph-7456l Ready=NotReady <- DockerCluster/demo Ready=NotReady"},
		{"chains/bootstrap-failed.yaml", "KubeadmConfig/demo-workers-x-a",
			"KubeadmConfig/demo-workers-x-a Ready=NotReady <- KubeadmControlPlane/demo-control-plane Available=NotAvailable <- " +
				"Machine/demo-control-plane-b Ready=NotReady <- DockerMachine/demo-control-plane-b BootstrapCompleted=Failed (needs action)"},
		{"chains/class-not-served.yaml", "Cluster/demo", "Cluster/demo TopologyReconciled=ReconcileFailed (needs action)"},
		{"chains/drain-blocked.yaml", "Machine/demo-workers-old-b",
			"Machine/demo-workers-old-b UpToDate=NotUpToDate <- MachineSet/demo-workers-old ScalingDown=ScalingDown <- Machine/demo-workers-old-a Deleting=DrainingNode"},
		{"chains/etcd-member-unhealthy.yaml", "KubeadmControlPlane/demo-control-plane",
			"KubeadmControlPlane/demo-control-plane Remediating=Remediating <- Machine/demo-control-plane-b HealthCheckSucceeded=UnhealthyNode"},
		{"chains/joining-one-by-one.yaml", "KubeadmConfig/demo-control-plane-b", "KubeadmConfig/demo-control-plane-b Ready=NotReady <- Machine/demo-control-plane-c Ready=NotReady"},
		{"chains/other-provider.yaml", "Machine/demo-workers-x-b", "Machine/demo-workers-x-b InfrastructureReady=ObjectDeleted (needs action)"},
		{"chains/other-provider.yaml", "Machine/demo-workers-x-c",
			"Machine/demo-workers-x-c Deleting=WaitingForInfrastructureDeletion <- RackMachine/demo-workers-x-c Deleting=Deleting"},
		{"chains/paused.yaml", "MachineDeployment/demo-workers", "MachineDeployment/demo-workers Paused=Paused (needs action)"},
		{"chains/scaled-just-now.yaml", "KubeadmControlPlane/demo-control-plane", "KubeadmControlPlane/demo-control-plane ChangeObserved=NotObserved"},
		{"chains/template-missing.yaml", "MachineDeployment/demo-workers",
			"MachineDeployment/demo-workers Available=NotAvailable <- MachineSet/demo-workers-x ScalingUp=ScalingUp (needs action)"},
		{"chains/unreachable.yaml", "KubeadmControlPlane/demo-control-plane",
			"KubeadmControlPlane/demo-control-plane Available=InspectionFailed <- Machine/demo-control-plane-a NodeHealthy=ConnectionDown"},
	} {
		t.Run(test.file+" "+test.object, func(t *testing.T) {
			tree := readTree(t, test.file, original)
			if diff := cmp.Diff(test.want, describe(RootCause(tree, find(t, tree, test.object)))); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func forEachFile(t *testing.T, test func(t *testing.T, path string)) {
	t.Helper()
	paths, err := filepath.Glob("../../../cli/testdata/*/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for _, path := range paths {
		folder, file := filepath.Base(filepath.Dir(path)), filepath.Base(path)
		if folder == "chains" || folder == "objects" {
			count++
			t.Run(file, func(t *testing.T) { test(t, filepath.Join(folder, file)) })
		}
	}
	if count == 0 {
		t.Fatal("no test data found")
	}
}

// A chain ends for every object, and contains no object twice.
func TestRootCauseTerminates(t *testing.T) {
	forEachFile(t, func(t *testing.T, path string) {
		tree := readTree(t, path, original)
		for _, start := range tree.Objects() {
			seen := map[string]bool{}
			chain := RootCause(tree, start)
			for _, problem := range chain.Problems {
				if seen[problem.String()] || problem.Condition.Type == "" || problem.Condition.Reason == "" {
					t.Errorf("%s: %s is repeated or has no condition", start, problem)
				}
				seen[problem.String()] = true
			}
			if NotReady(start) != nil && len(chain.Problems) == 0 {
				t.Errorf("%s: no root cause", start)
			}
		}
	})
}

// Other words in all messages lead to the same causes.
func TestMessagesDoNotDecide(t *testing.T) {
	other := func(text string) string {
		return strings.Map(func(r rune) rune {
			if unicode.IsLetter(r) {
				return r + 1
			}
			return r
		}, text)
	}
	forEachFile(t, func(t *testing.T, path string) {
		tree, reworded := readTree(t, path, original), readTree(t, path, other)
		for _, start := range tree.Objects() {
			if diff := cmp.Diff(describe(RootCause(tree, start)), describe(RootCause(reworded, find(t, reworded, start.String())))); diff != "" {
				t.Errorf("%s (-original +reworded):\n%s", start, diff)
			}
		}
	})
}

// A blocked object needs action while its condition has the message of the controller's event.
func TestBlockedEvent(t *testing.T) {
	const note = "DockerMachineTemplate default/x does not exist; create it"
	long := strings.Repeat("x", 2000)
	for name, test := range map[string]struct {
		uid, note, message string
		blocked            bool
	}{
		"blocked":          {"1", note, "Scaling up from 0 to 2 replicas is blocked: " + note, true},
		"truncated note":   {"1", long[:1000] + " ...", long, true},
		"outdated event":   {"1", note, "Scaling up from 1 to 2 replicas", false},
		"no event":         {"1", "", "Scaling up from 1 to 2 replicas", false},
		"no message":       {"1", note, "", false},
		"of other objects": {"2", note, note, false},
	} {
		set := clusterv1.MachineSet{ObjectMeta: metav1.ObjectMeta{Name: "demo-workers-abc", UID: "1"}}
		set.Status.Conditions = []metav1.Condition{{Type: clusterv1.ScalingUpCondition, Status: metav1.ConditionTrue, Reason: clusterv1.ScalingUpReason, Message: test.message}}
		event := eventsv1.Event{Note: test.note}
		event.Regarding.UID = "1"
		if test.uid != "1" {
			event.Regarding.UID = "2"
		}
		list := Problems(clustertree.Tree{MachineSets: []clusterv1.MachineSet{set}, BlockedEvents: []eventsv1.Event{event}})
		if test.blocked != (len(list) == 1 && list[0].NeedsAction) || len(list) > 1 {
			t.Errorf("%s: got problems %v, want blocked %t", name, list, test.blocked)
		}
	}
}

func TestNotReady(t *testing.T) {
	yes, deleted := true, metav1.NewTime(time.Unix(1, 0))
	condition := func(conditionType string, status metav1.ConditionStatus) metav1.Condition {
		return metav1.Condition{Type: conditionType, Status: status, Reason: "Test"}
	}
	available, rollingOut := condition(clusterv1.AvailableCondition, metav1.ConditionTrue), condition(clusterv1.RollingOutCondition, metav1.ConditionTrue)
	for name, test := range map[string]struct {
		change     func(*clusterv1.MachineDeployment)
		conditions []metav1.Condition
		want       string
	}{
		"ready":          {nil, []metav1.Condition{available}, ""},
		"rolling out":    {nil, []metav1.Condition{available, rollingOut}, "RollingOut"},
		"not available":  {nil, []metav1.Condition{condition(clusterv1.AvailableCondition, metav1.ConditionUnknown), rollingOut}, "Available"},
		"not reported":   {nil, nil, "Ready"},
		"paused":         {nil, []metav1.Condition{condition(clusterv1.PausedCondition, metav1.ConditionTrue), rollingOut}, "Paused"},
		"rollout paused": {func(d *clusterv1.MachineDeployment) { d.Spec.Paused = &yes }, []metav1.Condition{available, rollingOut}, "Paused"},
		"deleting":       {func(d *clusterv1.MachineDeployment) { d.DeletionTimestamp = &deleted }, []metav1.Condition{available}, "Deleting"},
		"not observed":   {func(d *clusterv1.MachineDeployment) { d.Generation, d.Status.ObservedGeneration = 2, 1 }, []metav1.Condition{available}, "ChangeObserved"},
	} {
		deployment := clusterv1.MachineDeployment{}
		if test.change != nil {
			test.change(&deployment)
		}
		deployment.Status.Conditions = test.conditions
		got := ""
		if found := NotReady(clustertree.OfMachineDeployment(deployment)); found != nil {
			got = found.Type
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestRolloutWaitsForTheNewMachineSet(t *testing.T) {
	deployment := clusterv1.MachineDeployment{ObjectMeta: metav1.ObjectMeta{Name: "workers", UID: "1"}}
	deployment.Status.Conditions = []metav1.Condition{{Type: clusterv1.RollingOutCondition, Status: metav1.ConditionTrue}}
	set := func(name, failed string) (s clusterv1.MachineSet) {
		s.Name, s.OwnerReferences = name, []metav1.OwnerReference{*metav1.NewControllerRef(&deployment, clustertree.MachineDeploymentKind)}
		s.Status.Conditions = []metav1.Condition{{Type: failed, Status: metav1.ConditionFalse}}
		return s
	}
	old, next := set("old", clusterv1.MachinesUpToDateCondition), set("new", clusterv1.MachinesReadyCondition)
	for _, sets := range [][]clusterv1.MachineSet{{old, next}, {next, old}} {
		tree := clustertree.Tree{MachineDeployments: []clusterv1.MachineDeployment{deployment}, MachineSets: sets}
		if got := describe(RootCause(tree, clustertree.OfMachineDeployment(deployment))); !strings.Contains(got, "MachineSet/new") {
			t.Errorf("with %s first: %s", sets[0].Name, got)
		}
	}
}
