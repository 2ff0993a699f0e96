// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/keys"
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

// AnnotationOf returns the setting that selects an add-on.
func AnnotationOf(name string) string {
	if name == Policies {
		return PoliciesAnnotation
	}
	return SelectionAnnotation
}

// Selected reports whether a Cluster asks for an add-on. While that setting is not understood, the last selection continues.
func Selected(cluster metav1.Object, name string) bool {
	value, _, err := keys.Read(cluster, AnnotationOf(name))
	if err != nil {
		if last, _, _ := strings.Cut(storedReport(cluster).Request, " "); lists(last, name) {
			return true
		}
	}
	if name == Policies {
		return keys.Switch(cluster, PoliciesAnnotation, false)
	}
	return lists(value, name)
}

func lists(text, name string) bool {
	for listed := range strings.SplitSeq(text, ",") {
		if strings.TrimSpace(listed) == name {
			return true
		}
	}
	return false
}
