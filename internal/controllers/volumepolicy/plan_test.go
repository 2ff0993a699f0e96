// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

func TestSchedule(t *testing.T) {
	saved := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	const backup, nothing = "create VolumeTask team/demo-backup-", "[]"
	at := func(zone string) storagev1.Schedule {
		return storagev1.Schedule{Every: "1d", At: "03:30", TimeZone: zone}
	}
	failure := func(s *Snapshot, stopped time.Time) {
		record := volumetasks.Record{Step: volumetasks.Failed, Since: s.Now.Add(-time.Minute), Stopped: stopped, Problem: "full"}
		record.Volumes = []volumetasks.Volume{{Old: corev1.PersistentVolume{Spec: corev1.PersistentVolumeSpec{ClaimRef: &corev1.ObjectReference{}}}}}
		record.Volumes[0].Old.Annotations = provisioned
		task := volumetasks.New(s.Cluster, volumetasks.ByPolicy, storagev1.VolumeTaskSpec{Claim: "shop/data", Action: storagev1.Backup})
		task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(record)}
		s.Tasks = append(s.Tasks, *task)
	}
	twoFailures := func(s *Snapshot) {
		failure(s, saved)
		failure(s, saved)
		s.Tasks[1].Spec.Claim = "shop/log"
		s.Machines[0].Annotations[volumes.RecordAnnotation] = volumes.Encode("a",
			[]volumes.Volume{{Name: "pvc-1", Claim: "shop/data"}, {Name: "pvc-2", Claim: "shop/log"}})
	}
	for name, test := range map[string]struct {
		change             func(*Snapshot)
		actions, condition string
	}{
		"current":               {func(*Snapshot) {}, nothing, "VolumesSaved"},
		"due":                   {func(s *Snapshot) { s.Now = saved.Add(24 * time.Hour) }, backup, "VolumesSaved"},
		"overdue":               {func(s *Snapshot) { s.Now = saved.Add(48 * time.Hour) }, backup, "VolumeBackupOverdue"},
		"overdue in a pause":    {func(s *Snapshot) { s.Now, s.Cluster.Spec.Paused = saved.Add(48*time.Hour), new(true) }, nothing, "VolumeBackupOverdue"},
		"failed":                {func(s *Snapshot) { failure(s, time.Time{}) }, backup, "shop/data has failed: full"},
		"failed after a stop":   {func(s *Snapshot) { failure(s, saved) }, nothing, "shop/data has failed: full"},
		"two failures":          {twoFailures, "", "shop/data has failed: full (the backups of shop/log have problems too)"},
		"lost key":              {func(s *Snapshot) { s.NewKey = "new" }, nothing, "demo-volume-key with the key of the backups is missing"},
		"first key":             {func(s *Snapshot) { s.NewKey, s.Machines = "new", nil }, "create Secret team/demo-volume-key", "No volume needs"},
		"mistyped rule":         {func(s *Snapshot) { s.Policy.Backups.Claims = []storagev1.ClaimRule{{Match: "shop/date*"}} }, nothing, "the rule shop/date*"},
		"unknown zone":          {func(s *Snapshot) { s.Now, s.Policy.Backups.Schedule = saved.Add(4*time.Hour), at("Berlin") }, backup, "UnknownTimeZone"},
		"before its time":       {func(s *Snapshot) { s.Now, s.Policy.Backups.Schedule = saved.Add(4*time.Hour), at("America/Lima") }, nothing, "VolumesSaved"},
		"missed":                {func(s *Snapshot) { s.Now, s.Policy.Backups.Schedule = saved.Add(20*time.Hour), at("America/Lima") }, backup, "VolumesSaved"},
		"deleted without moves": {func(s *Snapshot) { s.Machines[0].DeletionTimestamp = &metav1.Time{} }, nothing, "VolumesSaved"},
	} {
		s := Snapshot{Now: saved, Cluster: &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "demo"}}}
		s.Policy.Backups = &storagev1.Backups{Schedule: storagev1.Schedule{Every: "1d"}}
		s.Machines = []clusterv1.Machine{{ObjectMeta: metav1.ObjectMeta{Name: "a", Annotations: map[string]string{
			volumes.RecordAnnotation: volumes.Encode("a", []volumes.Volume{{Name: "pvc-1", Claim: "shop/data"}}),
			volumes.NotesAnnotation:  `{"claims":{"shop/data":{"volume":"pvc-1","since":"2026-01-01T00:00:00Z","backup":"b","saved":"2027-01-01T00:00:00Z"}}}`,
		}}}}
		test.change(&s)
		if got := Plan(s); !strings.Contains(fmt.Sprint(got.Actions), test.actions) || !strings.Contains(fmt.Sprint(got.Status.Conditions), test.condition) {
			t.Errorf("%s: %s", name, plan.Print(got, s.Now))
		}
	}
}

