// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"fmt"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

var snapshotTime = time.Date(2027, 1, 2, 12, 0, 0, 0, time.UTC)

func savedAround(before, after string) (list []volumetasks.Backup) {
	for i, claim := range strings.Fields(after + " " + before) {
		list = append(list, volumetasks.Backup{ID: "5e0c7a31", Claim: claim, Time: snapshotTime.Add(time.Duration(len(strings.Fields(after))-i) * time.Minute)})
	}
	return list
}

func TestEndOfATotalLossCoversItsPlan(t *testing.T) {
	list := savedAround("s/data s/old", "s/young s/unbound s/early s/stays")
	p := Plan{machines: []*clusterv1.Machine{machineWith("a", "s/data", "s/cache", "s/scratch"), machineWith("w", "s/stays")}}
	p.Proposal = restore.Proposal{Snapshot: &restore.Snapshot{Time: snapshotTime}, Lost: []string{"a"}, Disks: []string{"a"}}
	p.assign(volumeops.Newest(list))
	record := &restore.Record{
		Proposal: p.Proposal, Volumes: &restore.Volumes{Claims: []string{"s/cache", "s/data"}},
		Before: &restore.Claims{Lost: []string{"s/cache", "s/data", "s/scratch"}, Kept: []string{"s/stays"}},
	}
	read := map[string]volumeops.State{
		"s/data": volumeops.NoMachine, "s/cache": volumeops.NoMachine, "s/unbound": volumeops.NoVolume, "s/early": volumeops.NewVolume, "s/stays": volumeops.HasData,
	}
	for want, states := range map[string]map[string]volumeops.State{
		"[s/data s/unbound s/young] [s/cache s/early s/scratch]":       read,
		"[s/data s/early s/unbound s/young] [s/cache s/old s/scratch]": nil,
	} {
		cluster, claims := &clusterv1.Cluster{ObjectMeta: named("prod")}, sortClaims(record, list, states)
		if got := fmt.Sprint(claims[returns], claims.missing()); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		end := fmt.Sprint(claims[returns], claims.notes(volumeops.Tasks{Cluster: cluster}, list), unsavedNotes(cluster, claims[unsaved], states))
		for _, row := range p.Parts(snapshotTime)[2:] {
			expectText(t, end, row[0])
		}
		if states != nil {
			expectText(t, end, "no such claim: s/old. The backups stay", "volume restore s/old --cluster prod", "restore s/early --cluster prod --from 5e0c7a31")
		}
	}
}

func TestSnapshotRestoreNamesItsClaimsAndRestoresNone(t *testing.T) {
	list := savedAround("s/discarded s/old s/fine", "s/young s/gone")
	record := &restore.Record{Before: &restore.Claims{
		Lost: []string{"s/discarded", "s/gone"}, Kept: []string{"s/fine", "s/moved", "s/young"}, Moved: []string{"s/moved"},
	}}
	record.Snapshot = &restore.Snapshot{Time: snapshotTime}
	claims := sortClaims(record, list, map[string]volumeops.State{"s/discarded": volumeops.NoMachine, "s/fine": volumeops.HasData, "s/moved": volumeops.HasData})
	end := fmt.Sprint(claims.notes(volumeops.Tasks{Cluster: &clusterv1.Cluster{ObjectMeta: named("prod")}}, list))
	got := fmt.Sprint(claims[returns], claims.missing())
	if got != "[] [s/discarded s/gone s/moved]" || strings.Contains(end, "s/fine") || strings.Contains(end, "s/old") {
		t.Errorf("got %s and %s", got, end)
	}
	expectText(t, end, "no longer in the cluster: s/young", "Not restored: s/discarded", "old folders: s/moved", "volume restore s/gone --cluster prod")
}
