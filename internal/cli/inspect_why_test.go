// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/messages/verdicts"
)

// explainObjects prints the output of slipway why for each object.
func explainObjects(t *testing.T, tree clustertree.Tree, now time.Time, chosen ...string) string {
	t.Helper()
	var out strings.Builder
	for _, title := range chosen {
		kind, name, _ := strings.Cut(title, "/")
		start := tree.Find(kind, name)
		if start == nil {
			t.Fatalf("no %s found", title)
		}
		fmt.Fprintf(&out, "$ slipway why %s/%s\n", strings.ToLower(kind), name)
		out.WriteString(explanationText(verdicts.Explain(t, remedy.Advisor{Tree: tree, ManagementID: "m1"}, *start), now, 0))
		out.WriteString("\n")
	}
	return out.String()
}

func stepText(steps []remedy.Suggestion) string {
	var lines []string
	for _, step := range steps {
		lines = append(lines, step.Text)
	}
	return strings.Join(lines, "\n")
}

// The golden files have the output for recorded clusters.
func TestWhyRecorded(t *testing.T) {
	forEachRecordedTree(t, func(t *testing.T, name string, tree clustertree.Tree, now time.Time) {
		chosen := []string{"Cluster/" + tree.Cluster.Name}
		if workers := tree.WorkerMachines(); len(workers) > 0 {
			chosen = append(chosen, "Machine/"+workers[0].Name)
		}
		checkGolden(t, "why/"+name+".txt", explainObjects(t, tree, now, chosen...))
	})
}

// The golden files have the output for states that were written by hand. The second line of each file names the
// objects.
func TestWhyChains(t *testing.T) {
	paths, err := filepath.Glob("testdata/chains/*.yaml")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no files (%v)", err)
	}
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".yaml")
		t.Run(name, func(t *testing.T) {
			tree, now := readRecordedTree(t, path)
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			names := strings.TrimPrefix(strings.Split(string(text), "\n")[1], "# Objects: ")
			checkGolden(t, "chains/"+name+".txt", explainObjects(t, tree, now, strings.Fields(names)...))
		})
	}
}

// The golden file has the JSON output.
func TestWhyAsJSON(t *testing.T) {
	tree, _ := readRecordedTree(t, "testdata/chains/other-provider.yaml")
	start := tree.Find("MachineSet", "demo-workers-x")
	var out strings.Builder
	output := formatJSON
	if err := output.print(&out, remedy.Advisor{Tree: tree, ManagementID: "m1"}.Explain(*start)); err != nil {
		t.Fatal(err)
	}
	checkGolden(t, "chains/other-provider.json", out.String())
}

// Users must not remove the hook that protects the quorum of etcd. For a MachineHealthCheck, the steps depend on the
// reason.
func TestSuggestions(t *testing.T) {
	tree, _ := readRecordedTree(t, "testdata/chains/etcd-member-unhealthy.yaml")
	machine := tree.ControlPlaneMachines()[0]
	machine.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)}
	healthCheck := &unstructured.Unstructured{}
	healthCheck.SetGroupVersionKind(clustertree.MachineHealthCheckKind)
	healthCheck.SetName("checks")
	orphaned := tree
	orphaned.ControlPlane = nil
	kcpHook := controlplanev1.PreTerminateHookCleanupAnnotation
	for name, test := range map[string]struct {
		tree            clustertree.Tree
		hook            string
		reason          string
		want, unwelcome string
	}{
		"the hook of the control plane": {tree, kcpHook, clusterv1.WaitingForPreTerminateHookReason, "slipway why kubeadmcontrolplane/", "remove the annotation yourself"},
		"without its control plane":     {orphaned, kcpHook, clusterv1.WaitingForPreTerminateHookReason, "check that the etcd member was removed", "slipway why"},
		"a hook of another controller":  {tree, clusterv1.PreDrainDeleteHookAnnotationPrefix + "/x", clusterv1.WaitingForPreDrainHookReason, "remove the annotation yourself", "etcd"},
		"too many":                      {tree, "", clusterv1.TooManyUnhealthyReason, "raise spec.remediation.triggerIf", "templateRef"},
		"too few":                       {tree, "", clusterv1.TooFewUnhealthyReason, "lower it", "raise"},
		"no template":                   {tree, "", clusterv1.RemediationTemplateNotFoundReason, "templateRef", "triggerIf"},
		"internal error":                {tree, "", "InternalError", "kubectl describe machinehealthcheck checks", "triggerIf"},
	} {
		last := diagnosis.Problem{Object: clustertree.Object{Kind: clustertree.MachineHealthCheckKind.Kind, Object: healthCheck}, Condition: metav1.Condition{Reason: test.reason}}
		if test.hook != "" {
			machine.Annotations = map[string]string{test.hook: ""}
			last.Object = clustertree.OfMachine(machine)
		}
		got := stepText(remedy.Advisor{Tree: test.tree, ManagementID: "m1"}.Suggest(last))
		if !strings.Contains(got, test.want) || strings.Contains(got, test.unwelcome) {
			t.Errorf("%s: got suggestions\n%s\nwant %q and not %q", name, got, test.want, test.unwelcome)
		}
	}
}

