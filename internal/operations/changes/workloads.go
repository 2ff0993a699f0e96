// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"fmt"
	"time"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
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
	waiting, done := context.WithTimeout(ctx, workloadConnectTimeout)
	defer done()
	for i := range list.Items {
		cluster := &list.Items[i]
		if namespaces[cluster.Namespace] && ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) {
			waitForConnection(waiting, connections, client.ObjectKeyFromObject(cluster))
		}
	}
	return connections, ctx.Err()
}

func waitForConnection(ctx context.Context, connections engine.Workloads, cluster client.ObjectKey) {
	ticker := time.NewTicker(workloadConnectInterval)
	defer ticker.Stop()
	for {
		if _, err := connections.Reader(ctx, cluster); err == nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}
