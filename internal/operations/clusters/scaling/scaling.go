// SPDX-License-Identifier: Apache-2.0

// Package scaling changes the numbers of machines of a cluster where they take effect: in the topology of a Cluster if that states
// them, and otherwise in the object of the group.
package scaling

import (
	"cmp"
	"fmt"
	"slices"

	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// Request has the new numbers; nil changes nothing.
type Request struct {
	ControlPlanes, Workers *int
	// Group selects the workers: by their name in the topology, by the name of their object, or as "Kind/name".
	Group string
	// Force accepts numbers outside the limits of an autoscaler, and machines that find no Host.
	Force bool
}

// Of returns the request for one group.
func Of(group rollout.Group, replicas int) Request {
	if group.ControlPlane {
		return Request{ControlPlanes: &replicas}
	}
	return Request{Workers: &replicas, Group: group.String()}
}

// Validate checks the limits that apply to all providers.
func (r Request) Validate() error {
	switch {
	case r.ControlPlanes == nil && r.Workers == nil:
		return operations.UsageErrorf("set the new number of machines with --workers or --control-planes")
	case r.Workers == nil && r.Group != "":
		return operations.UsageErrorf("--group requires --workers")
	case r.Workers != nil && (*r.Workers < 0 || *r.Workers > creation.MaxGroupMachines):
		return operations.UsageErrorf("a group of workers has from 0 to %d machines, not %d", creation.MaxGroupMachines, *r.Workers)
	case r.ControlPlanes != nil && (*r.ControlPlanes < 1 || *r.ControlPlanes > creation.MaxGroupMachines):
		return operations.UsageErrorf("a control plane cannot have %d machines; use 1, 3, 5 or 7", *r.ControlPlanes)
	}
	return nil
}

// Change is the new number of one group.
type Change struct {
	rollout.Group
	From, To int32
	// isNew is true for a group that the request adds to the topology. Its Group has only the kind and the name there.
	isNew bool
}

func (c Change) String() string {
	if c.isNew {
		return "A new " + c.Kind + " of class " + c.GetName()
	}
	return c.Group.String()
}

func (c Change) patch() changes.Write {
	return changes.Patch(c.Object, map[string]any{"replicas": int64(c.To)})
}

// Plan has the writes of a request.
type Plan struct {
	Changes  []Change
	Warnings []string
	writes   []changes.Write
}

// Status returns the rollout of the changed groups.
func (p Plan) Status() (status rollout.Status) {
	status.Scaling = true
	for _, change := range p.Changes {
		if change.isNew {
			return rollout.Status{Scaling: true}
		}
		status.Only = append(status.Only, change.String())
	}
	return status
}

// Plan decides the writes. The class is nil if the cluster has none, or if the user may not read it.
func (r Request) Plan(tree clustertree.Tree, class *clusterv1.ClusterClass) (p Plan, err error) {
	if err := r.Validate(); err != nil {
		return p, err
	}
	if tree.Cluster.DeletionTimestamp != nil {
		return p, fmt.Errorf("Cluster %s is being deleted", tree.Cluster.Name)
	}
	cluster := tree.Cluster.DeepCopy()
	added, err := r.addGroup(tree, class, &cluster.Spec.Topology.Workers)
	if err != nil {
		return p, err
	} else if added != nil {
		r.Workers = nil
	}
	if p.Changes, err = r.selectGroups(tree); err != nil {
		return p, err
	}
	for i := range p.Changes {
		change := &p.Changes[i]
		stated := numberInTopology(cluster, change.Group)
		change.From = ptr.Deref(cmp.Or(stated, change.Desired), 0)
		if stated != nil {
			*stated = change.To
		} else if change.Desired == nil || change.From != change.To {
			if err := p.checkAutoscaler(*change, r.Force); err != nil {
				return p, err
			}
			p.writes = append(p.writes, change.patch())
		}
		// The field spec.paused of a MachineDeployment stops only replacements.
		if cause, resume := operations.PausedBy(change.Unstructured(), cluster); cause != "" && cause != operations.PausedRollouts {
			p.Warnings = append(p.Warnings, fmt.Sprintf("%s is paused by %s, and scales after: %s", change, cause, resume))
		}
	}
	p.Changes = append(p.Changes, added...)
	if slices.ContainsFunc(cluster.Status.Conditions, diagnosis.TopologyFailed) {
		p.Warnings = append(p.Warnings, "the Cluster cannot follow its class, which can also stop this change; see: "+whyCommand(cluster))
	}
	var patch struct {
		Spec map[string]any `json:"spec"`
	}
	text, err := client.MergeFrom(tree.Cluster).Data(cluster)
	if err = cmp.Or(err, utiljson.Unmarshal(text, &patch)); err == nil && patch.Spec != nil {
		p.writes = append(p.writes, changes.Patch(clustertree.OfCluster(tree.Cluster), patch.Spec))
	}
	return p, err
}

// numberInTopology returns nil if the Cluster leaves the number to others.
func numberInTopology(cluster *clusterv1.Cluster, group rollout.Group) *int32 {
	described := cluster.Spec.Topology
	if group.ControlPlane {
		return described.ControlPlane.Replicas
	}
	if _, ofClass := group.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; !ofClass {
		return nil
	}
	for _, workers := range described.Workers.MachineDeployments {
		if topology.GroupOf(group) == topology.DeploymentGroup(workers.Name) {
			return workers.Replicas
		}
	}
	for _, workers := range described.Workers.MachinePools {
		if topology.GroupOf(group) == topology.PoolGroup(workers.Name) {
			return workers.Replicas
		}
	}
	return nil
}

func (p *Plan) checkAutoscaler(change Change, force bool) error {
	warnings, err := changes.CheckAutoscaler(change.Object, int(change.To))
	if err != nil && !force {
		return fmt.Errorf("%w, or add --force", err)
	}
	p.Warnings = append(p.Warnings, warnings...)
	return nil
}
