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

// NewVolumes returns the claims whose volumes are new, and so lack the data of the backups in a list.
func (t Tasks) NewVolumes(ctx context.Context, list []volumetasks.Backup) (claims []string, _ error) {
	machines, err := t.machines(ctx)
	for _, entry := range List(machines...) {
		if _, isNew := volumetasks.LastGood(list, entry.Volume); isNew && entry.InUse() {
			claims = append(claims, entry.Claim)
		}
	}
	return claims, err
}

// MarkNewVolumes changes the States that are HasData for NewVolumes.
func (t Tasks) MarkNewVolumes(ctx context.Context, list []volumetasks.Backup, states map[string]State) error {
	claims, err := t.NewVolumes(ctx, list)
	for _, claim := range claims {
		if states[claim] == HasData {
			states[claim] = NewVolume
		}
	}
	return err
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
		return other.Claim == b.Claim && other.Provisional && other.Time.After(b.Time)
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
