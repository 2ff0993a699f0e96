// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/addons/delivering"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Options are the circumstances of a creation that its objects do not show.
type Options struct {
	// IsNew is true if the Cluster was missing when the command began.
	IsNew bool
	// ReplicasGiven is true if the user passed a number of machines.
	ReplicasGiven bool
	// PodsGiven and ServicesGiven are true if the user passed these ranges.
	PodsGiven, ServicesGiven bool
	Registries               delivering.Registries
}

// CheckRegistries refuses registry settings for machines that cannot get them.
func CheckRegistries(spec creation.Spec, settings delivering.Registries) error {
	if settings != nil && (spec.InMemory || spec.OtherProvider) {
		return operations.UsageErrorf("--registries is for clusters of containers or hosts")
	}
	return nil
}

// CheckedManifests returns the objects of a cluster after the server has validated them.
func CheckedManifests(ctx context.Context, c client.Client, spec *creation.Spec) (objects []*unstructured.Unstructured, err error) {
	if spec.HasDefaultNetwork() {
		if spec.WithResourceSet, err = creation.NeedsResourceSet(ctx, c, *spec); err != nil {
			return nil, err
		}
	}
	if objects, err = withoutRemovedChecks(ctx, c, creation.Manifests(*spec)); err != nil {
		return nil, err
	}
	return objects, Check(ctx, c, *spec, objects)
}

// Create checks and writes the objects of a cluster. Of several commands that do so at the same time with different
// requests, one succeeds: all write in the same order, none overwrites, and a command that finds a name taken checks again.
func Create(ctx context.Context, c client.Client, spec creation.Spec, options Options, check func() ([]*unstructured.Unstructured, error),
) (applied []*unstructured.Unstructured, created bool, err error) {
	contested := options.IsNew
	for attempt := 1; ; attempt++ {
		objects, err := check()
		if err == nil {
			err = cmp.Or(CheckRegistries(spec, options.Registries), options.Registries.PrepareCreation(ctx, c, objects[0]))
		}
		if err != nil {
			return nil, false, err
		}
		incomplete := objects[len(objects)-1].GetResourceVersion() == operations.OnlyIfNew
		if kept := KeptReplicasNotes(spec, objects); len(kept) > 0 && (contested || incomplete && options.ReplicasGiven) {
			return nil, false, fmt.Errorf("Cluster %s/%s already exists: another command has begun it with other numbers of machines; "+
				"choose another name, or repeat the command with the same numbers (%s)",
				spec.Namespace, spec.Name, strings.Join(kept, "; "))
		}
		if applied, err = creation.Write(ctx, c, objects); err == nil {
			err = options.Registries.Store(ctx, c, applied[0])
		}
		if !errors.Is(err, creation.ErrCreatedMeanwhile) || attempt > len(objects) {
			return applied, objects[0].GetResourceVersion() == operations.OnlyIfNew || contested && incomplete, err
		}
		contested = true
	}
}

// Check validates all objects on the server before the first is written, and marks the missing ones with OnlyIfNew.
// Existing objects must match, because create never changes a cluster. Only the number of machines may differ: the user may
// have scaled the cluster, and objects get the present number.
func Check(ctx context.Context, c client.Client, spec creation.Spec, objects []*unstructured.Unstructured) error {
	if err := keepTemplateNames(ctx, c, objects); err != nil {
		return err
	}
	for _, object := range objects {
		live := &unstructured.Unstructured{}
		live.SetGroupVersionKind(object.GroupVersionKind())
		err := c.Get(ctx, client.ObjectKeyFromObject(object), live)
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
		} else if err := cmp.Or(checkEncryption(ctx, c, object), creation.LeaveToSettings(ctx, c, spec, object)); err != nil {
			return err
		} else {
			object.SetResourceVersion(operations.OnlyIfNew)
		}
		changes, err := wouldChange(ctx, c, object, live)
		switch {
		case exists && changes:
			return fmt.Errorf("%s %s/%s already exists and differs%s; choose another name than %s/%s, or change the cluster with slipway apply",
				object.GetKind(), object.GetNamespace(), object.GetName(), specDifference(ctx, c, object, live), spec.Namespace, spec.Name)
		case err != nil:
			return fmt.Errorf("check %s %s: %w", object.GetKind(), object.GetName(), operations.WithoutSecrets(err, object))
		}
	}
	return nil
}

// wouldChange validates an apply, and reports whether it conflicts with the live object or changes its spec.
func wouldChange(ctx context.Context, c client.Client, object, live *unstructured.Unstructured) (bool, error) {
	for attempt := 1; ; attempt++ {
		applied := object.DeepCopy()
		err := c.Apply(ctx, client.ApplyConfigurationFromUnstructured(applied), operations.FieldOwner, client.DryRunAll)
		switch {
		case creation.IsTaken(err):
			return true, nil
		case err != nil:
			return false, err
		case live.GetUID() == "" || applied.GetResourceVersion() == live.GetResourceVersion() || attempt == operations.MaxWriteAttempts:
			return applied.GetGeneration() != live.GetGeneration(), nil
		}
		// The controllers complete the spec of a new object, which also raises its generation.
		if err := c.Get(ctx, client.ObjectKeyFromObject(object), live); err != nil {
			return false, err
		}
	}
}
