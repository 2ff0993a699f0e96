// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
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
	Optional = effective.AddonNames
	// All is in the order of installation.
	All = []string{Policies, Storage, LoadBalancer, Metrics}
)

// FeatureOf returns the feature of machines that some add-ons need.
func FeatureOf(names ...string) features.Feature {
	if len(names) == 1 && (names[0] == Policies || names[0] == Encryption) {
		return features.Network
	}
	return features.Addons
}

// Selection returns the add-ons that a Cluster asks for, in the order of All.
func Selection(cluster metav1.Object) (names []string) {
	settings := effective.Of(cluster)
	for _, name := range All {
		if selects(cluster, &settings, name) {
			names = append(names, name)
		}
	}
	return names
}

// Selected reports whether a Cluster asks for an add-on. While that setting is not understood, the last selection continues.
func Selected(cluster metav1.Object, name string) bool {
	settings := effective.Of(cluster)
	return selects(cluster, &settings, name)
}

// Mistake returns the mistake in the setting that selects an add-on.
func Mistake(cluster metav1.Object, name string) error {
	settings := effective.Of(cluster)
	_, err := wish(&settings, name)
	return err
}

func wish(settings *effective.Settings, name string) (bool, error) {
	if name == Policies {
		return settings.NetworkPolicies.Or(false), settings.NetworkPolicies.Err
	}
	if name == Encryption {
		return settings.Encrypt.Value, nil
	}
	return settings.Addons.Value.Has(name), settings.Addons.Err
}

func selects(cluster metav1.Object, settings *effective.Settings, name string) bool {
	wanted, err := wish(settings, name)
	if wanted || err == nil {
		return wanted
	}
	last, _, _ := strings.Cut(storedReport(cluster).Request, " ")
	return effective.Names(last).Has(name)
}
