// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"cmp"
	"context"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/nodestart"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// maxListedPods is far more than a cluster has before its first Node is initialized.
const maxListedPods = 500

// followsStart is false for the built-in providers. They need no cloud controller, and the Cluster reports on their Pod network.
func followsStart(machine *clusterv1.Machine) bool {
	return !machines.Deleting(machine) && features.OfOtherProvider(machine.Spec.InfrastructureRef.Kind)
}

// observeStart returns nil unless the Node of the Machine, or one that may be it, lacks a cloud controller or a Pod network.
func observeStart(ctx context.Context, workload client.Reader, s Snapshot) *nodestart.Start {
	if !followsStart(s.Machine) || !s.Node.OK() {
		return nil
	}
	node, notBefore := s.Node.Value, lifecycle.Created(s.Machine).Time
	if node == nil && !s.Machine.Status.NodeRef.IsDefined() {
		node = unclaimedNode(ctx, workload, s.Machine)
	} else if node != nil && !nodestart.LacksCloudController(node) {
		// The wait for the network begins when the Machine reports that its Node is not ready.
		notBefore = s.Now
		if ready := conditions.Find(s.Machine.Status.Conditions, clusterv1.NodeReadyCondition); ready != nil && ready.Status == metav1.ConditionFalse {
			notBefore = ready.LastTransitionTime.Time
		}
	}
	start := nodestart.Of(node, notBefore)
	if start != nil && start.IsSlow(s.Now) {
		start.PodsRead = readStartPods(ctx, workload, start) == nil // without them, the message only lacks details
	}
	return start
}

// unclaimedNode returns a Node without a provider ID: the one of the Machine, or else the first that has registered since its creation.
// Some providers report neither the name nor an address that the kubelet uses.
func unclaimedNode(ctx context.Context, workload client.Reader, machine *clusterv1.Machine) *corev1.Node {
	list := &corev1.NodeList{}
	if workload.List(ctx, list, client.UnsafeDisableDeepCopy) != nil {
		return nil // the read by provider ID reports the errors of this cache
	}
	var first *corev1.Node
	for node := range pointers(list.Items) {
		switch {
		case node.Spec.ProviderID != "" || !nodestart.LacksCloudController(node):
		case hasNameOrAddress(machine, node):
			return node
		case node.CreationTimestamp.Time.Before(lifecycle.Created(machine).Time):
		case first == nil || cmp.Or(node.CreationTimestamp.Compare(first.CreationTimestamp.Time), cmp.Compare(node.Name, first.Name)) < 0:
			first = node
		}
	}
	return first
}

func readStartPods(ctx context.Context, workload client.Reader, start *nodestart.Start) (err error) {
	all, own := &corev1.PodList{}, &corev1.PodList{}
	if nodestart.LacksCloudController(start.Node) {
		if err = workload.List(ctx, all, client.Limit(maxListedPods)); err == nil && all.Continue != "" {
			all = &corev1.PodList{}
			err = workload.List(ctx, all, client.InNamespace(metav1.NamespaceSystem))
		}
	}
	if err == nil && nodestart.LacksNetwork(start.Node) {
		err = workload.List(ctx, own, client.MatchingFields{"spec.nodeName": start.Node.Name})
	}
	start.CloudPods, start.NodePods = all.Items, own.Items
	if err == nil && nodestart.LacksCloudController(start.Node) && nodestart.LacksNetwork(start.Node) {
		sets := &appsv1.DaemonSetList{}
		err = workload.List(ctx, sets, client.Limit(maxListedPods))
		start.DaemonSets = sets.Items
	}
	return err
}
