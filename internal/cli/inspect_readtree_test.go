// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestTreeWithoutRightsForPools(t *testing.T) {
	known, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	mapper := meta.NewDefaultRESTMapper(known.PrioritizedVersionsAllGroups())
	for _, kind := range clustertree.Kinds() {
		mapper.Add(kind.WithVersion(clusterv1.GroupVersion.Version), meta.RESTScopeNamespace)
	}
	forbidPools := interceptor.Funcs{List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
		if kind, _ := c.GroupVersionKindFor(list); strings.Contains(kind.Kind, "Pool") || strings.HasPrefix(kind.Kind, "Helm") ||
			kind.Group == windows.PolicyKind.Group {
			return apierrors.NewForbidden(schema.GroupResource{Resource: kind.Kind}, "", errors.New("no role allows it"))
		}
		return c.List(ctx, list, options...)
	}}
	for _, pool := range []string{"", "spot"} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}
		machine := &clusterv1.Machine{ObjectMeta: cluster.ObjectMeta, Spec: clusterv1.MachineSpec{ClusterName: "demo"}}
		machine.Labels = map[string]string{clusterv1.ClusterNameLabel: "demo", clusterv1.MachinePoolNameLabel: pool}
		m := &managementCluster{client: fake.NewClientBuilder().WithScheme(known).WithRESTMapper(mapper).WithObjects(cluster, machine).WithInterceptorFuncs(forbidPools).Build()}
		tree, err := m.readClusterTree(t.Context(), cluster)
		if pool == "" && len(tree.Machines) != 1 || pool != "" && !apierrors.IsForbidden(err) {
			t.Errorf("pool %q: got %d Machines and error %v", pool, len(tree.Machines), err)
		}
	}
}
