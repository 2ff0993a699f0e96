// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// ErrCreatedMeanwhile means that an object exists which was missing at the check.
var ErrCreatedMeanwhile = errors.New("another command has created it at the same time")

// Write writes the objects, and returns the written ones. The Cluster owns its unshared objects from
// the start: if the user deletes the Cluster before the controllers set their owner references, the garbage collector still
// deletes them. Other Clusters may use the ClusterResourceSet.
func Write(ctx context.Context, c client.Client, objects []*unstructured.Unstructured) ([]*unstructured.Unstructured, error) {
	var applied []*unstructured.Unstructured
	for _, object := range objects {
		written := object.DeepCopy()
		if kind := object.GroupVersionKind(); kind != clustertree.ClusterKind && kind != clustertree.ClusterResourceSetKind {
			written.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(clustertree.ClusterKind, applied[0], false)})
			if !strings.HasSuffix(kind.Kind, clusterv1.TemplateSuffix) {
				// The controllers would add the label with a write of their own.
				_ = unstructured.SetNestedField(written.Object, applied[0].GetName(), "metadata", "labels", clusterv1.ClusterNameLabel) // its parents are maps
			}
		}
		err := c.Apply(ctx, client.ApplyConfigurationFromUnstructured(written), operations.FieldOwner)
		if object.GetResourceVersion() == operations.OnlyIfNew && IsTaken(err) {
			err = ErrCreatedMeanwhile
		}
		if err != nil {
			return applied, fmt.Errorf("write %s %s: %w", object.GetKind(), object.GetName(), operations.WithoutSecrets(err, object))
		}
		written.SetManagedFields(nil)
		applied = append(applied, written)
	}
	return applied, nil
}

// IsTaken interprets the error of an apply with OnlyIfNew.
func IsTaken(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }

// CheckNamespace refuses a namespace in which no object can be created.
func CheckNamespace(ctx context.Context, c client.Client, name string) error {
	namespace := &corev1.Namespace{}
	err := c.Get(ctx, client.ObjectKey{Name: name}, namespace)
	switch {
	case apierrors.IsNotFound(err):
		return fmt.Errorf("namespace %s does not exist; create it with: kubectl create namespace %s", name, shell.Quote(name))
	case apierrors.IsForbidden(err): // rights in a namespace need not include the namespace itself
	case err != nil:
		return fmt.Errorf("read namespace %s: %w", name, err)
	case namespace.DeletionTimestamp != nil:
		return fmt.Errorf("namespace %s is being deleted; wait for its deletion, or use another one", name)
	}
	return nil
}
