// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"net/netip"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// needsAddresses is also true for a Cluster whose manifest was copied from another one, with that one's addresses.
func needsAddresses(cluster *clusterv1.Cluster, balancer netip.Addr) bool {
	return cluster != nil && balancer.IsValid() && addons.Selected(cluster, addons.LoadBalancer) &&
		!strings.HasPrefix(cluster.Annotations[addons.ProvidedAddressesAnnotation], balancer.Next().String()+"-")
}

func provideAddresses(s state) plan.Decision {
	provided := addons.Range{First: s.ServiceAddresses[0], Last: s.ServiceAddresses[len(s.ServiceAddresses)-1]}
	intent := plan.IntentFor(clusterKind, s.Cluster)
	intent.SetAnnotations(map[string]string{addons.ProvidedAddressesAnnotation: provided.String()})
	return plan.Act("ProvidingAddresses", "", plan.Apply{Object: intent, Reason: "its Services of type LoadBalancer need addresses"})
}
