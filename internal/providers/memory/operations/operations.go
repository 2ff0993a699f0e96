// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
)

// System is the name of the operator in plans.
const System = "memory"

// OpenCluster starts to serve a cluster at its endpoint.
type OpenCluster struct {
	On      plan.Ref
	Cluster clusters.Cluster
	// Machines are the machines that ran in an earlier process.
	Machines []Machine
}

// Machine is a machine that ran in an earlier process.
type Machine struct {
	clusters.Machine
	// BootstrapSecret is the Secret with the bootstrap data, in the cluster's namespace.
	BootstrapSecret string
	// ReadySince holds the start times of its components.
	ReadySince map[clusters.Component]time.Time
	// InPool means that the Secret may be gone: hosts of a pool can outlive their bootstrap configuration.
	InPool bool `json:",omitempty"`
}

// CloseCluster closes a cluster and drops its state.
type CloseCluster struct {
	On      plan.Ref
	Cluster types.NamespacedName
	// UID is the first UID of the DevCluster. The cluster of another one stays open.
	UID types.UID
}

// StartComponents starts components of a machine.
type StartComponents struct {
	On         plan.Ref
	Cluster    types.NamespacedName
	Machine    clusters.Machine
	Components []clusters.Component
	// BootstrapSecret is the Secret with the bootstrap data, in the cluster's namespace.
	BootstrapSecret string
}

// StopMachine switches a machine off.
type StopMachine struct {
	On      plan.Ref
	Cluster types.NamespacedName
	Name    string
	// UID is the first UID of the DevMachine. The machine of another one keeps running.
	UID types.UID
}

// Subject returns the object of the operation.
func (o OpenCluster) Target() plan.Ref { return o.On }

// Subject returns the object of the operation.
func (o CloseCluster) Target() plan.Ref { return o.On }

// Subject returns the object of the operation.
func (o StartComponents) Target() plan.Ref { return o.On }

// Subject returns the object of the operation.
func (o StopMachine) Target() plan.Ref { return o.On }

func (o OpenCluster) String() string {
	text := fmt.Sprintf("serve cluster %s at %s port %d", o.Cluster.Key, o.Cluster.Address, o.Cluster.Port)
	if len(o.Machines) == 0 {
		return text
	}
	names := make([]string, len(o.Machines))
	for i, machine := range o.Machines {
		names[i] = machine.Name
	}
	return text + ", with its earlier machines " + strings.Join(names, ", ")
}

func (o CloseCluster) String() string { return fmt.Sprintf("close cluster %s", o.Cluster) }

func (o StartComponents) String() string {
	parts := make([]string, len(o.Components))
	for i, part := range o.Components {
		parts[i] = string(part)
	}
	return fmt.Sprintf("start %s of machine %s in cluster %s", strings.Join(parts, ", "), o.Machine.Name, o.Cluster)
}

func (o StopMachine) String() string {
	return fmt.Sprintf("stop machine %s of cluster %s", o.Name, o.Cluster)
}
