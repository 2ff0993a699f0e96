// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var update = flag.Bool("update", false, "write the generated text to the golden files")

func testDeclaration() Declaration {
	nobody := func(context.Context, Reader, client.Object) []Key { return nil }
	return Declaration{
		Name: "example", Kind: machineKind,
		Inputs: []Input{
			For(&clusterv1.Machine{}), Watches(&clusterv1.Cluster{}, nobody), ReadsUncached(&corev1.Secret{}),
			WatchesContract("InfraMachine", nobody),
			WatchesWorkloadNodes(func(context.Context, Reader, WorkloadEvent) []Key { return nil }),
			WatchesSystem("docker", func(context.Context, Reader, func(Key)) error { return nil }),
		},
		Outputs: []Output{
			Writes(machineKind, "patch", "patch status"), Writes(corev1.SchemeGroupVersion.WithKind("Secret"), "create"),
			WritesContract("InfraMachine", "delete"),
			WritesWorkload(corev1.SchemeGroupVersion.WithKind("Node"), "patch"), WritesWorkloadAny("create", "patch"), Operates("docker"),
		},
	}
}

func TestPolicyRules(t *testing.T) {
	rules, err := PolicyRules(testScheme(), testDeclaration())
	if err != nil {
		t.Fatal(err)
	}
	text, err := yaml.Marshal(rules)
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "rules.yaml", string(text))
}

func TestDependencyGraph(t *testing.T) {
	golden(t, "graph.mmd", DependencyGraph(testScheme(), testDeclaration()))
}

func TestPolicyRulesOfUnknownKind(t *testing.T) {
	_, err := PolicyRules(runtime.NewScheme(), Declaration{Name: "example", Inputs: []Input{For(&clusterv1.Machine{})}})
	if err == nil {
		t.Error("an unknown kind must return an error")
	}
}

func golden(t *testing.T, file, got string) {
	t.Helper()
	path := filepath.Join("testdata", file)
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("the text differs from %s (-recorded +current; run with -update if the new text is correct):\n%s", path, diff)
	}
}

func TestDeclaresOutput(t *testing.T) {
	outputs := testDeclaration().Outputs
	provider := schema.GroupVersionKind{Group: "infrastructure.cluster.x-k8s.io", Version: "v1", Kind: "MemoryMachine"}
	other := schema.GroupVersionKind{Group: "infrastructure.cluster.x-k8s.io", Version: "v1", Kind: "MemoryCluster"}
	workload := types.NamespacedName{Namespace: "default", Name: "demo"}
	on := func(kind schema.GroupVersionKind) plan.Ref {
		return plan.Ref{GroupVersionKind: kind, Name: "x", UID: "u"}
	}
	in := func(ref plan.Ref) plan.Ref { ref.Cluster = workload; return ref }
	object := func(kind schema.GroupVersionKind) *unstructured.Unstructured {
		object := &unstructured.Unstructured{}
		object.SetGroupVersionKind(kind)
		object.SetName("x")
		return object
	}
	node, secret := corev1.SchemeGroupVersion.WithKind("Node"), corev1.SchemeGroupVersion.WithKind("Secret")
	otherVersion := machineKind
	otherVersion.Version = "v1beta1"
	for _, test := range []struct {
		name   string
		action plan.Action
		want   bool
	}{
		{"declared patch", plan.Patch{Ref: on(machineKind)}, true},
		{"other version of the kind", plan.Patch{Ref: on(otherVersion)}, true},
		{"apply is a patch", plan.Apply{Object: object(machineKind)}, true},
		{"apply to the status", plan.Apply{Object: object(machineKind), Subresource: "status"}, true},
		{"apply to another subresource", plan.Apply{Object: object(machineKind), Subresource: "scale"}, false},
		{"undeclared verb", plan.Delete{Ref: on(machineKind)}, false},
		{"undeclared kind", plan.Delete{Ref: on(configMapKind)}, false},
		{"declared create", plan.Create{Object: object(secret)}, true},
		{"apply where only create is declared", plan.Apply{Object: object(secret), MayCreate: true}, false},
		{"provider kind", plan.Delete{Ref: on(provider)}, true},
		{"provider kind, undeclared verb", plan.Create{Object: object(provider)}, false},
		{"provider kind with another role", plan.Delete{Ref: on(other)}, false},
		{"management kind in a workload cluster", plan.Delete{Ref: in(on(machineKind))}, false},
		{"any kind in a workload cluster", plan.Create{Object: object(secret), Cluster: workload}, true},
		{"workload kind in the management cluster", plan.Patch{Ref: on(node)}, false},
		{"declared system", plan.Operate{System: "docker", Operation: operation{}}, true},
		{"other system", plan.Operate{System: "cloud", Operation: operation{}}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			plays := func(role string, kind schema.GroupKind) bool {
				return (role == "InfraMachine" && kind == provider.GroupKind()) || (role == "InfraCluster" && kind == other.GroupKind())
			}
			if got := declaresOutput(outputs, test.action, plays); got != test.want {
				t.Errorf("allowed: %t, want %t", got, test.want)
			}
		})
	}
}
