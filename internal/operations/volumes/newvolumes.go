// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// NewVolumes returns the claims whose volumes lack the data of the backups in a list: because they are other volumes, or were emptied.
func (t Tasks) NewVolumes(ctx context.Context, list []volumetasks.Backup) (fresh, emptied []string, _ error) {
	machines, err := t.machines(ctx)
	for _, entry := range List(machines...) {
		switch earlier := volumetasks.EarlierOf(list, entry.Volume); {
		case !entry.InUse() || earlier.Backup == "":
		case earlier.Emptied:
			emptied = append(emptied, entry.Claim)
		default:
			fresh = append(fresh, entry.Claim)
		}
	}
	return fresh, emptied, err
}

// MarkNewVolumes changes the States that are HasData for NewVolumes.
func (t Tasks) MarkNewVolumes(ctx context.Context, list []volumetasks.Backup, states map[string]State) error {
	fresh, emptied, err := t.NewVolumes(ctx, list)
	for state, claims := range map[State][]string{NewVolume: fresh, Emptied: emptied} {
		for _, claim := range claims {
			if states[claim] == HasData {
				states[claim] = state
			}
		}
	}
	return err
}

// emptiedNote is no error, because a claim may be empty on purpose, and a restore that is repeated must then still succeed.
func (t Tasks) emptiedNote(skipped, emptied []string, b volumetasks.Backup, fromCluster string) string {
	return fmt.Sprintf("Skipped %s: the volume of %s was emptied, and lacks the data of the backup. `%s` restores that, and gives up the writes since",
		strings.Join(skipped, ", "), strings.Join(emptied, ", "), t.togetherCommand(b, fromCluster))
}

// NewVolumeError explains why a backup has not returned to some claims of its group, with both ways to continue.
func (t Tasks) NewVolumeError(claims []string, b volumetasks.Backup, fromCluster string) error {
	problem := "the volume of " + strings.Join(claims, ", ") + " is new or was emptied, and lacks the data of the backup"
	if fromCluster == "" || fromCluster == t.Cluster.Name {
		problem += ". If that is intended, run `" + volumetasks.AcceptCommand(t.Cluster.Namespace, t.Cluster.Name, claims[0]) + "`"
	}
	return fmt.Errorf("%s. To restore the backup and lose the writes to the new volume, run: %s", problem, t.togetherCommand(b, fromCluster))
}

// passedOver is empty unless the claim of a backup has a newer, provisional one. That has the latest writes if the new volume was intended.
func (t Tasks) passedOver(list []volumetasks.Backup, b volumetasks.Backup, fromCluster string) string {
	at := slices.IndexFunc(list, func(other volumetasks.Backup) bool {
		return other.Claim == b.Claim && other.Provisional && !other.Replaced && other.Time.After(b.Time)
	})
	if at < 0 {
		return ""
	}
	return fmt.Sprintf("%s also has a provisional backup of %s, which was made with a new or emptied volume. `%s` restores that one instead",
		b.Claim, list[at].Time.UTC().Format(time.RFC3339), t.togetherCommand(list[at], fromCluster))
}

// Accept makes a backup that states that the present volumes of its claims are intended, and returns its summary.
func (t Tasks) Accept(ctx context.Context, spec storagev1.VolumeTaskSpec) (string, error) {
	t.annotations = map[string]string{volumetasks.AcceptAnnotation: "true"}
	return t.Run(ctx, spec)
}
