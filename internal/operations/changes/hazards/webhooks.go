// SPDX-License-Identifier: Apache-2.0

package hazards

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// webhook has the fields that both kinds share.
type webhook struct {
	configuration, name string
	policy              *admissionv1.FailurePolicyType
	rules               []admissionv1.RuleWithOperations
	namespaces, objects *metav1.LabelSelector
	conditions          []admissionv1.MatchCondition
}

// webhooks finds the possible deadlock of a webhook that is drained, and then blocks the network Pod that its next node needs.
func webhooks(ctx context.Context, reader client.Reader) (found []string, _ error) {
	all, err := listWebhooks(ctx, reader)
	all = slices.DeleteFunc(all, func(w webhook) bool {
		return ptr.Deref(w.policy, admissionv1.Fail) != admissionv1.Fail || !slices.ContainsFunc(w.rules, coversNewPods)
	})
	if err != nil || len(all) == 0 {
		return nil, err
	}
	namespace, pods := &corev1.Namespace{}, &metav1.PartialObjectMetadataList{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "PodList"}}
	err = cmp.Or(reader.Get(ctx, client.ObjectKey{Name: metav1.NamespaceSystem}, namespace), reader.List(ctx, pods, client.InNamespace(metav1.NamespaceSystem)))
	if err != nil {
		return nil, err
	}
	for _, w := range all {
		selected := func(pod metav1.PartialObjectMetadata) bool { return selects(w.objects, pod.Labels) }
		selectsPods := slices.ContainsFunc(pods.Items, selected) || len(pods.Items) == 0 && selects(w.objects, nil)
		if !selects(w.namespaces, namespace.Labels) || !selectsPods {
			continue
		}
		unless := ""
		if len(w.conditions) > 0 {
			unless = ", unless its matchConditions exclude them"
		}
		found = append(found, fmt.Sprintf("webhook %s of %s blocks new Pods in kube-system whenever it does not answer%s. "+
			"Exclude kube-system in its namespaceSelector, or set its failurePolicy to Ignore.", w.name, w.configuration, unless))
	}
	return found, nil
}

func listWebhooks(ctx context.Context, reader client.Reader) (all []webhook, _ error) {
	mutating, validating := &admissionv1.MutatingWebhookConfigurationList{}, &admissionv1.ValidatingWebhookConfigurationList{}
	err := cmp.Or(reader.List(ctx, mutating), reader.List(ctx, validating))
	for _, c := range mutating.Items {
		for _, w := range c.Webhooks {
			all = append(all, webhook{"MutatingWebhookConfiguration " + c.Name, w.Name,
				w.FailurePolicy, w.Rules, w.NamespaceSelector, w.ObjectSelector, w.MatchConditions})
		}
	}
	for _, c := range validating.Items {
		for _, w := range c.Webhooks {
			all = append(all, webhook{"ValidatingWebhookConfiguration " + c.Name, w.Name,
				w.FailurePolicy, w.Rules, w.NamespaceSelector, w.ObjectSelector, w.MatchConditions})
		}
	}
	return all, err
}

func coversNewPods(rule admissionv1.RuleWithOperations) bool {
	return covers(rule.Operations, admissionv1.Create) && covers(rule.APIGroups, "") && covers(rule.APIVersions, "v1") &&
		covers(rule.Resources, "pods", "pods/*", "pods/binding", "*/binding", "*/*") && ptr.Deref(rule.Scope, "") != admissionv1.ClusterScope
}

func covers[T ~string](list []T, wanted ...T) bool {
	return slices.ContainsFunc(list, func(item T) bool { return item == "*" || slices.Contains(wanted, item) })
}

// selects is true for an invalid selector, which makes each request fail.
func selects(selector *metav1.LabelSelector, set labels.Set) bool {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	return selector == nil || err != nil || parsed.Matches(set)
}
