// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"fmt"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

// DropNulls removes null fields that the server drops when it creates the object by "kubectl apply" or "kubectl
// create". The dry run uses server-side apply, which keeps them.
func DropNulls(ctx context.Context, c client.Reader, object *unstructured.Unstructured, resource schema.GroupVersionResource) error {
	if !hasNull(object.Object) {
		return nil
	}
	found := &unstructured.Unstructured{}
	found.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinition"))
	name := resource.GroupResource().String()
	if err := c.Get(ctx, client.ObjectKey{Name: name}, found); err != nil {
		// Built-in kinds have no CRD.
		return client.IgnoreNotFound(err)
	}
	crd := &apiextensionsv1.CustomResourceDefinition{}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(found.Object, crd); err != nil {
		return fmt.Errorf("read CRD %s: %w", name, err)
	}
	return apistore.DropNulls(object, crd)
}

func hasNull(value any) bool {
	switch value := value.(type) {
	case nil:
		return true
	case map[string]any:
		for _, inner := range value {
			if hasNull(inner) {
				return true
			}
		}
	case []any:
		for _, inner := range value {
			if hasNull(inner) {
				return true
			}
		}
	}
	return false
}
