// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"net/netip"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// reachableAt reports whether the workload cluster answers at the endpoint in its Cluster's spec. It
// answers where the infrastructure provides the endpoint, and where it answered at the start. Host
// names are assumed to resolve to it.
func (s *Simulator) reachableAt(c *workloadCluster, cluster *clusterv1.Cluster) bool {
	given := fixed.Endpoint(cluster)
	address, err := netip.ParseAddr(given.Host)
	if err != nil || given == c.endpoint || !cluster.Spec.InfrastructureRef.IsDefined() {
		return true
	}
	infrastructure := s.providerObject(cluster.Spec.InfrastructureRef, cluster.Namespace)
	if infrastructure == nil {
		return true
	}
	host, port := infrastructure.Endpoint()
	existing, err := netip.ParseAddr(host)
	return err != nil || address == existing && given.Port == port
}

// endpointMoved reports whether the Cluster's endpoint has changed to one at which the workload
// cluster does not answer.
func (s *Simulator) endpointMoved(c *workloadCluster) bool {
	existing := s.Store.Find(clusterv1.GroupVersion.WithKind("Cluster").GroupKind(), c.key)
	if existing == nil || !c.endpoint.IsValid() {
		return false
	}
	host, _, _ := unstructured.NestedString(existing.Object, "spec", "controlPlaneEndpoint", "host")
	port, _, _ := unstructured.NestedInt64(existing.Object, "spec", "controlPlaneEndpoint", "port")
	if host == c.endpoint.Host && port == int64(c.endpoint.Port) {
		return false
	}
	cluster := s.findCluster(c.key)
	return cluster != nil && cluster.Spec.ControlPlaneEndpoint.IsValid() && !s.reachableAt(c, cluster)
}
