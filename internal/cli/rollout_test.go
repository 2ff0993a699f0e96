// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestParseObjectArgument(t *testing.T) {
	tool, _, _ := newTool()
	command := tool.whyCommand()
	for line, want := range map[string]string{
		"machine/a": "machine a", "machine a": "machine a", "md.cluster.x-k8s.io/a": "md.cluster.x-k8s.io a",
		"": "needs an object", "machine": "is not an object", "/a": "is not an object", "a/b/c": "is not an object", "a/b c": "takes one object", "a b c": "takes one object",
	} {
		kind, name, err := parseObjectArgument(command, strings.Fields(line))
		got := kind + " " + name
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", line, got, want)
		}
	}
	for _, word := range []string{"machine", "cluster"} {
		if _, err := parseRolloutKind(word, "restart"); err == nil || !strings.Contains(err.Error(), "machinedeployment (md)") {
			t.Errorf("%s: %v", word, err)
		}
	}
	for word, want := range map[string]schema.GroupVersionKind{"MD": clustertree.MachineDeploymentKind, "kcp": clustertree.KubeadmControlPlaneKind, "machinedeployments": clustertree.MachineDeploymentKind} {
		if kind, err := parseRolloutKind(word, "restart"); kind != want || err != nil {
			t.Errorf("%s: %v %v", word, kind, err)
		}
	}
}

func TestMatchKind(t *testing.T) {
	served := []*metav1.APIResourceList{
		{GroupVersion: "v1", APIResources: []metav1.APIResource{{Name: "pods", SingularName: "pod", Kind: "Pod"}, {Name: "machines", Kind: "Machine"}}},
		{GroupVersion: "cluster.x-k8s.io/v1beta2", APIResources: []metav1.APIResource{
			{Name: "machines", SingularName: "machine", Kind: "Machine", ShortNames: []string{"ma"}}, {Name: "machines/status", Kind: "Machine"},
			{Name: "machinesets", SingularName: "machineset", Kind: "MachineSet", ShortNames: []string{"ms"}},
		}},
		{GroupVersion: "infrastructure.cluster.x-k8s.io/v1beta1", APIResources: []metav1.APIResource{{Name: "rackmachines", SingularName: "rackmachine", Kind: "RackMachine"}}},
	}
	for word, want := range map[string]string{
		"machine": "cluster.x-k8s.io/v1beta2, Kind=Machine", "MA": "cluster.x-k8s.io/v1beta2, Kind=Machine", "rackmachines.infrastructure.cluster.x-k8s.io": "infrastructure.cluster.x-k8s.io/v1beta1, Kind=RackMachine",
		"RackMachine": "infrastructure.cluster.x-k8s.io/v1beta1, Kind=RackMachine", "pod": "/v1, Kind=Pod",
	} {
		if kind, err := matchKind(served, word); err != nil || kind.String() != want {
			t.Errorf("%s: got %s %v, want %s", word, kind, err, want)
		}
	}
	for word, want := range map[string]string{"machin": "did you mean machine or machineset", "volcano": "only machine, machineset, rackmachine", "machine.example.com": "did you mean machine"} {
		if _, err := matchKind(served, word); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", word, err, want)
		}
	}
}

func TestObjectNotFoundListsSimilarNames(t *testing.T) {
	objects := func(names ...string) []unstructured.Unstructured {
		var list []unstructured.Unstructured
		for _, name := range names {
			namespace, name, _ := strings.Cut(name, "/")
			object := unstructured.Unstructured{Object: map[string]any{}}
			object.SetNamespace(namespace)
			object.SetName(name)
			list = append(list, object)
		}
		return list
	}
	for want, list := range map[string][]unstructured.Unstructured{
		"did you mean demo-workers-abc?":            objects("default/demo-workers-abc", "default/unlike"),
		"did you mean demo-workers or demo-worker?": objects("default/demo-worker", "default/demo-workers"),
		"namespace b has one with this name":        objects("b/demo-workerss"),
		"namespace default has: a, b":               objects("default/b", "default/a", "x/c"),
		"and namespace default has no others":       objects("x/c"),
		"a, b, c, d, e and 1 more":                  objects("default/a", "default/b", "default/c", "default/d", "default/e", "default/f"),
	} {
		name := "demo-workerss"
		if strings.Contains(want, "abc") {
			name = "demo-workers-abd"
		}
		if err := objectNotFound("MachineDeployment", client.ObjectKey{Namespace: "default", Name: name}, list); !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
