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
)

// The add-ons that a Cluster can select.
const (
	Storage      = "storage"
	LoadBalancer = "load-balancer"
	Metrics      = "metrics"
)

// Selected reports whether a Cluster asks for an add-on.
func Selected(cluster metav1.Object, name string) bool {
	for selected := range strings.SplitSeq(cluster.GetAnnotations()[SelectionAnnotation], ",") {
		if strings.TrimSpace(selected) == name {
			return true
		}
	}
	return false
}
