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

	"k8s.io/client-go/tools/clientcmd"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/operations/recovery/backupcheck"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// backUpClusters writes the clusters of a management cluster without a data directory. It returns the size of the file, and the keys that it lacks.
func (t *tool) backUpClusters(ctx context.Context, target targetFlags, path string, recipients backup.Recipients, now time.Time,
) (int64, []backups.MissingKeys, error) {
	if err := backup.CheckNewMove(path); err != nil {
		return 0, nil, err
	}
	m, err := t.connect(ctx, target)
	if err != nil {
		return 0, nil, err
	}
	source, err := m.moveClient()
	if err != nil {
		return 0, nil, err
	}
	objects, err := move.Snapshot(ctx, source)
	if err != nil {
		return 0, nil, err
	}
	if len(objects) == 0 {
		return 0, nil, errors.New("the management cluster has no clusters, Hosts or classes; check --kubeconfig")
	}
	content := backup.Move{Created: now.UTC(), Slipway: t.wiring.Version, ManagementClusterID: m.id, Backup: true, Objects: objects}
	if err := backup.CreateMove(path, recipients, content); err != nil {
		return 0, nil, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return 0, nil, err
	}
	return info.Size(), backups.FindMissingKeys(objects), nil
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
	differences, err := backupcheck.Imported(ctx, t.newPlanner(m, planFlags{}), m.containerEngine(flags), report)
	if err != nil {
		return err
	}
	fmt.Fprintln(t.out, "Clusters from a backup or a forced import arrive paused. Resume them only if their former management cluster can never start again.")
	for _, d := range differences {
		fmt.Fprintln(t.out, "  "+terminal.EscapeLine(d.String()))
	}
	return nil
}
