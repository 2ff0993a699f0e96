// SPDX-License-Identifier: Apache-2.0

package protector

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

func newIndexObject() *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: protection.IndexName}}
}

// writeIndex changes the entries of the Namespaces, and returns the whole index; nil if that is unknown.
func (p *Protector) writeIndex(ctx context.Context, fleet protection.Fleet) (protection.Index, error) {
	stored := newIndexObject()
	err := p.Client.Get(ctx, client.ObjectKeyFromObject(stored), stored)
	if apierrors.IsNotFound(err) {
		err = p.Client.Create(ctx, stored, fieldOwner)
	}
	if apierrors.IsAlreadyExists(err) {
		err = p.Client.Get(ctx, client.ObjectKeyFromObject(stored), stored)
	}
	if err != nil {
		return nil, fmt.Errorf("read ConfigMap %s: %w", protection.IndexName, err)
	}
	p.written = protection.NewIndex(fleet, stored.Data)
	whole := protection.Index{}
	maps.Copy(whole, stored.Data)
	// Each namespace has its own request, so that one with too many entries leaves the others protected.
	var failures []error
	for _, namespace := range sets.List(sets.KeySet(stored.Data).Union(sets.KeySet(p.written))) {
		text, isOwn := p.written[namespace], len(p.Namespaces) == 0 || slices.Contains(p.Namespaces, namespace)
		if !isOwn || text == whole[namespace] {
			continue
		}
		if err := p.writeEntries(ctx, namespace, text); err != nil {
			failures = append(failures, fmt.Errorf("write the entries of namespace %s to ConfigMap %s: %w", namespace, protection.IndexName, err))
		} else {
			whole[namespace] = text
		}
	}
	return whole, errors.Join(failures...)
}

func (p *Protector) writeEntries(ctx context.Context, namespace, text string) error {
	data := map[string]any{namespace: nil}
	if text != "" {
		data[namespace] = text
	}
	patch, err := json.Marshal(map[string]any{"data": data})
	if err != nil {
		return err
	}
	return p.Client.Patch(ctx, newIndexObject(), client.RawPatch(types.MergePatchType, patch), fieldOwner)
}

// keepPolicies adds or removes the finalizer of each policy and binding. Kubernetes admits every request for these kinds, but enforces them
// until they are gone. Controllers with rights in some namespaces only may not change policies, which apply to all.
func (p *Protector) keepPolicies(ctx context.Context, needed bool) error {
	// Only an administrator may write a binding whose policy is missing, so a policy is created before its bindings, and released after them.
	ordered := slices.Clone(p.Policies)
	if !needed {
		slices.Reverse(ordered)
	}
	var failures []error
	for _, policy := range ordered {
		err := p.keepPolicy(ctx, policy, needed)
		if apierrors.IsForbidden(err) && len(p.Namespaces) > 0 {
			return nil
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("keep %s %s: %w", policy.GetObjectKind().GroupVersionKind().Kind, policy.GetName(), err))
		}
		if err != nil && !needed {
			break
		}
	}
	return errors.Join(failures...)
}

func (p *Protector) keepPolicy(ctx context.Context, policy client.Object, needed bool) error {
	live := &metav1.PartialObjectMetadata{}
	live.SetGroupVersionKind(policy.GetObjectKind().GroupVersionKind())
	err := p.Client.Get(ctx, client.ObjectKeyFromObject(policy), live)
	if apierrors.IsNotFound(err) && needed {
		return p.createPolicy(ctx, policy)
	} else if err != nil {
		return client.IgnoreNotFound(err)
	}
	before := live.DeepCopy()
	if !needed {
		controllerutil.RemoveFinalizer(live, protection.Finalizer)
	} else if live.DeletionTimestamp == nil {
		controllerutil.AddFinalizer(live, protection.Finalizer)
	}
	if len(live.Finalizers) == len(before.Finalizers) {
		return nil
	}
	err = p.Client.Patch(ctx, live, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), fieldOwner)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) { // as a rule, another process was faster
		return p.keepPolicy(ctx, policy, needed)
	}
	return err
}

func (p *Protector) createPolicy(ctx context.Context, policy client.Object) error {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(policy)
	if err != nil {
		return err
	}
	delete(fields, "status")
	object := &unstructured.Unstructured{Object: fields}
	object.SetFinalizers([]string{protection.Finalizer})
	p.Log.Info("creating a missing admission policy, because a Cluster is protected from deletion", "kind", object.GetKind(), "name", object.GetName())
	return p.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), fieldOwner)
}
