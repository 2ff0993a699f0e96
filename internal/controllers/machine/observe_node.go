// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// observeNode looks for the Machine's Node. A failure is part of the snapshot, because plans depend on it.
func observeNode(ctx context.Context, reader engine.Reader, snapshot *Snapshot) {
	id := newState(*snapshot).providerID
	// The infrastructure object may have been deleted before the Machine had its provider ID. Then find the
	// Node by the name that it had or would have. Without bootstrap data the Machine cannot have created a
	// Node.
	booted := snapshot.Machine.Spec.Bootstrap.DataSecretName != nil
	byName := id == "" && machines.Deleting(snapshot.Machine) && (booted || snapshot.Machine.Status.NodeRef.IsDefined())
	if id == "" && !byName {
		return
	}
	workloads := reader.Workloads()
	if workloads == nil {
		snapshot.Connection.Err = "this process does not connect to workload clusters"
		snapshot.Node = plan.Known[*corev1.Node]{Err: snapshot.Connection.Err, At: reader.Now()}
		return
	}
	cluster := client.ObjectKeyFromObject(snapshot.Cluster)
	nodes, err := workloads.Reader(ctx, cluster)
	probe := workloads.Probe(cluster)
	snapshot.Connection = Connection{Connected: err == nil, LastSuccess: probe.LastSuccess, Since: probe.Since, Err: probe.Err}
	if err != nil {
		snapshot.Node = plan.Unknown[*corev1.Node](err, reader.Now())
		return
	}
	if byName {
		snapshot.Node = nodeByName(ctx, reader, nodes, snapshot.Machine)
	} else {
		snapshot.Node, snapshot.SeveralNodes = nodeByProviderID(ctx, reader, nodes, id)
		snapshot.Start = observeStart(ctx, nodes, *snapshot)
	}
	drainsAfterRestore := wasRestored(snapshot.Cluster) && (machines.Deleting(snapshot.Machine) || drainsForUpdate(snapshot.Machine))
	if drainsAfterRestore && !byName && snapshot.Node.OK() {
		node, err := liveNode(ctx, workloads, *snapshot, id)
		snapshot.Node = plan.Observed(node, err, reader.Now())
	}
}

func wasRestored(cluster *clusterv1.Cluster) bool {
	return cluster.Annotations[clusterv1.EtcdRestoreAnnotation] != ""
}

// liveNode reads past the cache, which may be from before a restore: it would show a cordon that is gone, or lack the Node. Only the client
// for writes can do that.
func liveNode(ctx context.Context, workloads engine.Workloads, s Snapshot, id string) (*corev1.Node, error) {
	name := s.Machine.Status.NodeRef.Name
	if s.Node.Value != nil {
		name = s.Node.Value.Name
	}
	if name == "" {
		return nil, nil
	}
	live, err := workloads.Writer(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err != nil {
		return nil, err
	}
	node := &corev1.Node{}
	if err := live.Get(ctx, client.ObjectKey{Name: name}, node); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read Node %s: %w", name, err)
	}
	if node.Spec.ProviderID != id {
		return nil, nil
	}
	return node, nil
}

func nodeByProviderID(ctx context.Context, reader engine.Reader, nodes client.Reader, id string) (_ plan.Known[*corev1.Node], several bool) {
	list := &corev1.NodeList{}
	if err := nodes.List(ctx, list, client.MatchingFields{"spec.providerID": id}); err != nil {
		return plan.Unknown[*corev1.Node](fmt.Errorf("list Nodes: %w", err), reader.Now()), false
	}
	switch len(list.Items) {
	case 0:
		return plan.KnownValue[*corev1.Node](nil, reader.Now()), false
	case 1:
		return plan.KnownValue(&list.Items[0], reader.Now()), false
	default:
		return plan.Unknown[*corev1.Node](fmt.Errorf("Nodes %s and %s both have spec.providerID %s; delete the one that does not belong to this Machine",
			list.Items[0].Name, list.Items[1].Name, id), reader.Now()), true
	}
}

// nodeByName returns the Machine's former Node unless it now belongs to another Machine. A Machine that never
// had a nodeRef may still have a Node with its own name, for example if a cloud's response was lost; such a
// Node is younger than the Machine.
func nodeByName(ctx context.Context, reader engine.Reader, nodes client.Reader, machine *clusterv1.Machine) plan.Known[*corev1.Node] {
	name := machine.Status.NodeRef.Name
	if name == "" {
		name = machine.Name
	}
	node := &corev1.Node{}
	switch err := nodes.Get(ctx, client.ObjectKey{Name: name}, node); {
	case apierrors.IsNotFound(err):
		return plan.KnownValue[*corev1.Node](nil, reader.Now())
	case err != nil:
		return plan.Unknown[*corev1.Node](fmt.Errorf("read Node %s: %w", name, err), reader.Now())
	}
	owner, hasOwner := node.Annotations[clusterv1.MachineAnnotation]
	older := !machine.Status.NodeRef.IsDefined() && node.CreationTimestamp.Time.Before(lifecycle.Created(machine).Time)
	if older || hasOwner && owner != machine.Name {
		return plan.KnownValue[*corev1.Node](nil, reader.Now())
	}
	return plan.KnownValue(node, reader.Now())
}
