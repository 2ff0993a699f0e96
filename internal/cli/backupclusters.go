// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/move"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// backUpClusters writes the clusters of a management cluster without a data directory. It returns the size of the file.
func (t *tool) backUpClusters(ctx context.Context, target targetFlags, path string, recipients backup.Recipients, now time.Time) (int64, error) {
	if err := backup.CheckNewMove(path); err != nil {
		return 0, err
	}
	m, err := t.connect(ctx, target)
	if err != nil {
		return 0, err
	}
	source, err := m.moveClient()
	if err != nil {
		return 0, err
	}
	objects, err := move.Snapshot(ctx, source)
	if err != nil {
		return 0, err
	}
	if len(objects) == 0 {
		return 0, errors.New("the management cluster has no clusters, Hosts or classes; check --kubeconfig")
	}
	content := backup.Move{Created: now.UTC(), Slipway: t.wiring.Version, ManagementClusterID: m.id, Backup: true, Objects: objects}
	if err := backup.CreateMove(path, recipients, content); err != nil {
		return 0, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// noteOtherKubeconfig keeps a user from backing up only the empty data directory after a pivot.
func noteOtherKubeconfig(home string, p *progress) {
	standard, _ := datadir.DefaultHome()
	given := os.Getenv(clientcmd.RecommendedConfigPathEnvVar)
	if home == "" && given != "" && !slices.Contains(filepath.SplitList(given), filepath.Join(standard, "kubeconfig")) {
		p.println("Note: this backs up slipway up; for the management cluster of $KUBECONFIG, add --kubeconfig.")
	}
}

// compareImported prints how the machines of the clusters from a backup have changed since.
func (t *tool) compareImported(ctx context.Context, m *managementCluster, flags targetFlags, report move.Report) error {
	differences, err := t.compareWithBackup(ctx, m, m.containerEngine(flags))
	if err != nil {
		return fmt.Errorf("the clusters are imported and paused, but were not compared with their machines: %w", err)
	}
	clusters := &clusterv1.ClusterList{}
	if err := m.client.List(ctx, clusters); err != nil {
		return fmt.Errorf("list Clusters: %w", err)
	}
	fmt.Fprintln(t.out, "Clusters from a backup or a forced import arrive paused. Resume them only if their former management cluster can never start again.")
	for _, cluster := range clusters.Items {
		root := move.Ref{Kind: clustertree.ClusterKind.Kind, Namespace: cluster.Namespace, Name: cluster.Name}
		imported := slices.ContainsFunc(report.Results, func(result move.Result) bool { return result.Root == root && result.State == move.Moved })
		if !imported || !ptr.Deref(cluster.Spec.Paused, false) { // the user may have resumed it after an earlier import
			continue
		}
		d := backupDifference{cluster: types.NamespacedName{Namespace: root.Namespace, Name: root.Name}}
		if at := slices.IndexFunc(differences, func(other backupDifference) bool { return other.cluster == d.cluster }); at >= 0 {
			d = differences[at]
		}
		d.moved = false // the engine still names the lost management cluster
		fmt.Fprintln(t.out, "  "+terminal.EscapeLine(d.text()))
	}
	return nil
}
