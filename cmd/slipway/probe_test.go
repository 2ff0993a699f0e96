// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/operations/management/moveprobe"
)

// testMoveProbe asks the controllers about the cluster of examples/memory.yaml, and about one that they cannot reach.
func testMoveProbe(f *testManagement, namespace string) {
	f.Helper()
	memory := move.Destination{Cluster: &unstructured.Unstructured{}, Infrastructure: &unstructured.Unstructured{}}
	memory.Cluster.SetGroupVersionKind(clusterv1.GroupVersion.WithKind("Cluster"))
	memory.Infrastructure.SetGroupVersionKind(infrav1.GroupVersion.WithKind("DevCluster"))
	for _, object := range []client.Object{memory.Cluster, memory.Infrastructure} {
		if err := f.client.Get(f.Context(), client.ObjectKey{Namespace: namespace, Name: "memory"}, object); err != nil {
			f.Fatal(err)
		}
	}
	far := move.Destination{Cluster: memory.Cluster.DeepCopy()}
	far.Cluster.SetName("far")
	if err := unstructured.SetNestedField(far.Cluster.Object, int64(99999), "spec", "controlPlaneEndpoint", "port"); err != nil {
		f.Fatal(err)
	}
	f.waitUntil("the probe of a move is answered", func() string {
		problems, err := moveprobe.Check(f.Context(), f.client, []move.Destination{memory, far})
		if len(problems) != 1 || !strings.Contains(fmt.Sprint(problems[client.ObjectKeyFromObject(far.Cluster)]), "do not reach its endpoint") {
			return fmt.Sprintf("got %v and error %v", problems, err)
		}
		return ""
	})
}
