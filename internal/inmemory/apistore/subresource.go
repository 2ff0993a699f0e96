// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Status returns a writer for the status subresource.
func (s *Store) Status() client.SubResourceWriter { return s.SubResource(statusSubresource) }

// SubResource supports "status", and "eviction" for Pods.
func (s *Store) SubResource(name string) client.SubResourceClient {
	return subresourceClient{store: s, name: name}
}

type subresourceClient struct {
	store *Store
	name  string
}

func (r subresourceClient) Get(context.Context, client.Object, client.Object, ...client.SubResourceGetOption) error {
	return errNotSupported
}

func (r subresourceClient) Update(_ context.Context, obj client.Object, options ...client.SubResourceUpdateOption) error {
	opts := client.SubResourceUpdateOptions{}
	opts.ApplyOptions(options)
	if r.name != statusSubresource || opts.SubResourceBody != nil {
		return errNotSupported
	}
	return r.store.update(obj, managerOrDefault(opts.FieldManager), r.name)
}

func (r subresourceClient) Patch(_ context.Context, object client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
	opts := client.SubResourcePatchOptions{}
	opts.ApplyOptions(options)
	return r.store.patch(object, patch, managerOrDefault(opts.FieldManager), r.name)
}

func (r subresourceClient) Apply(_ context.Context, configuration runtime.ApplyConfiguration, options ...client.SubResourceApplyOption) error {
	opts := client.SubResourceApplyOptions{}
	opts.ApplyOpts(options)
	return r.store.apply(configuration, managerOrDefault(opts.FieldManager), opts.Force != nil && *opts.Force, r.name)
}

// Create evicts a Pod if the disruption budgets allow it.
func (r subresourceClient) Create(ctx context.Context, pod client.Object, obj client.Object, _ ...client.SubResourceCreateOption) error {
	eviction, ok := obj.(*policyv1.Eviction)
	if !ok || r.name != "eviction" {
		return errNotSupported
	}
	existing := r.store.Find(schema.GroupKind{Kind: "Pod"}, client.ObjectKeyFromObject(pod))
	if existing == nil {
		return apierrors.NewNotFound(corev1.Resource("pods"), pod.GetName())
	}
	if err := r.store.takeFromBudget(existing); err != nil {
		return err
	}
	options := []client.DeleteOption{}
	if eviction.DeleteOptions != nil && eviction.DeleteOptions.Preconditions != nil {
		options = append(options, client.Preconditions(*eviction.DeleteOptions.Preconditions))
	}
	return r.store.Delete(ctx, pod, options...)
}

// takeFromBudget deducts the eviction of a Pod from its disruption budget. It returns the API server's
// error if the budget refuses it.
func (s *Store) takeFromBudget(object *unstructured.Unstructured) error {
	pod := &corev1.Pod{}
	if err := copyInto(object, podKind, pod); err != nil {
		return err
	}
	var covering []*policyv1.PodDisruptionBudget
	for _, budget := range TypedObjects[policyv1.PodDisruptionBudget](s, budgetKind) {
		selector, err := metav1.LabelSelectorAsSelector(budget.Spec.Selector)
		if err == nil && budget.Namespace == pod.Namespace && selector.Matches(labels.Set(pod.Labels)) {
			covering = append(covering, budget)
		}
	}
	switch {
	case pod.Status.Phase == corev1.PodPending || len(covering) == 0:
		return nil
	case len(covering) > 1:
		return apierrors.NewInternalError(errors.New("this pod has more than one PodDisruptionBudget, which the eviction subresource does not support"))
	}
	budget := covering[0]
	always := budget.Spec.UnhealthyPodEvictionPolicy != nil && *budget.Spec.UnhealthyPodEvictionPolicy == policyv1.AlwaysAllow
	enough := budget.Status.DesiredHealthy > 0 && budget.Status.CurrentHealthy >= budget.Status.DesiredHealthy
	switch {
	case !isPodReady(pod) && (always || enough):
		return nil
	case budget.Status.DisruptionsAllowed <= 0:
		return apierrors.NewTooManyRequests(fmt.Sprintf("PodDisruptionBudget %s allows no disruption", budget.Name), 10)
	}
	existing := s.Find(budgetKind.GroupKind(), client.ObjectKeyFromObject(budget))
	_, err := s.Modify(existing, "eviction", statusSubresource, func(content map[string]any) {
		_ = unstructured.SetNestedField(content, int64(budget.Status.DisruptionsAllowed-1), "status", "disruptionsAllowed")
	})
	return err
}

func isPodReady(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
