// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// Group identifies a MachineDeployment or a MachinePool in a topology.
type Group struct{ Kind, Name string }

// DeploymentGroup returns the Group of a MachineDeployment by its name in the topology.
func DeploymentGroup(name string) Group { return Group{clusterv1.MachineDeploymentKind, name} }

// PoolGroup returns the Group of a MachinePool by its name in the topology.
func PoolGroup(name string) Group { return Group{poolKind.Kind, name} }

// GroupOf returns the Group in the labels of an object; zero if they name none.
func GroupOf(object metav1.Object) Group {
	labels := object.GetLabels()
	if name, exists := labels[clusterv1.ClusterTopologyMachineDeploymentNameLabel]; exists {
		return DeploymentGroup(name)
	}
	if name, exists := labels[clusterv1.ClusterTopologyMachinePoolNameLabel]; exists {
		return PoolGroup(name)
	}
	return Group{}
}

func (g Group) String() string { return g.Kind + " " + g.Name }

// IsPool reports whether the group is a MachinePool.
func (g Group) IsPool() bool { return g.Kind == poolKind.Kind }

// Labels returns the labels that name the group.
func (g Group) Labels() map[string]string {
	switch {
	case g.IsPool():
		return map[string]string{clusterv1.ClusterTopologyMachinePoolNameLabel: g.Name}
	case g.Kind != "":
		return map[string]string{clusterv1.ClusterTopologyMachineDeploymentNameLabel: g.Name}
	default:
		return nil
	}
}

// GroupsText formats groups for a message, such as "MachineDeployments a, b and MachinePools c".
func GroupsText(groups []Group) string {
	var text strings.Builder
	for i, group := range groups {
		switch {
		case i == 0:
			text.WriteString(group.Kind + "s ")
		case group.Kind != groups[i-1].Kind:
			text.WriteString(" and " + group.Kind + "s ")
		default:
			text.WriteString(", ")
		}
		text.WriteString(group.Name)
	}
	return text.String()
}

// ExistingWorkers are a MachineDeployment with its templates, or a MachinePool with its bootstrap configuration and
// infrastructure pool. Bootstrap and Infrastructure are nil if they do not exist.
type ExistingWorkers struct {
	Deployment                *clusterv1.MachineDeployment
	Pool                      *clusterv1.MachinePool
	Bootstrap, Infrastructure *contract.Object
}

// Object returns the MachineDeployment or the MachinePool.
func (w ExistingWorkers) Object() plan.Object {
	if w.Pool != nil {
		return w.Pool
	}
	return w.Deployment
}

// MachineSpec returns the spec of new machines.
func (w ExistingWorkers) MachineSpec() *clusterv1.MachineSpec {
	if w.Pool != nil {
		return &w.Pool.Spec.Template.Spec
	}
	return &w.Deployment.Spec.Template.Spec
}

// IsUpgrading reports whether some machines have another version than new ones get.
func (w ExistingWorkers) IsUpgrading() bool {
	differs := func(running clusterv1.StatusVersion) bool { return running.Version != w.MachineSpec().Version }
	if w.Pool == nil {
		return slices.ContainsFunc(w.Deployment.Status.Versions, differs)
	}
	// These versions can be the kubelets', for which clouds choose the patch version and a suffix.
	return slices.ContainsFunc(w.Pool.Status.Versions, func(running clusterv1.StatusVersion) bool {
		return versions.IsOlder(running.Version, w.MachineSpec().Version)
	})
}

