// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// In these operations, Ref is the DockerCluster.

// CreateLoadBalancer creates and starts a cluster's load balancer.
type CreateLoadBalancer struct {
	ManagementID
	Ref      plan.Ref
	Spec     containers.LoadBalancerSpec
	Backends []string // descriptions of the machines in the configuration
}

func (o CreateLoadBalancer) Target() plan.Ref { return o.Ref }

func (o CreateLoadBalancer) String() string {
	text := fmt.Sprintf("create the load balancer of cluster %s for %s", o.Spec.Cluster, describeBackends(o.Backends))
	if o.Spec.Image != "" {
		text += " from image " + o.Spec.Image
	}
	if o.Spec.Address.IsValid() {
		text += ", at its endpoint " + o.Spec.Address.String()
	}
	if o.Spec.ReserveOnly {
		text += ", without starting it"
	}
	return text
}

// UpdateLoadBalancer loads a configuration into the load balancer.
type UpdateLoadBalancer struct {
	ManagementID
	Ref      plan.Ref
	Cluster  types.NamespacedName
	Config   string
	Backends []string
}

func (o UpdateLoadBalancer) Target() plan.Ref { return o.Ref }

func (o UpdateLoadBalancer) String() string {
	return fmt.Sprintf("point the load balancer of cluster %s to %s", o.Cluster, describeBackends(o.Backends))
}

// StartLoadBalancer starts a stopped load balancer.
type StartLoadBalancer struct {
	ManagementID
	Ref     plan.Ref
	Cluster types.NamespacedName
}

func (o StartLoadBalancer) Target() plan.Ref { return o.Ref }

func (o StartLoadBalancer) String() string {
	return fmt.Sprintf("start the load balancer of cluster %s", o.Cluster)
}

// DeleteLoadBalancer deletes a load balancer.
type DeleteLoadBalancer struct {
	ManagementID
	Ref     plan.Ref
	Cluster types.NamespacedName
	// OwnerUID is the UID in the load balancer's label. A load balancer with another UID is newer than the plan and
	// stays.
	OwnerUID string
}

func (o DeleteLoadBalancer) Target() plan.Ref { return o.Ref }

func (o DeleteLoadBalancer) String() string {
	return fmt.Sprintf("delete the load balancer of cluster %s", o.Cluster) + describeOwnerUID(o.OwnerUID, o.Ref)
}

// DeleteUnusedNetwork deletes the management cluster's network and leftovers of its creation unless a container uses
// the network.
type DeleteUnusedNetwork struct {
	ManagementID
	Ref plan.Ref
}

func (o DeleteUnusedNetwork) Target() plan.Ref { return o.Ref }

func (o DeleteUnusedNetwork) String() string {
	return "delete the network if it is unused"
}

func describeBackends(machines []string) string {
	if len(machines) == 0 {
		return "no machines yet"
	}
	return strings.Join(machines, ", ")
}
