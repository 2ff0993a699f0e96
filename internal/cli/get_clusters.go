// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/findings"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (t *tool) getClustersCommand() *cobra.Command {
	return t.listCommand(&cobra.Command{
		Use: "clusters [NAME...]", Aliases: []string{"cluster"}, Short: "List clusters",
		Long: "List all clusters, or the named ones. For a file that you can edit and apply, use slipway get manifest.",
		Example: `  slipway get clusters
  slipway get cluster demo --watch
  slipway get clusters -l stage=canary -o name
  slipway get clusters --all-namespaces -o json`,
	}, listedKind{
		kind: clustertree.ClusterKind, empty: &clusterv1.ClusterList{}, plural: "clusters", rows: listedClusterRows, none: noClusters, hints: clusterHints,
	})
}

func listedClusterRows(_ context.Context, l *lister, objects []client.Object) ([][]string, error) {
	clusters := valuesOf[clusterv1.Cluster](objects)
	rows := clusterRows(clusters, l.target.allNamespaces, l.now())
	if l.output.format == formatWide {
		rows[0] = append(rows[0], "CLASS", "LABELS")
		for i, cluster := range clusters {
			rows[i+1] = append(rows[i+1], orDash(cluster.Spec.Topology.ClassRef.Name), orDash(labels.Set(cluster.Labels).String()))
		}
	}
	return rows, nil
}

func noClusters(ctx context.Context, l *lister) string {
	if moved := move.Departures(ctx, l.m.client, l.query.Namespace); len(moved) > 0 {
		return fmt.Sprintf("No clusters in %s; %s.", l.where(), plan.JoinFirst(moved, 3, "; "))
	}
	return fmt.Sprintf("No clusters in %s; create one with: slipway create cluster demo%s", l.where(), operations.NamespaceFlag(l.m.namespace))
}

// clusterHints returns a line for each cluster in trouble, which may well be Available.
func clusterHints(ctx context.Context, l *lister, clusters []client.Object) (hints []string) {
	if command := l.startControllers(ctx, l.m, l.target); command != "" {
		return []string{"No controllers run, so this list may be outdated. Next: " + command}
	}
	found, err := findings.Read(ctx, l.m.client, l.query.Namespace, clusters, time.Now())
	if err != nil {
		return []string{"The clusters may have problems that this list does not show: " + operations.ErrorText(err)}
	}
	for _, cluster := range valuesOf[clusterv1.Cluster](clusters) {
		if summary := findings.Summary(found[client.ObjectKeyFromObject(&cluster)], l.now()); summary != "" {
			hints = append(hints, fmt.Sprintf("Cluster %s: %s; see: %s", cluster.Name, summary, whyCommandFor(cluster)))
		}
	}
	return hints
}

// addonsHint returns a line about add-ons that are not ready, which no column shows; empty if there are none.
func addonsHint(cluster clusterv1.Cluster) string {
	if !diagnosis.LacksAddons(&cluster) {
		return ""
	}
	return fmt.Sprintf("The Pod network, kube-proxy, CoreDNS or another add-on of %s is not ready; see: %s", cluster.Name, whyCommandFor(cluster))
}

func whyCommandFor(cluster clusterv1.Cluster) string {
	return shell.Command("slipway why cluster/%s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace))
}

// clusterRows formats the table of slipway get clusters.
func clusterRows(clusters []clusterv1.Cluster, withNamespace bool, now time.Time) [][]string {
	heading := []string{"NAME", "PHASE", "AVAILABLE", "CONTROL PLANE", "WORKERS", "VERSION", "AGE"}
	if withNamespace {
		heading = append([]string{"NAMESPACE"}, heading...)
	}
	rows := [][]string{heading}
	slices.SortFunc(clusters, func(a, b clusterv1.Cluster) int {
		return strings.Compare(a.Namespace+"/"+a.Name, b.Namespace+"/"+b.Name)
	})
	for _, cluster := range clusters {
		available := "Unknown"
		if condition := conditions.Find(cluster.Status.Conditions, clusterv1.AvailableCondition); condition != nil {
			available = string(condition.Status)
		}
		var controlPlane, workers, version string
		if counted := cluster.Status.ControlPlane; counted != nil {
			controlPlane, version = readyText(counted.ReadyReplicas, counted.DesiredReplicas), versionsText(counted.Versions)
		}
		if counted := cluster.Status.Workers; counted != nil {
			workers = readyText(counted.ReadyReplicas, counted.DesiredReplicas)
		}
		row := []string{
			cluster.Name, orDash(cluster.Status.Phase), available, orDash(controlPlane), orDash(workers), orDash(version), age(now, cluster.CreationTimestamp.Time),
		}
		if withNamespace {
			row = append([]string{cluster.Namespace}, row...)
		}
		rows = append(rows, row)
	}
	return rows
}

func readyText(ready, desired *int32) string {
	if desired == nil {
		return ""
	}
	return fmt.Sprintf("%d/%d", ptr.Deref(ready, 0), *desired)
}

func versionsText(versions []clusterv1.StatusVersion) string {
	var list []string
	for _, version := range versions {
		list = append(list, version.Version)
	}
	return strings.Join(list, ",")
}
