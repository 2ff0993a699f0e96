// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"strings"
	"testing"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const finding = "NewVolume The claim shop/0 has a new volume, without the data of its backup 5e0c7a31 of 2026-12-31T23:00:00Z"

func (s *shop) expect(t *testing.T, want string, present bool) {
	t.Helper()
	if got, _ := s.plan(); strings.Contains(got, want) != present {
		t.Errorf("%q must be present: %t; got %s", want, present, got)
	}
}

func (s *shop) setVolume(volume volumes.Volume) {
	volume.Claim = "shop/0"
	s.Machines[0].Annotations[volumes.RecordAnnotation] = volumes.Encode("a", []volumes.Volume{volume})
}

func (s *shop) compare(backup string) {
	s.search(false)
	s.Search.Earlier = map[string]volumes.Earlier{"pvc-0": {Backup: backup, Saved: start.Add(-time.Hour)}}
}

// end changes the record of the last task.
func (s *shop) end(change func(*volumetasks.Record)) {
	task := &s.Tasks[len(s.Tasks)-1]
	record := volumetasks.RecordOf(task)
	change(&record)
	task.Spec.Claim, record.Volumes[0].Old.Name, record.Volumes[0].Old.Spec.ClaimRef.Name = "shop/0", "pvc-0", "0"
	task.Annotations[volumetasks.RecordAnnotation] = records.Encode(record)
}

// startedEarly returns a shop whose claim has got a new volume, which the schedule has saved.
func startedEarly(t *testing.T) *shop {
	s := newShop()
	s.Policy.Backups = &storagev1.Backups{Schedule: storagev1.Schedule{Every: "9999d"}}
	s.setVolume(volumes.Volume{Name: "pvc-before"})
	s.search(false)
	s.expect(t, searching, false)
	s.setVolume(volumes.Volume{Name: "pvc-0"})
	s.expect(t, searching, true)
	s.compare("5e0c7a31")
	s.expect(t, finding, true)
	s.add(storagev1.Backup, volumetasks.Record{Step: volumetasks.Succeeded, Saved: start}, "")
	s.Search = volumetasks.Job{} // another process
	s.expect(t, finding, true)
	s.expect(t, "create VolumeTask", false)
	return s
}

func TestNewVolumeIsAFindingUntilItsRestore(t *testing.T) {
	s := startedEarly(t)
	s.Now = start.Add(time.Minute)
	s.add(storagev1.Restore, volumetasks.Record{Step: volumetasks.Starting, Switched: true}, "")
	s.end(func(*volumetasks.Record) {})
	s.setVolume(volumes.Volume{Name: "pvc-0", Restored: true, Switched: s.Now})
	s.compare("")
	s.expect(t, finding, true) // it can still be reverted
	s.end(func(r *volumetasks.Record) { r.Step = volumetasks.Succeeded })
	s.expect(t, finding, false)
	s.expect(t, "create VolumeTask team/demo-backup", true)
}

func TestNewVolumeCanBeIntended(t *testing.T) {
	s := startedEarly(t)
	s.compare("5e0c7a31")
	s.add(storagev1.Backup, volumetasks.Record{Step: volumetasks.Failed}, "").Annotations[volumetasks.AcceptAnnotation] = "true"
	s.end(func(*volumetasks.Record) {})
	s.expect(t, finding, true)
	s.end(func(r *volumetasks.Record) { r.Step = volumetasks.Succeeded })
	s.expect(t, finding, false)
	s.Tasks = nil
	if s.expect(t, finding, false); len(newState(s.Snapshot).nextSearch().Unsettled) > 0 {
		t.Error("each search reads the store again")
	}

	s = startedEarly(t)
	s.Policy.Backups.Claims = []storagev1.ClaimRule{{Match: "shop/*", Skip: true}}
	s.expect(t, finding, false)
}

func TestEmptiedVolumeIsAFindingUntilADecision(t *testing.T) {
	const emptied = "NewVolume The claim shop/0 was emptied, and lacks the data of its backup 5e0c7a31"
	for _, decision := range []string{"accept", "restore"} {
		s := newShop()
		s.Policy.Backups = &storagev1.Backups{Schedule: storagev1.Schedule{Every: "9999d"}}
		s.setVolume(volumes.Volume{Name: "pvc-0", Restored: true, Switched: start.Add(-time.Hour)})
		s.compare("")
		s.expect(t, emptied, false)
		s.add(storagev1.Backup, volumetasks.Record{Step: volumetasks.Succeeded, Saved: start}, "")
		s.end(func(r *volumetasks.Record) { r.Volumes[0].Emptied = volumes.Earlier{Backup: "5e0c7a31", Emptied: true} })
		s.expect(t, emptied, true)
		s.Tasks, s.Now = nil, start.Add(time.Minute)
		s.setVolume(volumes.Volume{Name: "pvc-0", Restored: true, Switched: start.Add(time.Second)}) // a move
		s.expect(t, emptied, true)
		if decision == "restore" {
			s.add(storagev1.Restore, volumetasks.Record{Step: volumetasks.Starting, Switched: true}, "")
			s.end(func(*volumetasks.Record) {})
			s.setVolume(volumes.Volume{Name: "pvc-0", Restored: true, Switched: s.Now, RestoredAt: s.Now})
			s.expect(t, emptied, true) // it can still be reverted
		} else {
			s.add(storagev1.Backup, volumetasks.Record{Step: volumetasks.Cleaning, Saved: s.Now}, "")
		}
		s.end(func(r *volumetasks.Record) { r.Step = volumetasks.Succeeded })
		s.expect(t, "NewVolume", false)
		s.expect(t, "create VolumeTask team/demo-backup", decision == "restore")
	}
}
