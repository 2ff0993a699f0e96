// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/plan"
)

type describedOperation string

func (o describedOperation) String() string { return string(o) }
func (describedOperation) Target() plan.Ref {
	return plan.Ref{GroupVersionKind: schema.GroupVersionKind{Kind: "HelmReleaseProxy"}}
}

func TestDescribeActions(t *testing.T) {
	ref := func(kind, namespace, name, cluster string) plan.Ref {
		return plan.Ref{GroupVersionKind: schema.GroupVersionKind{Kind: kind}, Namespace: namespace, Name: name, Cluster: types.NamespacedName{Name: cluster}}
	}
	object := func(kind, name string, spec map[string]any) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: map[string]any{"kind": kind, "metadata": map[string]any{"namespace": "default", "name": name}, "spec": spec}}
	}
	create := func(kind, name string) plan.Action {
		return plan.Create{Object: object(kind, name, nil), Reason: "there are too few"}
	}
	remove := func(name string) plan.Action {
		return plan.Delete{Ref: ref("Machine", "default", name, ""), Reason: "it is outdated"}
	}
	patch := func(target plan.Ref, path string, value any) plan.Action {
		return plan.Patch{Ref: target, Reason: "to test", Operations: []plan.PatchOperation{{Op: "test", Path: "/spec/old"}, {Op: "add", Path: path, Value: value}}}
	}
	operate := func(text string) plan.Action {
		return plan.Operate{System: "docker", Operation: describedOperation(text), Reason: "it is due"}
	}
	a, b, c, node := create("Machine", "a"), create("Machine", "b"), create("Machine", "c"), ref("Node", "", "a", "demo")
	for want, actions := range map[string][]plan.Action{
		"Created Machine a because there are too few":                                           {a},
		"Created Machines a, b and c because there are too few":                                 {a, b, c},
		"Created 4 Machines because there are too few":                                          {a, b, c, create("Machine", "d")},
		"Created Machine a and Role r because there are too few":                                {a, create("Role", "r")},
		"Created 4 objects because there are too few":                                           {a, b, c, create("Role", "r")},
		"Deleted Machines a, b, c and d, each because it is outdated":                           {remove("a"), remove("b"), remove("c"), remove("d")},
		"Created Machine a because there are too few; deleted Machine b because it is outdated": {a, remove("b")},

		"Cordoned Node a to test":   {patch(node, "/spec/unschedulable", true)},
		"Uncordoned Node a to test": {patch(node, "/spec/unschedulable", false)},
		"Changed spec.template of Deployment default/web in cluster demo to test": {
			patch(ref("Deployment", "default", "web", "demo"), "/spec/template/spec/image", "secret"),
		},
		"Set the replicas of MachineSet a to 3": {plan.Apply{Object: object("MachineSet", "a", map[string]any{"replicas": int64(3)})}},

		"Stopping machine a of cluster demo because it is due":         {operate("stop machine default/a of cluster default/demo")},
		"Installing or upgrading HelmReleaseProxy a because it is due": {operate("install or upgrade HelmReleaseProxy default/a")},
		"Loading images default/web because it is due":                 {operate("load images default/web")},
		"Beginning to polish Host a because it is due":                 {operate("polish Host a")},
	} {
		if got := describeActions("default", actions); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEventsLeaveAdviceToConditions(t *testing.T) {
	statusWith := func(message string) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: map[string]any{"status": map[string]any{"conditions": []any{map[string]any{"message": message}}}}}
	}
	// An empty result stands for the whole message.
	for message, want := range map[string]string{
		"Secret a does not exist; restore it":                         "Secret a does not exist",
		"volumes would be lost: shop/data; to keep the data, move it": "volumes would be lost: shop/data",
		"no CRD exists (it is old; correct the reference); create it": "no CRD exists (it is old; correct the reference)",
		"no CRD exists (it is old; correct the reference)":            "",
		"Machine a: create container: no space left":                  "",
	} {
		if got := withoutAdvice(message, statusWith(message)); got != cmp.Or(want, message) {
			t.Errorf("%q becomes %q", message, got)
		}
		if withoutAdvice(message, statusWith("another text")) != message || withoutAdvice(message, nil) != message {
			t.Errorf("%q loses advice that no condition has", message)
		}
	}
}
