// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/operations"
)

const (
	// workloadConnectTimeout bounds the connections to all workload clusters together.
	workloadConnectTimeout  = 5 * time.Second
	workloadConnectInterval = 50 * time.Millisecond
)

// ConnectWorkloads connects to the existing workload clusters in the namespaces, and waits briefly for them. The plan
// names clusters that do not answer. It returns nil if the binary has no way to connect.
func (p Planner) ConnectWorkloads(ctx context.Context, namespaces map[string]bool) (engine.Workloads, error) {
	if p.Connect == nil {
		return nil, nil
	}
	connections := p.Connect(ctx, p.Client)
	list := &clusterv1.ClusterList{}
	var selected []client.ListOption
	if p.only.Name != "" {
		selected = append(selected, client.InNamespace(p.only.Namespace), client.MatchingFields{"metadata.name": p.only.Name})
	}
	if err := (&planReader{Reader: p.Client, namespaces: namespaces}).List(ctx, list, selected...); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	var clusters []client.ObjectKey
	for i := range list.Items {
		if cluster := &list.Items[i]; namespaces[cluster.Namespace] && ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) {
			clusters = append(clusters, client.ObjectKeyFromObject(cluster))
		}
	}
	waitForConnections(ctx, connections, clusters)
	return connections, ctx.Err()
}

// waitForConnections asks for all connections in each round, so that a cluster that does not answer takes no time from the others.
func waitForConnections(ctx context.Context, connections engine.Workloads, clusters []client.ObjectKey) {
	ctx, done := context.WithTimeout(ctx, workloadConnectTimeout)
	defer done()
	connected := func(cluster client.ObjectKey) bool {
		_, err := connections.Reader(ctx, cluster)
		return err == nil
	}
	_ = operations.Wait{Limit: workloadConnectTimeout, Interval: workloadConnectInterval}.Until(ctx, func(context.Context) (string, error) {
		clusters = slices.DeleteFunc(clusters, connected)
		if len(clusters) > 0 {
			return "not connected", nil
		}
		return "", nil
	})
}

// UpdatedMachines returns the restored Machines that were being updated in place, or whose Nodes have another version by now. They keep
// their containers and hosts, so only their workload clusters show the change. Clusters that do not answer are not compared.
func (p Planner) UpdatedMachines(ctx context.Context) (updated []*clusterv1.Machine, err error) {
	list := &clusterv1.MachineList{}
	if err := p.Client.List(ctx, list); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	members := map[client.ObjectKey][]*clusterv1.Machine{}
	for i := range list.Items {
		switch machine := &list.Items[i]; {
		case inplace.RecordOf(machine).Active():
			updated = append(updated, machine)
		case machine.Status.NodeInfo != nil && !strings.HasPrefix(machine.Spec.ProviderID, "in-memory://"): // those start with the controllers
			cluster := client.ObjectKey{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}
			members[cluster] = append(members[cluster], machine)
		}
	}
	if len(members) == 0 || p.Connect == nil {
		return updated, nil
	}
	ctx, done := context.WithCancel(ctx)
	defer done()
	connections := p.Connect(ctx, p.Client)
	waitForConnections(ctx, connections, slices.Collect(maps.Keys(members)))
	for cluster, machines := range members {
		nodes, err := connections.Reader(ctx, cluster)
		if err != nil {
			continue
		}
		for _, machine := range machines {
			node, key := &corev1.Node{}, client.ObjectKey{Name: machine.Status.NodeRef.Name}
			if nodes.Get(ctx, key, node) == nil && node.Status.NodeInfo.KubeletVersion != machine.Status.NodeInfo.KubeletVersion {
				updated = append(updated, machine)
			}
		}
	}
	slices.SortFunc(updated, func(a, b *clusterv1.Machine) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return updated, ctx.Err()
}

// Route returns a kubeconfig that works until the context ends, also for a cluster behind a jump host.
func (p Planner) Route(ctx context.Context, cluster client.ObjectKey, kubeconfig []byte) []byte {
	if p.Connect == nil {
		return kubeconfig
	}
	return engine.Route(ctx, p.Connect(ctx, p.Client), cluster, kubeconfig)
}
