// SPDX-License-Identifier: Apache-2.0

// Package simulatedfleet creates and deletes many clusters in memory, for slipway simulate fleet.
package simulatedfleet

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

const (
	// fleetLabel has the name of the fleet. The Clusters have it, and the namespace if it was created for the fleet.
	fleetLabel = "slipway.dev/fleet"
	// fleetWorkers is the number of concurrent writers: enough to keep the API server busy.
	fleetWorkers = 8
	// maxPendingClusters limits the clusters that are created at the same time with --wait. With more of them, each
	// takes longer and needs more status updates.
	maxPendingClusters = 12
	// The poll interval grows from firstFleetPollInterval to fleetPollInterval, because small fleets are ready within a
	// moment.
	fleetPollInterval, firstFleetPollInterval = 2 * time.Second, 200 * time.Millisecond
	// fleetPollPauseFactor is the minimum ratio of the pause to the duration of the request before it.
	fleetPollPauseFactor = 4
	// maxFleetPollFailures is high because a busy server answers late.
	maxFleetPollFailures = 30
)

// Fleet is a set of numbered clusters in the namespace of its name.
type Fleet struct {
	Client client.Client
	Name   string
	// Watch follows the pending clusters; without it they are polled.
	Watch func(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error)
	// Clusters is the wanted number of clusters.
	Clusters int
	// Wait limits each wait. Unless it is 0, Create also waits while too many clusters are pending.
	Wait time.Duration
	// Progress gets the number of finished clusters, as a text.
	Progress func(string)
}

// ClusterName returns the name of a cluster of a fleet. Numbers start at 1.
func ClusterName(fleet string, number int) string { return fmt.Sprintf("%s-%05d", fleet, number) }

// List returns the existing Clusters.
func (f Fleet) List(ctx context.Context, options ...client.ListOption) ([]clusterv1.Cluster, error) {
	list := &clusterv1.ClusterList{}
	if err := f.Client.List(ctx, list, append(options, client.InNamespace(f.Name), client.MatchingLabels{fleetLabel: f.Name})...); err != nil {
		return nil, fmt.Errorf("list the Clusters of fleet %s: %w", f.Name, err)
	}
	return list.Items, nil
}
