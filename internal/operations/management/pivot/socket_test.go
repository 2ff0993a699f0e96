// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestRolloutMustBePossible(t *testing.T) {
	kind := clustertree.DockerMachineTemplateKind
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{kind.GroupVersion()})
	mapper.Add(kind, meta.RESTScopeNamespace)
	parse := func(format string, values ...any) *unstructured.Unstructured {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal(fmt.Appendf(nil, format, values...), object); err != nil {
			t.Fatal(err)
		}
		return object
	}
	for _, test := range []struct{ annotation, class, want string }{
		{"slipway.dev/update-strategy: InPlaceIfPossible", "", "<nil>"},
		{"slipway.dev/update-strategy: InPlaceOnly", "",
			"kubectl annotate kubeadmcontrolplane home --overwrite 'slipway.dev/update-strategy=InPlaceIfPossible'"},
		{"slipway.dev/update-strategy: inplace", "", "set it to Replace"},
		{"cluster.x-k8s.io/paused: ''", "", "slipway rollout resume"},
		{"", "mine", "to extraMounts of their template in ClusterClass mine"},
		{"", builtin.Containers, `of Cluster home, add {name: engineSocket, value: "/run/test.sock"} to spec.topology.variables`},
		{"", builtin.ContainersV1, "change its class to slipway-containers-v2, add {name: engineSocket"},
		{`slipway.dev/applied-settings: "updateStrategy=InPlaceOnly ClusterSettings/all\n"`, builtin.Containers,
			"allow that with updateStrategy: InPlaceIfPossible in ClusterSettings/all (if other clusters share it"},
	} {
		w := newWorld(t)
		w.cluster.Spec.Topology.ClassRef.Name = test.class
		template := parse("{apiVersion: %s, kind: %s, metadata: {namespace: default, name: t}, spec: {template: {spec: {}}}}", kind.GroupVersion(), kind.Kind)
		w.DryRun, w.Source = true, fake.NewClientBuilder().WithScheme(runtime.NewScheme()).WithRESTMapper(mapper).WithObjects(template).Build()
		controlPlane := parse(`{kind: KubeadmControlPlane, metadata: {name: home, annotations: {%s}},
  spec: {machineTemplate: {spec: {infrastructureRef: {apiGroup: %s, kind: %s, name: t}}}}}`, test.annotation, kind.Group, kind.Kind)
		d := &docker{anyProvider: anyProvider{Options: w.Options}, socket: "/run/test.sock"}
		_, err := d.provideSocket(t.Context(), clustertree.Tree{Cluster: w.cluster, ControlPlane: &contract.Object{Unstructured: controlPlane}})
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}
