// SPDX-License-Identifier: Apache-2.0

package simulatedfleet

import (
	"context"
	"maps"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// pendingClusters are the clusters that were begun and are not Available yet.
type pendingClusters struct {
	Fleet
	names map[string]bool
	// events is nil while there is no watch.
	events watch.Interface
}

// add waits until there is room for another cluster, or until the context ends. The watch ends with the context too.
func (p *pendingClusters) add(ctx context.Context, name string) {
	for len(p.names) >= maxPendingClusters && ctx.Err() == nil {
		if p.events == nil {
			p.resume(ctx)
			continue
		}
		select {
		case <-ctx.Done():
		case event := <-p.events.ResultChan():
			if cluster, ok := event.Object.(*clusterv1.Cluster); !ok {
				p.events.Stop()
				p.events = nil
			} else if event.Type == watch.Deleted || isAvailable(cluster) {
				delete(p.names, cluster.Name)
			}
		}
	}
	p.names[name] = true
}

// resume starts a watch after a pause, and reads the pending Clusters for the time before it. While watches fail, this amounts to polling.
func (p *pendingClusters) resume(ctx context.Context) {
	select {
	case <-ctx.Done():
		return
	case <-time.After(fleetPollInterval / 4):
	}
	// Without a version, the server would send the whole fleet first.
	list := &clusterv1.ClusterList{}
	if p.Watch != nil && p.Client.List(ctx, list, client.InNamespace(p.Name), client.Limit(1)) == nil {
		from := &client.ListOptions{Namespace: p.Name, Raw: &metav1.ListOptions{ResourceVersion: list.ResourceVersion}}
		if events, err := p.Watch(ctx, list, from); err == nil {
			p.events = events
		}
	}
	maps.DeleteFunc(p.names, func(name string, _ bool) bool {
		cluster := &clusterv1.Cluster{}
		err := p.Client.Get(ctx, client.ObjectKey{Namespace: p.Name, Name: name}, cluster)
		if client.IgnoreNotFound(err) != nil && p.events != nil {
			p.events.Stop() // it may never mention this Cluster
			p.events = nil
		}
		return err == nil && isAvailable(cluster)
	})
}

func isAvailable(cluster *clusterv1.Cluster) bool {
	return conditions.HasStatus(cluster.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue)
}
