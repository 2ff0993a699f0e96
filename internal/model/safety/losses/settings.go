// SPDX-License-Identifier: Apache-2.0

package losses

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// OfSettings returns the losses by new annotations of a Cluster. It calls services only if addresses may be lost.
func OfSettings(before, after metav1.Object, services func() ([]corev1.Service, error)) (list []plan.Loss) {
	for _, name := range addons.Requested(before) {
		if loss := OfAddon(after, name); !addons.Selected(after, name) && Allowed(loss) {
			list = append(list, loss)
		}
	}
	if addons.OnNodeAddresses(before) {
		return append(list, ofNodeAddresses(before, after, services)...)
	}
	had, _ := addons.ParseRanges(addons.Addresses(before))
	left, invalid := addons.ParseRanges(addons.Addresses(after))
	losesLoadBalancer := slices.ContainsFunc(list, func(loss plan.Loss) bool { return loss.Name == addons.LoadBalancer })
	if losesLoadBalancer || addons.Selected(before, addons.LoadBalancer) && addons.OnNodeAddresses(after) {
		left = nil
	} else if invalid != nil || !addons.Selected(before, addons.LoadBalancer) { // without valid addresses, the controller keeps the pool
		return list
	}
	if !slices.ContainsFunc(had, func(r addons.Range) bool { return !covers(left, r) }) {
		return list
	}
	add := func(name string) { list = append(list, plan.Loss{Kind: plan.LossOfAddress, Name: name, Object: after}) }
	all, err := services()
	if err != nil {
		add("addresses of " + addons.Addresses(before) + " that may be in use; its Services were not read")
	}
	for _, service := range all {
		for _, ingress := range service.Status.LoadBalancer.Ingress {
			if used, err := addons.ParseRanges(ingress.IP); err == nil && covers(had, used[0]) && !covers(left, used[0]) {
				add(fmt.Sprintf("the address %s of Service %s/%s", ingress.IP, service.Namespace, service.Name))
			}
		}
	}
	return list
}

// ofNodeAddresses returns one loss for each Service that has the addresses of the nodes, if these end.
func ofNodeAddresses(before, after metav1.Object, services func() ([]corev1.Service, error)) (list []plan.Loss) {
	if !addons.Selected(before, addons.LoadBalancer) || addons.Selected(after, addons.LoadBalancer) && addons.OnNodeAddresses(after) {
		return nil
	}
	add := func(name string) { list = append(list, plan.Loss{Kind: plan.LossOfAddress, Name: name, Object: after}) }
	all, err := services()
	if err != nil {
		add("the addresses of its nodes for Services, which may be in use; its Services were not read")
	}
	for _, service := range all {
		if len(service.Status.LoadBalancer.Ingress) > 0 && service.Spec.LoadBalancerClass == nil {
			add(fmt.Sprintf("the addresses of its nodes for Service %s/%s", service.Namespace, service.Name))
		}
	}
	return list
}

func covers(ranges []addons.Range, part addons.Range) bool {
	return slices.ContainsFunc(ranges, func(r addons.Range) bool { return !part.First.Less(r.First) && !r.Last.Less(part.Last) })
}

// Sentences describes the result of OfSettings.
func Sentences(list []plan.Loss) (texts []string) {
	for _, loss := range list {
		if loss.Kind == plan.LossOfAddon {
			loss.Name = "the add-on " + loss.Name
		}
		texts = append(texts, fmt.Sprintf("Cluster %s/%s loses %s.", loss.Object.GetNamespace(), loss.Object.GetName(), loss.Name))
	}
	return texts
}