// IsComplete reports whether the group has only available machines of its current specification.
func (w ExistingWorkers) IsComplete() bool {
	if pool := w.Pool; pool != nil {
		status, desired := pool.Status, ptr.Deref(pool.Spec.Replicas, 1)
		// Hosts become outdated only when their new bootstrap data exists.
		if meta.IsStatusConditionFalse(status.Conditions, clusterv1.BootstrapConfigReadyCondition) {
			return false
		}
		// Without Machines, the number of up-to-date hosts can be unknown.
		return status.ObservedGeneration >= pool.Generation && ptr.Deref(status.Replicas, 0) == desired &&
			ptr.Deref(status.UpToDateReplicas, desired) == desired && ptr.Deref(status.AvailableReplicas, 0) == desired && !w.IsUpgrading()
	}
	status, desired := w.Deployment.Status, ptr.Deref(w.Deployment.Spec.Replicas, 1)
	// In a rollout in place, the MachineSet has the new template before its Machines report that they differ.
	if meta.IsStatusConditionTrue(status.Conditions, clusterv1.RollingOutCondition) {
		return false
	}
	return status.ObservedGeneration >= w.Deployment.Generation && ptr.Deref(status.Replicas, 0) == desired &&
		ptr.Deref(status.UpToDateReplicas, 0) == desired && ptr.Deref(status.AvailableReplicas, 0) == desired
}

// WorkerClasses returns the names of the classes of MachineDeployments and of MachinePools.
func WorkerClasses(class *clusterv1.ClusterClass) (deployments, pools []string) {
	for i := range class.Spec.Workers.MachineDeployments {
		deployments = append(deployments, class.Spec.Workers.MachineDeployments[i].Class)
	}
	for i := range class.Spec.Workers.MachinePools {
		pools = append(pools, class.Spec.Workers.MachinePools[i].Class)
	}
	return deployments, pools
}

// ClassOfGroup returns the class of workers that a Cluster states for a group; empty if it has no such group.
func ClassOfGroup(cluster *clusterv1.Cluster, group Group) string {
	workers := &cluster.Spec.Topology.Workers
	for i := range workers.MachineDeployments {
		if DeploymentGroup(workers.MachineDeployments[i].Name) == group {
			return workers.MachineDeployments[i].Class
		}
	}
	for i := range workers.MachinePools {
		if PoolGroup(workers.MachinePools[i].Name) == group {
			return workers.MachinePools[i].Class
		}
	}
	return ""
}

// classIndex returns the position of the class of a group in the ClusterClass.
func (b *builder) classIndex(group Group, name string) (int, error) {
	defined, pools := WorkerClasses(b.Class)
	if group.IsPool() {
		defined = pools
	}
	if index := slices.Index(defined, name); index >= 0 {
		return index, nil
	}
	if len(defined) == 0 {
		return 0, fmt.Errorf("ClusterClass %s defines no classes of %ss", b.Class.Name, group.Kind)
	}
	return 0, fmt.Errorf("ClusterClass %s has no class %q of %ss; it defines %s", b.Class.Name, name, group.Kind, strings.Join(defined, ", "))
}

// workersMetadata leaves out the annotations that control upgrades: each change of them would cause a write to all Machines.
func workersMetadata(class, cluster clusterv1.ObjectMeta) clusterv1.ObjectMeta {
	metadata := mergeMetadata(class, cluster)
	delete(metadata.Annotations, DeferUpgradeAnnotation)
	delete(metadata.Annotations, HoldUpgradeSequenceAnnotation)
	return metadata
}

func (b *builder) checkAutoscaler(group Group, replicas *int32, metadata clusterv1.ObjectMeta) {
	if replicas != nil && metadata.Annotations[clusterv1.AutoscalerMinSizeAnnotation]+metadata.Annotations[clusterv1.AutoscalerMaxSizeAnnotation] != "" {
		b.warn("%s has annotations for the autoscaler, whose changes the topology reverts: remove its replicas", group)
	}
}

func (b *builder) workersVersion(group Group) string {
	if version := b.Versions.Workers[group]; version != "" {
		return version
	}
	return cmp.Or(machines.PinnedVersion(b.Cluster, group.Labels()), versions.Full(b.Cluster.Spec.Topology.Version))
}

func (b *builder) workersBuiltins(group Group, class, name string, replicas *int32, metadata clusterv1.ObjectMeta) map[string]any {
	if !b.earlierRules {
		metadata = mergeMetadata(metadata, clusterv1.ObjectMeta{Labels: b.labels(group.Labels())})
	}
	values := map[string]any{
		"version": b.workersVersion(group), "class": class, "name": name, "topologyName": group.Name, "metadata": metadataBuiltins(metadata),
	}
	if replicas != nil {
		values["replicas"] = int64(*replicas)
	}
	return values
}