func TestTimesOfDay(t *testing.T) {
	for _, test := range []struct{ every, at, zone, after, want string }{
		{"1d", "03:30", "", "01-01 03:29", "01-01 03:30, 01-02 03:30"},
		{"1d", "00:10", "Pacific/Kiritimati", "01-01 10:09", "01-01 10:10, 01-02 10:10"},
		{"1d", "02:30", "Europe/Berlin", "03-27 00:00", "03-27 01:30, 03-28 01:30, 03-29 00:30"},  // 02:30 does not exist
		{"1d", "02:30", "Europe/Berlin", "10-30 00:00", "10-30 00:30, 10-31 01:30, 11-01 01:30"},  // it comes twice
		{"1d", "02:30", "America/New_York", "03-13 12:00", "03-14 06:30, 03-15 06:30"},            // it does not exist
		{"12h", "22:00", "Europe/Berlin", "10-30 12:00", "10-30 20:00, 10-31 09:00, 10-31 21:00"}, // the others keep their times too
		{"30m", "03:15", "Europe/Berlin", "10-31 00:20", "10-31 00:45, 10-31 01:15, 10-31 01:45, 10-31 02:15, 10-31 02:45"},
		{"7h", "03:00", "", "01-01 11:00", "01-01 17:00, 01-02 00:00, 01-02 03:00"},
		{"36h", "03:00", "", "01-01 11:00", "01-02 03:00, 01-03 03:00"},
		{"7d", "03:00", "Europe/Berlin", "03-20 11:00", "03-22 02:00, 03-29 01:00, 04-05 01:00"},
	} {
		slot, err := time.Parse("2006-01-02 15:04", "2027-"+test.after)
		var got []string
		for range strings.Count(test.want, ",") + 1 {
			slot = nextSlot(storagev1.Schedule{Every: test.every, At: test.at, TimeZone: test.zone}, &metav1.ObjectMeta{}, slot)
			got = append(got, slot.Format("01-02 15:04"))
		}
		if err != nil || strings.Join(got, ", ") != test.want {
			t.Errorf("%+v: got %q (%v)", test, got, err)
		}
	}
}

// TestNoGapIsOverdue passes both changes of the clocks, of which Lord Howe's is half an hour, and Santiago's at midnight.
func TestNoGapIsOverdue(t *testing.T) {
	for _, zone := range []string{"Europe/Berlin", "America/Santiago", "Australia/Lord_Howe"} {
		for _, every := range []string{"45m", "1h", "61m", "2h", "23h", "1d", "2d", "9999d"} {
			for _, at := range []string{"00:00", "02:15", "23:30"} {
				schedule := storagev1.Schedule{Every: every, At: at, TimeZone: zone}
				for slot := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC); slot.Year() == 2027; {
					next := nextSlot(schedule, &metav1.ObjectMeta{}, slot)
					if !next.After(slot) || next.Sub(slot) >= 2*volumetasks.Interval(schedule) {
						t.Fatalf("%+v: %s follows %s", schedule, next, slot)
					}
					slot = next
				}
			}
		}
	}
}
