// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/moby/moby/client"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	crclient "sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// cleanUp deletes the cluster with slipway, the management cluster, and remaining resources in the container engine.
func (b *benchmark) cleanUp(ctx context.Context) error {
	errs := []error{b.deleteCluster(ctx)}
	stopping, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	_, err := standalone.Down(stopping, b.home)
	errs = append(errs, err)
	if b.id != "" && !b.inMemory {
		removing, cancel := context.WithTimeout(ctx, 2*time.Minute)
		defer cancel()
		errs = append(errs, removeResources(removing, b.id))
	}
	return errors.Join(append(errs, os.RemoveAll(b.home))...)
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

// removeResources removes a management cluster's containers, volumes and networks.
func removeResources(ctx context.Context, id string) error {
	api, err := client.New(client.FromEnv)
	if err != nil {
		return fmt.Errorf("connect to the container engine: %w", err)
	}
	defer api.Close()
	labeled := client.Filters{}.Add("label", containers.LabelManagementCluster+"="+id)
	var errs []error
	record := func(name string, err error) {
		logf("the run left %s, which is now removed", name)
		errs = append(errs, err)
	}
	nodes, err := api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: labeled})
	errs = append(errs, err)
	for _, item := range nodes.Items {
		_, err := api.ContainerRemove(ctx, item.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		record("container "+item.ID, err)
	}
	volumes, err := api.VolumeList(ctx, client.VolumeListOptions{Filters: labeled})
	errs = append(errs, err)
	for _, item := range volumes.Items {
		_, err := api.VolumeRemove(ctx, item.Name, client.VolumeRemoveOptions{Force: true})
		record("volume "+item.Name, err)
	}
	networks, err := api.NetworkList(ctx, client.NetworkListOptions{Filters: labeled})
	errs = append(errs, err)
	for _, item := range networks.Items {
		_, err := api.NetworkRemove(ctx, item.ID, client.NetworkRemoveOptions{})
		record("network "+item.Name, err)
	}
	return errors.Join(errs...)
}
