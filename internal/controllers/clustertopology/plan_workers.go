// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// groupOf returns the Group of existing workers, whose kind decides, whatever other labels they have.
func groupOf(workers Workers) topology.Group {
	if workers.Pool != nil {
		return topology.PoolGroup(workers.Pool.Labels[clusterv1.ClusterTopologyMachinePoolNameLabel])
	}
	return topology.DeploymentGroup(workers.Deployment.Labels[clusterv1.ClusterTopologyMachineDeploymentNameLabel])
}

func hasNameOf(wanted topology.Workers) func(Workers) bool {
	return func(other Workers) bool {
		return groupOf(other).Kind == wanted.Kind && other.Object().GetName() == wanted.Object.GetName()
	}
}

// takenName describes a group whose name belongs to workers that a user has created; empty if there is none.
func takenName(s Snapshot, wanted []topology.Workers) string {
	for _, workers := range wanted {
		index := slices.IndexFunc(s.OtherWorkers, hasNameOf(workers))
		if index >= 0 && groupOf(s.OtherWorkers[index]) != workers.Group { // otherwise it has only lost a label
			return fmt.Sprintf("%s %s exists and is not a part of the topology: delete it, or choose another name than %s", workers.Kind, workers.Object.GetName(), workers.Name)
		}
	}
	return ""
}

func (c *changes) applyWorkers(wanted topology.Workers) {
	existing, exists := c.groups[wanted.Group]
	if exists && !c.upgrade.Awaits(wanted.Group) {
		c.forgetStatedReplicas(existing.Object(), wanted.Object)
	}
	switch {
	case slices.Contains(c.upgrade.NotCreated, wanted.Group):
	case !exists && slices.ContainsFunc(c.Workers, hasNameOf(wanted)):
		c.waitsFor = wanted.Kind + " " + wanted.Object.GetName()
	case !exists && wanted.IsPool():
		c.apply(nil, wanted.Object) // the owner of the other objects
	case !exists:
		c.applyTemplate(nil, wanted.Bootstrap)
		c.applyTemplate(nil, wanted.Infrastructure)
		c.apply(nil, wanted.Object)
	case c.upgrade.Awaits(wanted.Group) && existing.Bootstrap != nil && existing.Infrastructure != nil:
		c.scaleWaiting(existing, wanted.Object)
	case wanted.IsPool():
		c.applyPool(existing, wanted)
	default:
		c.applyTemplate(existing.Bootstrap, wanted.Bootstrap)
		c.applyTemplate(existing.Infrastructure, wanted.Infrastructure)
		c.apply(existing.Object(), wanted.Object)
	}
}

// applyPool changes the MachinePool before its infrastructure: a provider then waits for new bootstrap data, and replaces each
// host once.
func (c *changes) applyPool(existing Workers, wanted topology.Workers) {
	if live := existing.Infrastructure; live != nil {
		changed := live.GetAnnotations()[changedAnnotation]
		domains, _, _ := unstructured.NestedStringSlice(wanted.Object.Object, "spec", "failureDomains")
		specChanges := topology.SpecHash(live.Unstructured) != topology.SpecHash(wanted.Infrastructure)
		domainsChange := len(domains) > 0 && !slices.Equal(domains, existing.Pool.Spec.FailureDomains)
		if specChanges || existing.MachineSpec().Bootstrap.ConfigRef.Name != wanted.Bootstrap.GetName() || domainsChange {
			changed = c.Now.UTC().Format(time.RFC3339)
		}
		if changed != "" {
			topology.Annotate(wanted.Infrastructure, changedAnnotation, changed)
		}
	}
	c.applyTemplate(existing.Bootstrap, wanted.Bootstrap)
	c.apply(existing.Pool, wanted.Object)
	c.apply(objectOf(existing.Infrastructure), wanted.Infrastructure)
}

// deleteWorkers deletes the groups that are no longer in the topology.
func (c *changes) deleteWorkers(wanted []topology.Workers) {
	for _, workers := range c.Workers {
		group := groupOf(workers)
		inTopology := slices.ContainsFunc(wanted, func(w topology.Workers) bool { return w.Group == group })
		if !inTopology && workers.Object().GetDeletionTimestamp() == nil && !c.upgrade.KeepsRemoved(workers) {
			c.actions = append(c.actions, plan.Delete{
				Ref: plan.RefTo(clusterv1.GroupVersion.WithKind(group.Kind), workers.Object()), Takes: plan.Elsewhere, Reason: "it is no longer in the topology",
			})
		}
	}
}

// deleteReplaced deletes earlier templates that no machine needs.
func (c *changes) deleteReplaced() {
	if len(c.actions) > 0 || c.ControlPlane == nil {
		return
	}
	for _, template := range c.Replaced {
		if template.GetDeletionTimestamp() == nil && !c.isNeeded(template) {
			c.actions = append(c.actions, plan.Delete{
				Ref: plan.RefTo(template.GroupVersionKind(), template), Takes: plan.Nothing, Reason: "no machine needs it any more",
			})
		}
	}
}

func (c *changes) isNeeded(template *contract.Object) bool {
	switch group := topology.GroupOf(template); {
	case slices.Contains(c.UsedTemplates, template.GetName()):
		return true
	case group.IsPool():
		workers, exists := c.groups[group]
		secret, _, _ := unstructured.NestedString(template.Object, "status", "dataSecretName")
		return exists && (!isComplete(workers) || secret == ptr.Deref(workers.MachineSpec().Bootstrap.DataSecretName, ""))
	case group == topology.Group{}:
		counts := c.ControlPlane.Replicas()
		return !isObserved(c.ControlPlane) || counts.Current == nil || !ptr.Equal(counts.Current, counts.UpToDate)
	default:
		return false
	}
}
