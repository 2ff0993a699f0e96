// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/workerless"
)

// templateReader has an empty template of each name, and no ClusterResourceSets.
type templateReader struct{}

func (templateReader) Get(_ context.Context, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	object.SetName(key.Name)
	return unstructured.SetNestedMap(object.(*unstructured.Unstructured).Object, map[string]any{}, "spec", "template", "spec")
}

func (templateReader) List(context.Context, client.ObjectList, ...client.ListOption) error {
	return nil
}

func TestPodsOfAClass(t *testing.T) {
	for provider, network := range map[string]bool{
		"infrastructure.cluster.x-k8s.io/v1beta2, kind: Docker": true,
		"infrastructure.cluster.x-k8s.io/v1beta2, kind: Dev":    true,
		"infrastructure.slipway.dev/v1alpha1, kind: Host":       true,
		"infrastructure.cluster.x-k8s.io/v1beta2, kind: AWS":    false,
	} {
		class := &clusterv1.ClusterClass{}
		if err := yaml.UnmarshalStrict(fmt.Appendf(nil, `
metadata: {namespace: default, name: a}
spec:
  infrastructure: {templateRef: {apiVersion: %[1]sClusterTemplate, name: a}}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: a}
    machineInfrastructure: {templateRef: {apiVersion: %[1]sMachineTemplate, name: a}}`, provider), class); err != nil {
			t.Fatal(err)
		}
		spec := Spec{Namespace: "default", Name: "demo", Version: "v1.37.1", ControlPlanes: 1, PodCIDR: DefaultPodCIDR, ServiceCIDR: DefaultServiceCIDR}
		cluster, err := ClusterOfClass(&spec, class, ClassChoices{})
		if err == nil {
			_, err = CompleteFromClass(t.Context(), templateReader{}, &spec, class, cluster)
		}
		if err != nil {
			t.Fatal(err)
		}
		objects, err := ManifestsOfClass(t.Context(), templateReader{}, spec, cluster)
		notes := strings.Join(PodNotes(spec, cluster), " ")
		if err != nil || (len(objects) == 2) != network || (cluster.Labels[NetworkLabel] != "") != network || strings.Contains(notes, "install one") == network {
			t.Errorf("%s: %d objects, the labels %v and the notes %q (%v)", provider, len(objects), cluster.Labels, notes, err)
		}
		if cluster.Annotations[workerless.Annotation] != "true" {
			t.Errorf("%s: no Node would run Pods", provider)
		}
	}
}

func TestCreateAgainKeepsThePlaceOfPods(t *testing.T) {
	for _, pair := range [][2]Spec{{{}, {Workers: 1}}, {{Workers: 1}, {}}, {{}, {OtherProvider: true}}} {
		live, again := Manifests(pair[0])[0], Manifests(pair[1])[0]
		KeepPodMetadata(again, live)
		if got, want := fmt.Sprint(again.Object["metadata"]), fmt.Sprint(live.Object["metadata"]); got != want {
			t.Errorf("the metadata changes from %s to %s", want, got)
		}
	}
}
