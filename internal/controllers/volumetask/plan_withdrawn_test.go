// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/safety/replay"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// overwriting returns a restore with --overwrite in a step, with both copies, and with the claim on one of them.
func overwriting(t *testing.T, step volumetasks.Step, on side) Snapshot {
	s := snapshotWith(t, "Move", "Restore, restore: {overwrite: true}")
	if step == volumetasks.Checking {
		return s
	}
	before := newState(s)
	record, live := &before.record, &s.Workload.Value
	record.Step, record.Since, record.Switched, record.From.ID = step, s.Now, on == newCopy, "5e0c7a31"
	record.Target = volumetasks.Place{Machine: "b", Node: "b", Host: "b"}
	if on == newCopy {
		live.Volumes[0] = *before.manifest(record.Volumes[0], on)
		live.Volumes[0].UID, live.Claims[0].Status.Phase = "next", "Bound"
	}
	keeper := before.manifest(record.Volumes[0], on.other())
	keeper.Name, keeper.UID, keeper.Spec.PersistentVolumeReclaimPolicy = before.keeperName(record.Volumes[0], on.other()), "k", "Retain"
	live.Volumes = append(live.Volumes, *keeper)
	s.Task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(*record)}
	return s
}

// throughBackup returns a task as it is after the restore of a management backup.
func throughBackup(t *testing.T, task *storagev1.VolumeTask) *storagev1.VolumeTask {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(task)
	object, restored := &unstructured.Unstructured{Object: fields}, &storagev1.VolumeTask{}
	object.SetGroupVersionKind(kind)
	replay.Withdraw(object)
	if err != nil || runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, restored) != nil {
		t.Fatal("the task cannot be converted")
	}
	return restored
}

func TestTaskFromABackupOverwritesNothing(t *testing.T) {
	for _, test := range []struct {
		step            volumetasks.Step
		on              side
		revert          bool
		usual, restored string
	}{
		{volumetasks.Checking, oldCopy, false, "checking the size", "Blocked it has returned from a backup"},
		{volumetasks.Copying, oldCopy, false, "works on it", "its next step is Reverting"},
		{volumetasks.Stopping, oldCopy, false, "no Pod may start until the switch", "its next step is Reverting"},
		{volumetasks.Finishing, oldCopy, false, "its next step is Switching", "its next step is Reverting"},
		{volumetasks.Switching, oldCopy, false, "its claim gets the new copy", "its next step is Reverting"},
		{volumetasks.Starting, newCopy, true, "checking the old copy", "checking the new copy"},
		{volumetasks.Cleaning, newCopy, false, "saving the data that", "without a new request; the unused copy stays"},
		{volumetasks.Reverting, newCopy, true, "a user has given the new copy up", "the unused copy stays"},
	} {
		s := overwriting(t, test.step, test.on)
		s.Task.Spec.Revert, s.Workload.Value.Pods = test.revert, nil
		expectPlan(t, s, test.usual)
		s.Task = throughBackup(t, s.Task)
		expectPlan(t, s, test.restored)
		for _, action := range Plan(s).Actions {
			if action.Target().Kind != kind.Kind {
				t.Errorf("%s changes the cluster: %v", test.step, action)
			}
		}
		if s.Task.Spec.Revert = test.revert; test.revert { // a new request
			expectPlan(t, s, test.usual)
		}
	}
}

func TestRestoredVolumeIsMarked(t *testing.T) {
	if volume, _ := volumes.From(&overwriting(t, volumetasks.Starting, newCopy).Workload.Value.Volumes[0]); !volume.Restored {
		t.Error("the volume of a restore would count as new")
	}
}
