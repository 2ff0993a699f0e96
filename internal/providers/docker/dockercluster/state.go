// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"net/netip"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
	"github.com/slipway-project/slipway/internal/providers/docker/origin"
)

// state is a Snapshot with the facts that several decisions use.
type state struct {
	Snapshot
	// kind is the kind of the reconciled object, and target refers to the object.
	kind   schema.GroupVersionKind
	target plan.Ref
	// id is the ManagementID for operations.
	id operations.ManagementID
	// clusterKey names the owner; empty if there is none.
	clusterKey types.NamespacedName
	// endpoint is the DockerCluster's endpoint if that is an IP address.
	endpoint netip.Addr
	// balancer is the load balancer; zero if unknown.
	balancer containers.LoadBalancer
	// ownsBalancer is false for a missing load balancer and for one of an earlier DockerCluster of the same name.
	ownsBalancer bool
}

func newState(s Snapshot) state {
	kind := s.Kinds.ClusterGVK()
	derived := state{Snapshot: s, kind: kind, target: plan.RefTo(kind, s.DockerCluster), balancer: s.LoadBalancer.Value}
	derived.id = operations.ManagementID(s.ManagementID)
	if s.Cluster != nil {
		derived.clusterKey = types.NamespacedName{Namespace: s.DockerCluster.Namespace, Name: s.Cluster.Name}
	}
	derived.endpoint = parseAddress(s.DockerCluster.Spec.ControlPlaneEndpoint.Host)
	// After a restore from a backup, the UIDs differ but the endpoint still matches.
	referenced := derived.endpoint.IsValid() && derived.endpoint == derived.balancer.Address
	lostEndpoint := s.DockerCluster.Spec.ControlPlaneEndpoint.Host == "" && (origin.IsProvisioned(s.Cluster) || mayAdopt(s))
	if lostEndpoint && derived.balancer.Address.IsValid() {
		// kubectl replace removes the endpoint together with the first UID of a moved object.
		referenced = parseAddress(s.Cluster.Spec.ControlPlaneEndpoint.Host) == derived.balancer.Address
	}
	derived.ownsBalancer = derived.balancer.Exists && derived.balancer.BelongsTo(string(lifecycle.FirstUID(s.DockerCluster)), referenced)
	return derived
}

// mayAdopt reports whether a new Cluster can take the load balancer that an earlier one of its name has left behind. That of another
// management cluster may still be in use.
func mayAdopt(s Snapshot) bool {
	return s.Cluster != nil && s.DockerCluster.DeletionTimestamp == nil && s.ManagementID == s.OwnID && s.Containers.OK() && !s.Custody.Elsewhere()
}

// parseAddress returns the zero value if the host is not an IP address.
func parseAddress(host string) netip.Addr {
	address, err := netip.ParseAddr(host)
	if err != nil {
		return netip.Addr{}
	}
	return address
}
