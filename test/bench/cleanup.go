// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"os"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	crclient "sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/management/reset"
)

// cleanUp removes the management cluster with the clusters of a failed run. Its hosts are containers, which their mode removes.
func (b *benchmark) cleanUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	plan, err := reset.Inspect(ctx, reset.Options{Home: b.home, Orphan: true})
	if err == nil && plan.Exists() {
		err = plan.Apply(ctx, func(string) {})
	}
	if err != nil {
		return fmt.Errorf("%w\nRemove the rest with: slipway reset --orphan --home %s", err, b.home)
	}
	return os.RemoveAll(b.home)
}

// deleteCluster deletes the cluster of a failed run.
func (b *benchmark) deleteCluster(ctx context.Context) error {
	if b.id == "" {
		return nil // the management cluster did not start
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	management, err := newClient(b.kubeconfig())
	if err != nil {
		return err
	}
	err = management.Get(ctx, crclient.ObjectKey{Namespace: "default", Name: clusterName}, &clusterv1.Cluster{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err == nil {
		_, err = b.slipway(ctx, "delete", "cluster", clusterName, "--wait=2m")
	}
	if err != nil {
		return fmt.Errorf("delete the cluster of the failed run: %w", err)
	}
	return nil
}
