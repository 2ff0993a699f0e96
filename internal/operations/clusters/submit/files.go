// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
)

// CheckFromFile completes an object, and validates it unless it exists. earlier are the objects before it in the files.
func CheckFromFile(ctx context.Context, c client.Client, object *unstructured.Unstructured, namespace string, earlier []changes.Write,
) (exists bool, err error) {
	kind := object.GroupVersionKind()
	mapping, err := c.RESTMapper().RESTMapping(kind.GroupKind(), kind.Version)
	if meta.IsNoMatchError(err) {
		return false, changes.NotServedError(c.RESTMapper(), kind)
	}
	if err != nil {
		return false, fmt.Errorf("look up kind %s: %w", kind.Kind, err)
	}
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace && object.GetNamespace() == "" {
		object.SetNamespace(namespace)
	}
	if err := c.Get(ctx, client.ObjectKeyFromObject(object), object.DeepCopy()); !apierrors.IsNotFound(err) {
		return true, err
	}
	if err := changes.DropNulls(ctx, c, object, mapping.Resource); err != nil {
		return false, err
	}
	err = applyAsKubectl(ctx, c, object.DeepCopy(), client.DryRunAll)
	// The server validates nothing in a namespace that does not exist yet.
	if apierrors.IsNotFound(err) && slices.ContainsFunc(earlier, func(other changes.Write) bool {
		return other.Object.GetKind() == "Namespace" && other.Object.GetName() == object.GetNamespace()
	}) {
		return false, nil
	}
	return false, err
}

// CreateFromFile writes an object that was missing at the check. It does not overwrite that of another command.
func CreateFromFile(ctx context.Context, c client.Client, object *unstructured.Unstructured) (created bool, err error) {
	live := object.DeepCopy()
	live.SetResourceVersion(operations.OnlyIfNew)
	if err := applyAsKubectl(ctx, c, live); !creation.IsTaken(err) {
		return true, err
	}
	if err := c.Get(ctx, client.ObjectKeyFromObject(object), live); err != nil {
		return false, err
	}
	// Controllers fill a new namespace, for example with the ServiceAccount default.
	if !slices.ContainsFunc(live.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool { return entry.Manager == kubectlManager }) {
		return true, applyAsKubectl(ctx, c, object.DeepCopy())
	}
	applied := object.DeepCopy()
	if err := applyAsKubectl(ctx, c, applied, client.DryRunAll); err != nil || len(forecast.Diff(live, applied).Fields) > 0 {
		return false, fmt.Errorf("%s %s: %w, with other values", object.GetKind(), object.GetName(), creation.ErrCreatedMeanwhile)
	}
	return false, nil
}

// kubectlManager owns the fields of files, so that a later kubectl apply --server-side of them has no conflicts.
const kubectlManager = "kubectl"

func applyAsKubectl(ctx context.Context, c client.Client, object *unstructured.Unstructured, options ...client.ApplyOption) error {
	return c.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), append(options, client.FieldOwner(kubectlManager))...)
}
