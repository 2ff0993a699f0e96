// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// checkPolicy has a Pod of its own, so that the policy cannot disturb other checks. A denial counts only if the same connection has worked
// before, and another client gets through afterwards.
func (r *run) checkPolicy(ctx context.Context) Result {
	allowed, denied := r.pods[0], r.pods[1]
	server, err := r.runPod(ctx, r.newServer("guarded", r.pods[len(r.pods)-1].Spec.NodeName), corev1.PodRunning)
	if err != nil {
		return failed(r.withWarning(ctx, err, "Pod", server.Name), r.seeWhy())
	}
	from := func(pod *corev1.Pod) error { return r.connect(ctx, pod, server.Status.PodIP) }
	if err := retry(ctx, func() error { return cmp.Or(from(allowed), from(denied)) }); err != nil {
		return failed(fmt.Errorf("without a policy: %w", err), "See the check network.")
	}
	only := func(pod *corev1.Pod) *metav1.LabelSelector {
		return &metav1.LabelSelector{MatchLabels: map[string]string{"pod": pod.Labels["pod"]}}
	}
	err = create(ctx, r.api.NetworkingV1().NetworkPolicies(r.namespace).Create, &networkingv1.NetworkPolicy{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: networkingv1.NetworkPolicySpec{
			PodSelector: *only(server), Ingress: []networkingv1.NetworkPolicyIngressRule{{From: []networkingv1.NetworkPolicyPeer{{PodSelector: only(allowed)}}}},
		},
	})
	if err == nil {
		err = retry(ctx, func() error {
			if err := from(denied); !errors.Is(err, errUnreachable) {
				return cmp.Or(err, errors.New("a connection that a NetworkPolicy denies succeeds"))
			}
			if err := from(allowed); err != nil {
				return fmt.Errorf("a connection that a NetworkPolicy allows fails: %w", err)
			}
			return nil
		})
	}
	if err != nil {
		return failed(err, fmt.Sprintf("The Pod network does not enforce policies, or its agent on %s is not ready. %s", server.Spec.NodeName, r.seeWhy()))
	}
	return passed("a NetworkPolicy denies one Pod and allows another")
}
