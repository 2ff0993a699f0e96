// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/move"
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

func clusterHints(object client.Object) []string {
	cluster := *object.(*clusterv1.Cluster)
	return []string{certificatesHint(cluster), stoppedUpdateHint(cluster), addonsHint(cluster)}
}

// certificatesHint returns a line about certificates that a user has to renew; empty if there are none.
func certificatesHint(cluster clusterv1.Cluster) string {
	expiring := conditions.Find(cluster.Status.Conditions, clusterv1.CertificatesExpiringCondition)
	if expiring == nil || expiring.Status != metav1.ConditionTrue {
		return ""
	}
	state := "expire soon"
	if expiring.Reason == clusterv1.CertificatesExpiredReason {
		state = "have expired"
	}
	return fmt.Sprintf("Certificates of %s %s; see: %s", cluster.Name, state, whyCommandFor(cluster))
}

// stoppedUpdateHint returns a line about an update in place that waits for a user; empty if there is none. Such a cluster is usually available.
func stoppedUpdateHint(cluster clusterv1.Cluster) string {
	if !slices.ContainsFunc(cluster.Status.Conditions, diagnosis.AsksAboutUpdate) {
		return ""
	}
	return fmt.Sprintf("An update in place of %s has stopped; see: %s", cluster.Name, whyCommandFor(cluster))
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
