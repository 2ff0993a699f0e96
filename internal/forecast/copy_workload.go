// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// copyWorkload copies an initialized workload cluster, or infers its state from its Machines if it
// cannot be read.
func (s *Simulator) copyWorkload(ctx context.Context, source engine.Workloads, cluster *clusterv1.Cluster, copied *CopyResult) error {
	c, err := s.workloadClusterOf(cluster)
	if err != nil {
		return err
	}
	c.endpoint = fixed.Endpoint(cluster)
	c.original = &original{scopes: map[schema.GroupVersionKind]scope{}, looked: map[apistore.Query]bool{}}
	var clusterMachines []*clusterv1.Machine
	for _, machine := range s.machineObjects() {
		if machine.Namespace == cluster.Namespace && machine.Spec.ClusterName == cluster.Name {
			clusterMachines = append(clusterMachines, machine)
		}
	}
	why := "connections are turned off"
	if source != nil {
		reader, err := source.Reader(ctx, c.key)
		if err == nil {
			err = c.copyObjects(ctx, reader)
		}
		if err == nil {
			c.original.client, _ = source.Writer(ctx, c.key) // without it, a note names each assumption
			c.initialized = true
			c.copyHosts(clusterMachines)
			c.copyMembers(ctx, source, clusterMachines, copied)
			return nil
		}
		why = err.Error()
	}
	copied.addNote("Workload cluster %s was not read (%s): its Nodes and etcd members are assumed to be as the Machines report them; "+
		"pods and PodDisruptionBudgets are unknown, so every drain is assumed to succeed.", c.key, why)
	return c.inferFromMachines(clusterMachines)
}

// copyObjects copies the objects that controllers read.
func (c *workloadCluster) copyObjects(ctx context.Context, reader client.Reader) error {
	for _, list := range []client.ObjectList{
		&corev1.NodeList{}, &corev1.PodList{}, &policyv1.PodDisruptionBudgetList{}, &appsv1.DaemonSetList{}, &storagev1.VolumeAttachmentList{},
	} {
		if err := c.copyList(ctx, reader, list); err != nil {
			return err
		}
	}
	for _, namespace := range []string{metav1.NamespaceSystem, metav1.NamespacePublic} {
		for _, list := range []client.ObjectList{&corev1.ConfigMapList{}, &appsv1.DeploymentList{}} {
			if err := c.copyList(ctx, reader, list, client.InNamespace(namespace)); err != nil {
				return err
			}
		}
	}
	for _, budget := range c.store.All(budgetKind.GroupKind()) {
		c.disruptionsAllowed[client.ObjectKeyFromObject(budget)], _, _ = unstructured.NestedInt64(budget.Object, "status", "disruptionsAllowed")
	}
	return nil
}

func (c *workloadCluster) copyList(ctx context.Context, reader client.Reader, list client.ObjectList, options ...client.ListOption) error {
	if err := reader.List(ctx, list, options...); err != nil {
		return fmt.Errorf("list %T of cluster %s: %w", list, c.key, err)
	}
	return meta.EachListItem(list, func(item runtime.Object) error {
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(item)
		if err != nil {
			return fmt.Errorf("read %T: %w", item, err)
		}
		object := &unstructured.Unstructured{Object: content}
		object.SetGroupVersionKind(kindOf(c.store, item))
		c.store.Load(object)
		return nil
	})
}

// copyHosts assumes that a host runs if its Node is Ready.
func (c *workloadCluster) copyHosts(clusterMachines []*clusterv1.Machine) {
	for _, machine := range clusterMachines {
		h := hostOf(machine)
		node := c.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: h.node})
		if h.node == "" || node == nil {
			continue
		}
		c.learnNodeNaming(h)
		if !isNodeReady(node) {
			h.unreachable = "its Node is not Ready"
		}
		c.hosts[h.providerID] = &h
	}
}

func hostOf(machine *clusterv1.Machine) host {
	h := host{
		name: machine.Name, providerID: machine.Spec.ProviderID, version: machine.Spec.Version, node: machine.Status.NodeRef.Name,
		controlPlane: machines.IsControlPlane(machine), address: exampleAddress(machine.Namespace, machine.Name),
	}
	if info := machine.Status.NodeInfo; info != nil && info.KubeletVersion != "" {
		h.version = info.KubeletVersion
	}
	return h
}

// copyMembers reads the members of the real etcd.
func (c *workloadCluster) copyMembers(ctx context.Context, source engine.Workloads, clusterMachines []*clusterv1.Machine, copied *CopyResult) {
	var nodes []string
	for _, machine := range clusterMachines {
		if machines.IsControlPlane(machine) && machine.Status.NodeRef.IsDefined() {
			nodes = append(nodes, machine.Status.NodeRef.Name)
		}
	}
	if len(nodes) == 0 {
		return
	}
	view, err := source.Etcd(ctx, c.key, nodes)
	if err != nil {
		copied.addNote("The etcd members of cluster %s could not be read (%s): they are assumed to be as the Machines report them, and the leader is unknown.", c.key, err)
		c.inferMembers(clusterMachines)
		return
	}
	if leader, ok := view.Leader(); ok {
		c.members.Leader = leader.ID
	}
	var members []etcdmodel.Member
	for _, member := range view.Members {
		copied := etcdmodel.Member{ID: member.ID, Name: member.Name, Learner: member.Learner, Running: member.Started()}
		if len(member.PeerURLs) > 0 {
			copied.PeerURL = member.PeerURLs[0]
		}
		if failure := view.Statuses[member.Name].Err; failure != "" {
			copied.Running, c.members.failures[member.Name] = false, failure
		}
		members = append(members, copied)
	}
	c.members.Restore(members)
}

// inferMembers assumes that each control-plane Node has a voting member, which runs while the kubelet does.
func (c *workloadCluster) inferMembers(clusterMachines []*clusterv1.Machine) {
	var members []etcdmodel.Member
	for _, machine := range clusterMachines {
		if !machines.IsControlPlane(machine) || !machine.Status.NodeRef.IsDefined() {
			continue
		}
		node := machine.Status.NodeRef.Name
		unknown := conditions.HasStatus(machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionUnknown)
		if unknown {
			c.members.failures[node] = "no answer: the Node's readiness is unknown"
		}
		members = append(members, etcdmodel.Member{PeerURL: peerURL(node), Name: node, Running: !unknown})
	}
	c.members.Restore(members)
}

// inferFromMachines creates the workload cluster that its Machines report.
func (c *workloadCluster) inferFromMachines(clusterMachines []*clusterv1.Machine) error {
	oldest := host{}
	for _, machine := range clusterMachines {
		if h := hostOf(machine); h.controlPlane && (oldest.version == "" || isOlder(h.version, oldest.version)) {
			oldest = h
		}
	}
	if err := c.initialize(oldest); err != nil {
		return err
	}
	c.inferMembers(clusterMachines)
	for _, machine := range clusterMachines {
		h := hostOf(machine)
		if h.node == "" {
			continue
		}
		c.learnNodeNaming(h)
		if err := c.registerNode(&h); err != nil {
			return err
		}
		c.hosts[h.providerID] = &h
		if !conditions.HasStatus(machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionTrue) {
			h.unreachable = "its Node is not Ready"
			continue
		}
		if err := c.becomeReady(&h); err != nil {
			return err
		}
	}
	return nil
}

func isOlder(a, b string) bool {
	left, err := version.ParseSemantic(a)
	if err != nil {
		return false
	}
	right, err := version.ParseSemantic(b)
	return err == nil && left.LessThan(right)
}
