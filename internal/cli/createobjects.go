// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/creation"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// errCreatedMeanwhile means that an object exists which was missing at the check.
var errCreatedMeanwhile = errors.New("another command has created it at the same time")

// createObjects checks and writes the objects of a cluster. Of several commands that do so at the same time with different
// requests, one succeeds: all write in the same order, none overwrites, and a command that finds a name taken checks again.
func (m *managementCluster) createObjects(ctx context.Context, spec creation.Spec, flags createFlags, check func() ([]*unstructured.Unstructured, error)) (applied []*unstructured.Unstructured, created bool, err error) {
	contested := flags.isNew
	for attempt := 1; ; attempt++ {
		objects, err := check()
		if err == nil {
			err = cmp.Or(flags.registries.check(spec), flags.registries.PrepareCreation(ctx, m.client, objects[0]))
		}
		if err != nil {
			return nil, false, err
		}
		incomplete := objects[len(objects)-1].GetResourceVersion() == operations.OnlyIfNew
		if kept := keptReplicasNotes(spec, objects); len(kept) > 0 && (contested || incomplete && flags.replicasGiven) {
			return nil, false, fmt.Errorf("Cluster %s/%s already exists: another command has begun it with other numbers of machines; choose another name, or repeat the command with the same numbers (%s)",
				spec.Namespace, spec.Name, strings.Join(kept, "; "))
		}
		if applied, err = m.applyObjects(ctx, objects); err == nil {
			err = flags.registries.Store(ctx, m.client, applied[0])
		}
		if !errors.Is(err, errCreatedMeanwhile) || attempt > len(objects) {
			return applied, objects[0].GetResourceVersion() == operations.OnlyIfNew || contested && incomplete, err
		}
		contested = true
	}
}

// dryRunCreate validates all objects on the server before the first is written, and marks the missing ones with OnlyIfNew.
// Existing objects must match, because create never changes a cluster. Only the number of machines may differ: the user may
// have scaled the cluster, and objects get the present number.
func (m *managementCluster) dryRunCreate(ctx context.Context, spec creation.Spec, objects []*unstructured.Unstructured) error {
	if err := m.keepTemplateNames(ctx, objects); err != nil {
		return err
	}
	for _, object := range objects {
		live := &unstructured.Unstructured{}
		live.SetGroupVersionKind(object.GroupVersionKind())
		err := m.client.Get(ctx, client.ObjectKeyFromObject(object), live)
		exists := err == nil
		if err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("read %s %s: %w", object.GetKind(), object.GetName(), err)
		}
		if exists && live.GetDeletionTimestamp() != nil {
			return fmt.Errorf("%s %s/%s is being deleted; wait for that (slipway delete cluster %s%s --wait), or choose another name",
				object.GetKind(), object.GetNamespace(), object.GetName(), shell.Quote(spec.Name), operations.NamespaceFlag(spec.Namespace))
		}
		if exists {
			object.SetResourceVersion("")
			keepReplicas(object, live)
			creation.KeepDefaults(object, live)
			keepCertificateRenewal(object, live)
			creation.KeepPodMetadata(object, live)
		} else {
			object.SetResourceVersion(operations.OnlyIfNew)
		}
		changes, err := m.wouldChange(ctx, object, live)
		switch {
		case exists && changes:
			return fmt.Errorf("%s %s/%s already exists and differs%s; choose another name than %s/%s, or change the existing objects with kubectl",
				object.GetKind(), object.GetNamespace(), object.GetName(), m.specDifference(ctx, object, live), spec.Namespace, spec.Name)
		case err != nil:
			return fmt.Errorf("check %s %s: %w", object.GetKind(), object.GetName(), operations.WithoutSecrets(err, object))
		}
	}
	return nil
}

// wouldChange validates an apply, and reports whether it conflicts with the live object or changes its spec.
func (m *managementCluster) wouldChange(ctx context.Context, object, live *unstructured.Unstructured) (bool, error) {
	for attempt := 1; ; attempt++ {
		applied := object.DeepCopy()
		err := m.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(applied), operations.FieldOwner, client.DryRunAll)
		switch {
		case isTaken(err):
			return true, nil
		case err != nil:
			return false, err
		case live.GetUID() == "" || applied.GetResourceVersion() == live.GetResourceVersion() || attempt == operations.MaxWriteAttempts:
			return applied.GetGeneration() != live.GetGeneration(), nil
		}
		// The controllers complete the spec of a new object, which also raises its generation.
		if err := m.client.Get(ctx, client.ObjectKeyFromObject(object), live); err != nil {
			return false, err
		}
	}
}

// applyObjects writes the objects, and returns the written ones. The Cluster owns its unshared objects from
// the start: if the user deletes the Cluster before the controllers set their owner references, the garbage collector still
// deletes them. Other Clusters may use the ClusterResourceSet.
func (m *managementCluster) applyObjects(ctx context.Context, objects []*unstructured.Unstructured) ([]*unstructured.Unstructured, error) {
	var applied []*unstructured.Unstructured
	for _, object := range objects {
		written := object.DeepCopy()
		if kind := object.GroupVersionKind(); kind != clustertree.ClusterKind && kind != clustertree.ClusterResourceSetKind {
			written.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(clustertree.ClusterKind, applied[0], false)})
		}
		err := m.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(written), operations.FieldOwner)
		if object.GetResourceVersion() == operations.OnlyIfNew && isTaken(err) {
			err = errCreatedMeanwhile
		}
		if err != nil {
			return applied, fmt.Errorf("write %s %s: %w", object.GetKind(), object.GetName(), operations.WithoutSecrets(err, object))
		}
		written.SetManagedFields(nil)
		applied = append(applied, written)
	}
	return applied, nil
}

// isTaken interprets the error of an apply with OnlyIfNew.
func isTaken(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }
