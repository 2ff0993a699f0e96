// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// observeEarlierNodes looks for Nodes of the host's earlier machines until this one has its own. A kubelet takes over a Node of its name, and
// the provider ID of a Node never changes.
func observeEarlierNodes(ctx context.Context, reader engine.Reader, s *Snapshot) {
	// The control plane of a restore starts without an API, and the restore deletes such Nodes.
	startsAPI := !controlPlaneInitialized(s.Cluster) || machines.IsControlPlane(s.Machine) && restore.InProgress(s.Cluster)
	if startsAPI || s.Machine.Status.NodeRef.IsDefined() || s.HostMachine.Spec.ProviderID == "" || reader.Workloads() == nil {
		return
	}
	list := &corev1.NodeList{}
	nodes, err := reader.Workloads().Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err == nil {
		err = nodes.List(ctx, list)
	}
	s.EarlierNodes = plan.Observed(slices.DeleteFunc(list.Items, func(node corev1.Node) bool {
		// The host may have been added again under another name.
		host := hosts.HostOfNode(&node)
		return host == "" || node.Spec.ProviderID == s.HostMachine.Spec.ProviderID || host != s.Host.Name && node.Name != s.Host.Status.System.Hostname
	}), err, s.Now)
}

// forNode returns the machines that may be waiting for a Node to disappear, or for the connection.
func forNode(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
	if event.Node != nil && hosts.HostOfNode(event.Node) == "" {
		return nil
	}
	return engine.KeysWhere(ctx, reader, &hostsv1.HostMachineList{}, func(machine *hostsv1.HostMachine) bool {
		return event.Node == nil ||
			machine.Spec.Claim != nil && machine.Spec.Claim.Host == hosts.HostOfNode(event.Node) && machine.Spec.ProviderID != event.Node.Spec.ProviderID
	}, inCluster(event.Cluster.Namespace, event.Cluster.Name)...)
}

func observeFirewalls(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if s.Progress == nil || !s.Progress.Installed || bootstrapPhase(*s) != cloudconfig.NotStarted {
		return nil
	}
	all := &hostsv1.HostList{}
	err := reader.List(ctx, all, client.InNamespace(s.Host.Namespace), client.UnsafeDisableDeepCopy)
	s.NotAdmitting = hosts.NotAdmitting(s.Cluster, s.Host, all.Items)
	return err
}
