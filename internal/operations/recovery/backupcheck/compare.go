// SPDX-License-Identifier: Apache-2.0

// Package backupcheck compares the clusters from a backup of a management cluster with their machines. Controllers would treat a machine
// that was replaced since as lost, and would not recognize its successor.
package backupcheck

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/replay"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	hostoperations "github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// PauseChanged withdraws the requests that destroy something, pauses the clusters whose machines have changed since the backup, and
// describes both. Call it before the controllers start.
func PauseChanged(ctx context.Context, planner changes.Planner, engine containers.Options) (string, error) {
	withdrawn, err := withdrawRequests(ctx, planner.Client)
	if err != nil {
		return "", err
	}
	differences, err := compare(ctx, planner, engine)
	if err != nil {
		return "", fmt.Errorf("compare clusters with the restored backup: %w", err)
	}
	detail := "no changes since the backup"
	if len(differences) > 0 {
		detail = fmt.Sprintf("paused %s that changed since the backup", phrase.Plural(len(differences), "cluster"))
	}
	if len(withdrawn) > 0 {
		detail += "; " + replay.Report(withdrawn)
	}
	for _, d := range differences {
		cluster := &clusterv1.Cluster{}
		cluster.Namespace, cluster.Name = d.cluster.Namespace, d.cluster.Name
		if err := planner.Client.Patch(ctx, cluster, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"paused":true}}`))); err != nil {
			return "", fmt.Errorf("pause cluster %s: %w", d.cluster, err)
		}
		detail += "; " + d.String()
	}
	return detail, nil
}

// Imported returns a Difference for each cluster that an import has left paused, also if nothing has changed.
func Imported(ctx context.Context, planner changes.Planner, engine containers.Options, report move.Report) ([]Difference, error) {
	differences, err := compare(ctx, planner, engine)
	if err != nil {
		return nil, fmt.Errorf("the clusters are imported and paused, but were not compared with their machines: %w", err)
	}
	clusters := &clusterv1.ClusterList{}
	if err := planner.Client.List(ctx, clusters); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	var paused []Difference
	for _, cluster := range clusters.Items {
		root := move.Ref{Kind: clustertree.ClusterKind.Kind, Namespace: cluster.Namespace, Name: cluster.Name}
		imported := slices.ContainsFunc(report.Results, func(result move.Result) bool { return result.Root == root && result.State == move.Moved })
		if !imported || !ptr.Deref(cluster.Spec.Paused, false) { // the user may have resumed it after an earlier import
			continue
		}
		d := Difference{cluster: types.NamespacedName{Namespace: root.Namespace, Name: root.Name}}
		if at := slices.IndexFunc(differences, func(other Difference) bool { return other.cluster == d.cluster }); at >= 0 {
			d = differences[at]
		}
		d.moved = false // the engine still names the lost management cluster
		paused = append(paused, d)
	}
	return paused, nil
}

// compare returns the clusters whose containers, hosts, releases or Nodes differ from their restored objects.
func compare(ctx context.Context, planner changes.Planner, engine containers.Options) ([]Difference, error) {
	differences, err := compareContainers(ctx, planner.Client, engine)
	if err == nil {
		differences, err = addChangedHosts(ctx, planner.Client, differences)
	}
	if err == nil {
		differences, err = addChangedReleases(ctx, planner, differences)
	}
	if err == nil {
		differences, err = addHostCare(ctx, planner.Client, differences)
	}
	if err == nil {
		differences, err = addEtcdRestores(ctx, planner.Client, differences)
	}
	if err != nil {
		return nil, err
	}
	updated, err := planner.UpdatedMachines(ctx)
	for _, machine := range updated {
		d := entryFor(&differences, machine.Namespace, machine.Spec.ClusterName)
		d.updatedMachines = append(d.updatedMachines, machine.Name)
	}
	return differences, err
}

// addChangedHosts adds the restored clusters whose hosts have other claims than in the backup.
func addChangedHosts(ctx context.Context, api client.Client, differences []Difference) ([]Difference, error) {
	pool := remote.NewPool()
	defer pool.Close()
	changed, err := inventory.ChangedHosts(ctx, api, hostoperations.NewClient(pool, api).Inspect)
	if err != nil || len(changed) == 0 {
		return differences, err
	}
	clusters := &clusterv1.ClusterList{}
	if err := api.List(ctx, clusters); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	for _, cluster := range clusters.Items {
		if key := client.ObjectKeyFromObject(&cluster); len(changed[key]) > 0 {
			differences = append(differences, Difference{cluster: key, changedHosts: changed[key]})
		}
	}
	return differences, nil
}
