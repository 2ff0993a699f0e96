// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations/changes/hazards"
)

// UpgradeWarnings asks workload clusters for the hazards of upgrades to the given versions.
func (p Planner) UpgradeWarnings(ctx context.Context, targets map[client.ObjectKey]string) []string {
	if p.Connect == nil || len(targets) == 0 {
		return nil
	}
	ctx, done := context.WithCancel(ctx)
	defer done()
	clusters := slices.SortedFunc(maps.Keys(targets), func(a, b client.ObjectKey) int { return cmp.Compare(a.String(), b.String()) })
	connections, now := p.Connect(ctx, p.Client), p.Now()
	waitForConnections(ctx, connections, slices.Clone(clusters))
	warnings := make([][]string, len(clusters))
	var all sync.WaitGroup
	for i, cluster := range clusters {
		all.Go(func() {
			for _, hazard := range hazards.Find(ctx, connections, cluster, targets[cluster], now) {
				warnings[i] = append(warnings[i], fmt.Sprintf("Cluster %s: %s", cluster, hazard))
			}
		})
	}
	all.Wait()
	return slices.Concat(warnings...)
}

// versionFields are the fields of a Cluster with a class, a control plane, and a group of workers.
var versionFields = [][]string{{"spec", "topology", "version"}, {"spec", "version"}, {"spec", "template", "spec", "version"}}

// upgradeTargets returns the latest version to which the writes take a part of each cluster.
func upgradeTargets(results []forecast.DryRunResult) map[client.ObjectKey]string {
	targets := map[client.ObjectKey]string{}
	for _, result := range results {
		if result.Before == nil {
			continue
		}
		cluster := client.ObjectKey{Namespace: result.Before.GetNamespace(), Name: clusterOf(result.Before)}
		add := func(from, to string) {
			if cluster.Name != "" && versions.IsOlder(from, to) && !versions.IsOlder(to, targets[cluster]) {
				targets[cluster] = to
			}
		}
		for _, field := range versionFields {
			from, _, _ := unstructured.NestedString(result.Before.Object, field...)
			to, _, _ := unstructured.NestedString(result.After.Object, field...)
			add(from, to)
		}
		after := asCluster(result.After)
		for _, pin := range topology.Pins(asCluster(result.Before)) {
			if topology.ClassOfGroup(after, pin.Group) != "" {
				add(pin.Version, cmp.Or(machines.PinnedVersion(after, pin.Labels()), after.Spec.Topology.Version))
			}
		}
	}
	return targets
}

func clusterOf(object *unstructured.Unstructured) string {
	if object.GetKind() == clusterv1.ClusterKind {
		return object.GetName()
	}
	name, _, _ := unstructured.NestedString(object.Object, "spec", "clusterName")
	return cmp.Or(name, object.GetLabels()[clusterv1.ClusterNameLabel])
}

// SettingLosses describes the losses by new annotations of a Cluster.
func (p Planner) SettingLosses(ctx context.Context, before, after client.Object) []string {
	ctx, done := context.WithCancel(ctx)
	defer done()
	return forecast.SettingLosses(ctx, func() engine.Workloads {
		p.only = client.ObjectKeyFromObject(after)
		workloads, _ := p.ConnectWorkloads(ctx, map[string]bool{p.only.Namespace: true}) // the result says that the Services were not read
		return workloads
	}, before, after)
}
