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
	failure := func(s *Snapshot, stopped time.Time) {
		record := volumetasks.Record{Step: volumetasks.Failed, Since: s.Now.Add(-time.Minute), Stopped: stopped, Problem: "full"}
		record.Volumes = []volumetasks.Volume{{Old: corev1.PersistentVolume{Spec: corev1.PersistentVolumeSpec{ClaimRef: &corev1.ObjectReference{}}}}}
		task := volumetasks.New(s.Cluster, volumetasks.ByPolicy, storagev1.VolumeTaskSpec{Claim: "shop/data", Action: storagev1.Backup})
		task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(record)}
		s.Tasks = append(s.Tasks, *task)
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
		"lost key":              {func(s *Snapshot) { s.NewKey = "new" }, nothing, "demo-volume-key with the key of the backups is missing"},
		"first key":             {func(s *Snapshot) { s.NewKey, s.Machines = "new", nil }, "create Secret team/demo-volume-key", "No volume needs"},
		"mistyped rule":         {func(s *Snapshot) { s.Policy.Backups.Claims = []storagev1.ClaimRule{{Match: "shop/date*"}} }, nothing, "the rule shop/date*"},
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
