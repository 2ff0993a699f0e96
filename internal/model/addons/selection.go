// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// SelectionAnnotation on a Cluster lists the add-ons that Slipway installs, separated by commas: storage, load-balancer and metrics.
	SelectionAnnotation = "slipway.dev/addons"
	// AddressesAnnotation on a Cluster has the addresses for Services of type LoadBalancer.
	AddressesAnnotation = "slipway.dev/load-balancer-addresses"
	// PoliciesAnnotation on a Cluster, with the value "true", makes Slipway's Pod network enforce NetworkPolicies.
	PoliciesAnnotation = "slipway.dev/network-policies"
	// OwnNetworkAnnotation on a Cluster, with the value "true", says that its user installs a Pod network. Its creation waits for no Ready Node.
	OwnNetworkAnnotation = "slipway.dev/own-network"
)

// The add-ons that a Cluster can select.
const (
	Storage      = "storage"
	LoadBalancer = "load-balancer"
	Metrics      = "metrics"
	// Policies is a mode of the Pod network, and has an annotation of its own.
	Policies = "network-policies"
)

var (
	// Optional are the values of SelectionAnnotation.
	Optional = []string{Storage, LoadBalancer, Metrics}
	// All is in the order of installation.
	All = []string{Policies, Storage, LoadBalancer, Metrics}
)

// Selection returns the add-ons that a Cluster asks for, in the order of All.
func Selection(cluster metav1.Object) (names []string) {
	for _, name := range All {
		if Selected(cluster, name) {
			names = append(names, name)
		}
	}
	return names
}

// Selected reports whether a Cluster asks for an add-on.
func Selected(cluster metav1.Object, name string) bool {
	if name == Policies {
		return cluster.GetAnnotations()[PoliciesAnnotation] == "true"
	}
	for selected := range strings.SplitSeq(cluster.GetAnnotations()[SelectionAnnotation], ",") {
		if strings.TrimSpace(selected) == name {
			return true
		}
	}
	return false
}
