// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// RunOnAll runs a Drill or a Prune for each volume with a backup. The tasks of one Machine take turns, because each drill needs room there.
func (t Tasks) RunOnAll(ctx context.Context, action storagev1.Action, done func(summary string)) error {
	cluster := client.ObjectKeyFromObject(t.Cluster)
	list, err := Backups(ctx, t.Client, nil, cluster)
	machines, otherErr := t.machines(ctx)
	if err := cmp.Or(err, otherErr); err != nil {
		return err
	}
	var parts []part
	before := map[string][]int{}
	for _, entry := range List(machines...) {
		switch at := slices.IndexFunc(list, func(b volumetasks.Backup) bool { return b.Claim == entry.Claim }); {
		case !entry.InUse():
		case at < 0:
			done("Skipped " + entry.Claim + ": it has no backup")
		default:
			run := func(ctx context.Context, t Tasks) ([]string, error) {
				summary, err := t.Run(ctx, storagev1.VolumeTaskSpec{Action: action, Claim: entry.Claim})
				if err != nil {
					return nil, err
				}
				return []string{summary}, nil
			}
			parts = append(parts, part{name: entry.Claim, bytes: list[at].Bytes, after: before[entry.Machine], run: run})
			before[entry.Machine] = []int{len(parts) - 1}
		}
	}
	if len(parts) == 0 {
		return fmt.Errorf("no volume of Cluster %s has a backup; see: %s", t.Cluster.Name, backupsCommand(cluster))
	}
	return withRepetition(ctx, t.runAll(ctx, map[storagev1.Action]string{storagev1.Drill: "Drilling", storagev1.Prune: "Pruning"}[action], parts, done))
}
