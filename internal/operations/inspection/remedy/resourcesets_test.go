// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// No event is needed, because events expire.
func TestWorstSetIsTheCause(t *testing.T) {
	const cluster = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo, labels: {a: b}},
  status: {initialization: {controlPlaneInitialized: true}, conditions: [{type: Available, status: %q}]}}
---
{apiVersion: addons.cluster.x-k8s.io/v1beta2, kind: ClusterResourceSetBinding,
  metadata: {namespace: default, name: demo, annotations: {slipway.dev/not-applied: '{"z/ConfigMap/z": {%s}}'}},
  spec: {clusterName: demo, bindings: [{clusterResourceSetName: z, resources: [{kind: ConfigMap, name: z, applied: %t}]}]}}`
	const set = `
---
{apiVersion: addons.cluster.x-k8s.io/v1beta2, kind: ClusterResourceSet, metadata: {namespace: default, name: %[1]s},
  spec: {strategy: Reconcile, clusterSelector: {matchLabels: {a: b}}, resources: [{kind: ConfigMap, name: %[1]s}]},
  status: {conditions: [{type: ResourcesApplied, status: "False", reason: %[2]s, message: "ConfigMap default/%[1]s: the mistake"},
    {type: clusterresourceset.slipway.dev/Blocked.ConfigMap.%[1]s, status: "True", reason: NotApplied}]}}`
	for _, test := range []struct {
		reason, note string
		applied      bool
	}{{"InvalidManifest", "", false}, {"InvalidManifest", "", true}, {"NotApplied", `"cause": "the mistake", "needsAction": true`, false}} {
		for _, available := range []string{"True", "False"} {
			text := fmt.Sprintf(cluster, available, test.note, test.applied) + fmt.Sprintf(set, "a", "NotApplied") + fmt.Sprintf(set, "z", test.reason)
			content, err := manifest.Read([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			var objects []*unstructured.Unstructured
			for _, object := range content.Objects {
				objects = append(objects, object.Unstructured)
			}
			tree, err := clustertree.New(objects, "demo")
			if err != nil {
				t.Fatal(err)
			}
			e := Advisor{Tree: tree}.Explain(clustertree.OfCluster(tree.Cluster))
			if e.Child != nil {
				e = *e.Child
			}
			if !e.NeedsAction || !strings.Contains(e.RootCause, "the mistake") || !strings.Contains(fmt.Sprint(e.Next), "kubectl edit configmap z") {
				t.Errorf("%+v, Available %s: got %q, needs action: %t, next: %v", test, available, e.RootCause, e.NeedsAction, e.Next)
			}
		}
	}
}