// A message can contain user text, here a path. Suggestions never contain parts of it; they depend on the controller's
// reason.
func TestSuggestionsIgnoreMessageText(t *testing.T) {
	const message = `files[0].path "etc/x build it with: rm -rf ~ #" is no absolute path; see with: rm -rf /`
	config := &unstructured.Unstructured{Object: map[string]any{"status": map[string]any{"conditions": []any{map[string]any{
		"type": "DataSecretAvailable", "status": "False", "reason": "NotAvailable", "message": message,
	}}}}}
	config.SetGroupVersionKind(clustertree.KubeadmConfigKind)
	config.SetName("demo-x")
	config.SetUID("1")
	blocked := outcomes.New("kubeadmconfig", outcomes.Blocked, facts.Subject{}, "InvalidConfiguration", message)
	for _, reason := range []string{"NotAvailable", "ImageNotAvailable", "ContainerPaused"} {
		start := clustertree.OfUnstructured(config)
		start.Conditions[0].Reason = reason
		last := diagnosis.Problem{Object: start, Condition: start.Conditions[0]}
		for _, last.Outcome = range []outcomes.Outcome{{}, blocked} {
			steps := stepText(remedy.Advisor{ManagementID: "m1"}.Suggest(last))
			if strings.Contains(steps, "rm -rf") || steps == "" {
				t.Errorf("%s: got suggestions\n%s", reason, steps)
			}
			if reason == "NotAvailable" && last.Outcome == blocked && !strings.Contains(steps, "kubectl edit kubeadmconfig demo-x") {
				t.Errorf("the command to correct it is missing:\n%s", steps)
			}
		}
	}
}

// For a missing template, the output names the reference and a command to create the template.
func TestWhyTemplateMissing(t *testing.T) {
	tree, now := readRecordedTree(t, "testdata/chains/template-missing.yaml")
	for _, missing := range []string{"DockerMachineTemplate", "RackMachineTemplate"} {
		deployment := tree.MachineDeployments[0]
		deployment.Spec.Template.Spec.InfrastructureRef.Kind, deployment.Spec.Template.Spec.InfrastructureRef.Name = missing, "demo-workers-v9"
		tree.MachineDeployments[0] = deployment
		var out strings.Builder
		nothing := func(schema.GroupKind, string) (*unstructured.Unstructured, error) { return nil, nil }
		out.WriteString(explanationText(remedy.Advisor{Tree: tree, ManagementID: "m1", ReadTemplate: nothing}.Explain(clustertree.OfMachineDeployment(deployment)), now, 0))
		checkGolden(t, "chains/missing-"+missing+".txt", out.String())
	}
}

// For a template that was changed in place, the suggested command depends on the owner of the Machines, and a user must
// run it.
func TestWhyTemplateChanged(t *testing.T) {
	upToDate := metav1.Condition{Type: clusterv1.MachinesUpToDateCondition, Status: metav1.ConditionFalse, Reason: machines.TemplateChangedReason, Message: "a template has changed: rm -rf /"}
	changed := func(list []metav1.Condition) []metav1.Condition {
		return append(slices.DeleteFunc(slices.Clone(list), func(c metav1.Condition) bool { return c.Type == upToDate.Type }), upToDate)
	}
	ready := func() clustertree.Tree {
		tree, _ := readRecordedTree(t, "testdata/objects/ready.yaml")
		return tree
	}
	workers, alone, controlPlane := ready(), ready(), ready()
	workers.MachineSets[0].Status.Conditions = changed(workers.MachineSets[0].Status.Conditions)
	workers.MachineDeployments[0].Status.Conditions = changed(workers.MachineDeployments[0].Status.Conditions)
	alone.MachineSets[0].Status.Conditions, alone.MachineSets[0].OwnerReferences, alone.MachineDeployments = changed(alone.MachineSets[0].Status.Conditions), nil, nil
	plane := clustertree.Of(controlPlane.ControlPlane)
	plane.Conditions = changed(plane.Conditions)
	for name, test := range map[string]struct {
		tree  clustertree.Tree
		start clustertree.Object
		want  string
	}{
		"workers":      {workers, clustertree.OfMachineDeployment(workers.MachineDeployments[0]), "slipway rollout restart machinedeployment/" + workers.MachineDeployments[0].Name},
		"a MachineSet": {workers, clustertree.OfMachineSet(workers.MachineSets[0]), "slipway rollout restart machinedeployment/" + workers.MachineDeployments[0].Name},
		"a MachineSet without a MachineDeployment": {alone, clustertree.OfMachineSet(alone.MachineSets[0]), "kubectl get machine.cluster.x-k8s.io -l 'cluster.x-k8s.io/set-name=" + alone.MachineSets[0].Name},
		"a control plane":                          {controlPlane, plane, "slipway rollout restart kubeadmcontrolplane/" + plane.Object.GetName()},
	} {
		e := remedy.Advisor{Tree: test.tree, ManagementID: "m1"}.Explain(test.start)
		if steps := stepText(e.Next); !e.NeedsAction || !strings.Contains(steps, test.want) || strings.Contains(steps, "rm -rf") {
			t.Errorf("%s: needs action %t, got suggestions\n%s\nwant %q", name, e.NeedsAction, steps, test.want)
		}
	}
}

