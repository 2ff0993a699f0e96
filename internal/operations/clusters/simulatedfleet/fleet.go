// SPDX-License-Identifier: Apache-2.0

// Package simulatedfleet creates and deletes many clusters in memory, for slipway simulate fleet.
package simulatedfleet

import (
	"context"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

const (
	// fleetLabel has the name of the fleet. The Clusters have it, and the namespace if it was created for the fleet.
	fleetLabel = "slipway.dev/fleet"
)

// Fleet is a set of numbered clusters in the namespace of its name.
type Fleet struct {
	Client client.Client
	Name   string
	// Clusters is the wanted number of clusters.
	Clusters int
	// Wait limits each wait.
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
