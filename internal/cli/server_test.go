// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/test/servers"
)

// sharedServer is a management cluster without controllers.
var sharedServer = servers.Shared[standalone.ManagementCluster]{Start: func(t testing.TB) *standalone.ManagementCluster {
	return servers.StartManagement(t, servers.CRDs(t)...)
}}

// useManagementCluster returns the shared management cluster, and empties it after the test. A namespace for each test would not do:
// commands treat the namespace default specially, look into all namespaces, and read the environment. So these tests are not parallel.
func useManagementCluster(t *testing.T) (*standalone.ManagementCluster, *managementCluster) {
	t.Helper()
	running := sharedServer.Get(t)
	m := connectAsAdmin(t, running)
	t.Cleanup(func() {
		kinds := []schema.GroupVersionKind{{Version: "v1", Kind: "Secret"}, {Version: "v1", Kind: "ConfigMap"}}
		for _, object := range servers.CRDs(t) {
			crd := object.(*apiextensionsv1.CustomResourceDefinition).Spec
			kinds = append(kinds, schema.GroupVersionKind{Group: crd.Group, Version: crd.Versions[0].Name, Kind: crd.Names.Kind})
		}
		for _, kind := range kinds {
			if err := removeAll(context.Background(), m.client, kind); err != nil {
				t.Errorf("remove the objects of kind %s: %v", kind.Kind, err)
			}
		}
	})
	return running, m
}

func connectAsAdmin(t *testing.T, running *standalone.ManagementCluster) *managementCluster {
	t.Helper()
	m, err := connectTo(t.Context(), running.AdminConfig(), originUp)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// removeAll ignores finalizers, and keeps the objects of the API server itself.
func removeAll(ctx context.Context, c client.Client, kind schema.GroupVersionKind) error {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(kind)
	if err := c.List(ctx, list); err != nil {
		return err
	}
	for _, object := range list.Items {
		if object.GetNamespace() == metav1.NamespaceSystem {
			continue
		}
		err := c.Delete(ctx, &object)
		if err == nil && len(object.GetFinalizers()) > 0 {
			err = c.Patch(ctx, &object, client.RawPatch(types.MergePatchType, []byte(`{"metadata": {"finalizers": null}}`)))
		}
		if client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}
