// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"maps"
	"net/netip"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestAddressesAreProvidedOnce(t *testing.T) {
	cluster, balancer := &clusterv1.Cluster{}, netip.MustParseAddr("172.18.200.1")
	if needsAddresses(cluster, balancer) {
		t.Error("a Cluster without the add-on gets addresses")
	}
	cluster.Annotations = map[string]string{addons.SelectionAnnotation: addons.LoadBalancer, addons.ProvidedAddressesAnnotation: "172.18.200.20-172.18.200.51"}
	if !needsAddresses(cluster, balancer) {
		t.Error("a copy keeps the addresses of its original")
	}
	decided := provideAddresses(state{Snapshot: Snapshot{Cluster: cluster, ServiceAddresses: []netip.Addr{balancer.Next(), balancer.Next().Next()}}})
	maps.Copy(cluster.Annotations, decided.Actions[0].(plan.Apply).Object.GetAnnotations())
	if got := addons.Addresses(cluster); got != "172.18.200.2-172.18.200.3" || needsAddresses(cluster, balancer) {
		t.Errorf("the addresses are %s, or are provided again", got)
	}
}
