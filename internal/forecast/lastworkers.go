// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// workerLosses names the Clusters that lose all their running workers at once. A rollout does not count: its group limits the unavailable ones.
func (s *Simulator) workerLosses(before []*clusterv1.Machine) (lost []string) {
	running := map[client.ObjectKey][]*clusterv1.Machine{}
	for _, machine := range before {
		if !machines.IsControlPlane(machine) && machine.DeletionTimestamp == nil && machine.Status.NodeRef.IsDefined() {
			key := client.ObjectKey{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}
			running[key] = append(running[key], machine)
		}
	}
	for _, cluster := range s.clusterObjects() {
		key := client.ObjectKeyFromObject(cluster)
		stays := func(machine *clusterv1.Machine) bool { return keepsWorkers(cluster, s.groupOf(machine)) }
		switch {
		case cluster.DeletionTimestamp != nil || len(running[key]) == 0 || slices.ContainsFunc(running[key], stays):
		case s.wantsWorkers(cluster):
			lost = append(lost, fmt.Sprintf("Cluster %s loses all its workers before a new one runs, and their Pods stop until then. "+
				"To keep them running, add the new group first, and remove the old one when that is ready.", key))
		case !effective.Of(cluster).RunPodsWithoutWorkers.Or(false) && !s.hasOpenControlPlane(cluster):
			lost = append(lost, fmt.Sprintf("Cluster %s loses all its workers, and their Pods then have no Node. "+
				"Keep a worker, or set runPodsWithoutWorkers in its ClusterSettings.", key))
		}
	}
	return lost
}

// groupOf returns the present state of the object that decides whether a worker stays, which may be the Machine itself; nil if it is gone.
func (s *Simulator) groupOf(machine *clusterv1.Machine) *unstructured.Unstructured {
	kind, name := clusterv1.MachineKind, machine.Name
	if deployment := machine.Labels[clusterv1.MachineDeploymentNameLabel]; deployment != "" {
		groups := s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: clusterv1.MachineDeploymentKind})
		// The label has a hash for a long name.
		if at := slices.IndexFunc(groups, func(group *unstructured.Unstructured) bool {
			return group.GetNamespace() == machine.Namespace && (group.GetName() == deployment || machines.LabelValue(group.GetName()) == deployment)
		}); at >= 0 {
			return groups[at]
		}
	}
	if owner := metav1.GetControllerOf(machine); owner != nil {
		kind, name = owner.Kind, owner.Name
	}
	group := s.Store.Find(schema.GroupKind{Group: clusterGroup, Kind: kind}, client.ObjectKey{Namespace: machine.Namespace, Name: name})
	if group != nil && kind == clusterv1.MachineSetKind && metav1.GetControllerOf(group) != nil {
		return nil // its MachineDeployment is gone
	}
	return group
}

// keepsWorkers also asks the topology, because a forecast of classes simulates only one of several equal Clusters, and no upgrade.
func keepsWorkers(cluster *clusterv1.Cluster, group *unstructured.Unstructured) bool {
	if group == nil || group.GetDeletionTimestamp() != nil {
		return false
	}
	if _, owned := group.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; owned && cluster.Spec.Topology.IsDefined() {
		if replicas, listed := topologyGroups(cluster)[topology.GroupOf(group)]; !listed || replicas != nil {
			return ptr.Deref(replicas, 0) > 0
		}
	}
	replicas, found, _ := unstructured.NestedInt64(group.Object, "spec", "replicas")
	return !found || replicas > 0
}

func (s *Simulator) wantsWorkers(cluster *clusterv1.Cluster) bool {
	groups := topologyGroups(cluster)
	for _, kind := range []string{clusterv1.MachineDeploymentKind, clusterv1.MachinePoolKind} {
		for _, group := range s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: kind}) {
			if name, _, _ := unstructured.NestedString(group.Object, "spec", "clusterName"); name != cluster.Name || group.GetNamespace() != cluster.Namespace {
				continue
			}
			if keepsWorkers(cluster, group) {
				return true
			}
			delete(groups, topology.GroupOf(group))
		}
	}
	for _, replicas := range groups { // these do not exist yet
		if ptr.Deref(replicas, 1) > 0 {
			return true
		}
	}
	return false
}

// topologyGroups returns the replicas of each group in the topology of a Cluster.
func topologyGroups(cluster *clusterv1.Cluster) map[topology.Group]*int32 {
	groups := map[topology.Group]*int32{}
	for _, group := range cluster.Spec.Topology.Workers.MachineDeployments {
		groups[topology.DeploymentGroup(group.Name)] = group.Replicas
	}
	for _, group := range cluster.Spec.Topology.Workers.MachinePools {
		groups[topology.PoolGroup(group.Name)] = group.Replicas
	}
	return groups
}

// hasOpenControlPlane reports whether an empty list replaces the taint of kubeadm.
func (s *Simulator) hasOpenControlPlane(cluster *clusterv1.Cluster) bool {
	ref := cluster.Spec.ControlPlaneRef
	plane := s.Store.Find(schema.GroupKind{Group: ref.APIGroup, Kind: ref.Kind}, client.ObjectKey{Namespace: cluster.Namespace, Name: ref.Name})
	return plane != nil && slices.ContainsFunc([]string{"initConfiguration", "joinConfiguration"}, func(field string) bool {
		taints, found, _ := unstructured.NestedSlice(plane.Object, "spec", "kubeadmConfigSpec", field, "nodeRegistration", "taints")
		return found && len(taints) == 0
	})
}