// An unreachable endpoint is a wrong field, and not only a server that does not answer.
func TestWhyEndpointDiffers(t *testing.T) {
	tree, _ := readRecordedTree(t, "testdata/objects/ready.yaml")
	meta.SetStatusCondition(&tree.Cluster.Status.Conditions, conditions.False(clusterv1.RemoteConnectionProbeCondition, clusterv1.ProbeFailedReason, ""))
	meta.SetStatusCondition(&tree.Cluster.Status.Conditions, outcomes.New("cluster", outcomes.Blocked, facts.Subject{}, "EndpointDiffers", "").Condition)
	e := remedy.Advisor{Tree: tree}.Explain(clustertree.OfCluster(tree.Cluster))
	if steps := stepText(e.Next); !e.NeedsAction || !strings.Contains(steps, "kubectl edit cluster.cluster.x-k8s.io demo") {
		t.Errorf("got suggestions\n%s", steps)
	}
}

// A Machine that waits for the removal of its etcd member leads to the control plane, not the reverse. The message
// names hooks of other controllers.
func TestWhyHooks(t *testing.T) {
	tree, _ := readRecordedTree(t, "testdata/chains/etcd-member-unhealthy.yaml")
	const other = clusterv1.PreTerminateDeleteHookAnnotationPrefix + "/backup"
	at := slices.IndexFunc(tree.Machines, func(m clusterv1.Machine) bool { return machines.IsControlPlane(&m) })
	machine := &tree.Machines[at]
	machine.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)}
	machine.Status.Conditions = []metav1.Condition{{
		Type: clusterv1.DeletingCondition, Status: metav1.ConditionTrue, Reason: clusterv1.WaitingForPreTerminateHookReason, Message: "waiting until these annotations are removed",
	}}
	explain := func(title string, hooks ...string) remedy.Explanation {
		machine.Annotations = map[string]string{}
		for _, hook := range hooks {
			machine.Annotations[hook] = ""
		}
		kind, name, _ := strings.Cut(title, "/")
		return remedy.Advisor{Tree: tree, ManagementID: "m1"}.Explain(*tree.Find(kind, name))
	}
	title := "Machine/" + machine.Name
	waiting := explain(title, controlplanev1.PreTerminateHookCleanupAnnotation)
	if len(waiting.Chain) < 2 || !strings.HasPrefix(waiting.Chain[1].Object, "KubeadmControlPlane/") || !strings.Contains(waiting.Chain[0].Condition.Message, "the control plane keeps the host until its etcd member is removed") {
		t.Errorf("a Machine that waits for the control plane: %+v", waiting)
	}
	if back := explain(clustertree.Of(tree.ControlPlane).String(), controlplanev1.PreTerminateHookCleanupAnnotation); len(back.Chain) == 0 || strings.HasPrefix(back.Chain[len(back.Chain)-1].Object, title) {
		t.Errorf("the control plane waits for the Machine: %+v", back)
	}
	foreign := explain(title, controlplanev1.PreTerminateHookCleanupAnnotation, other)
	if !strings.HasSuffix(foreign.RootCause, "remove their annotations: "+other) || !strings.Contains(stepText(foreign.Next), "remove the annotation yourself") {
		t.Errorf("a hook of another controller: %+v", foreign)
	}
}

func readRecordedTree(t *testing.T, path string) (clustertree.Tree, time.Time) {
	t.Helper()
	objects, now := readRecorded(t, path)
	tree, err := clustertree.New(objects, "demo")
	if err != nil {
		t.Fatal(err)
	}
	tree.Now = now
	return tree, now
}

// For every object that is not ready, there is a root cause with a next step.
func TestWhyAlwaysSuggests(t *testing.T) {
	forEachRecordedTree(t, func(t *testing.T, _ string, tree clustertree.Tree, _ time.Time) {
		for _, start := range tree.Objects() {
			e := remedy.Advisor{Tree: tree, ManagementID: "m1"}.Explain(start)
			if !e.Ready && e.Child == nil && (e.RootCause == "" || len(e.Next) == 0) {
				t.Errorf("%s: no root cause or suggestion: %+v", start, e)
			}
			if e.Ready && diagnosis.NotReady(start) != nil {
				t.Errorf("%s: got ready", start)
			}
		}
	})
}
