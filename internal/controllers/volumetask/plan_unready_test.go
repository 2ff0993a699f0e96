// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/reach"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const overwrite = "Restore, restore: {overwrite: true}"

// failSource does what Kubernetes does when the kubelet of Node a is silent.
func failSource(live *Workload) {
	live.Nodes[0].Status.Conditions = nil
	if live.Pods[0].Spec.NodeName == "a" {
		live.Pods[0].Status.Conditions = nil
	}
}

// runJob ends the job that the next plan starts.
func runJob(t *testing.T, s *Snapshot, verb volumetasks.Verb, problem string) {
	t.Helper()
	operation, _ := Plan(*s).Actions[0].(plan.Operate)
	run, _ := operation.Operation.(volumetasks.Run)
	if run.Verb != verb {
		t.Fatalf("want %q, got %+v", verb, Plan(*s).Actions)
	}
	s.Job = volumetasks.Job{Verb: verb, Inputs: run.Inputs, Ended: s.Now, Err: problem}
}

func (r *running) runJob(t *testing.T, verb volumetasks.Verb, problem string) {
	t.Helper()
	r.snapshot()
	runJob(t, &r.Snapshot, verb, problem)
}

func TestSourceNeedsOnlyItsAgent(t *testing.T) {
	for _, changes := range [][]string{{}, {"Move}}", stopBackup}} {
		s := snapshotWith(t, changes...)
		s.Task.Finalizers = []string{storagev1.VolumeTaskFinalizer}
		failSource(&s.Workload.Value)
		runJob(t, &s, volumetasks.Prepare, "")
		expectPlan(t, s, "its next step is Copying")
		expectPlan(t, s, map[int]string{0: `\"pods\":1`, 2: `\"consistency\":\"Freeze\",\"insteadOf\":\"Stop\"`}[len(changes)])
		s.Job.Err, s.Job.Silent = "no route", true
		expectPlan(t, s, "Blocked Machine a with the volume is not ready, and does not answer (no route)")
		s.Workload.Value.Nodes[0].Status.Conditions = s.Workload.Value.Nodes[1].Status.Conditions
		expectPlan(t, s, "Acting checking the size")
	}
}

// stopping returns a task on a source without a kubelet, whose claim has no volume any more.
func stopping(t *testing.T, changes ...string) *running {
	r := runningAt(t, volumetasks.Stopping, append(changes, "uid: p}", "uid: p, ownerReferences: [{kind: StatefulSet, controller: true}]}")...)
	failSource(r.live)
	r.record.Hold, r.live.Holds = 0, nil
	r.expect(t, "delete PersistentVolume pvc-1")
	r.live.Volumes = r.live.Volumes[1:]
	return r
}

func TestPodVanishesOnlyAfterItsContainers(t *testing.T) {
	r := stopping(t, "containers: [{}]", "terminationGracePeriodSeconds: 9")
	r.expect(t, `"Immediately":false`)
	r.live.Pods[0].DeletionTimestamp = &metav1.Time{Time: r.Now.Add(-time.Hour)} // evicted long ago
	r.expect(t, `"Grace":9000000000`)
	r.runJob(t, volumetasks.Fence, "no route")
	r.expect(t, "its containers may still write: no route")
	r.Job.Err = ""
	r.expect(t, `\"fenced\":true`)
	r.record.Fenced = true
	r.expect(t, `"Immediately":true`)
	r.live.Pods = nil
	r.expect(t, "its next step is Finishing")
	r.record.Fenced, r.Job = false, volumetasks.Job{} // a Pod that was deleted by force may run too
	r.expect(t, string(volumetasks.Fence))
}

func TestRestoreGoesOnWithoutAFence(t *testing.T) {
	r := stopping(t, "Move", overwrite)
	r.live.Pods[0].DeletionTimestamp = &metav1.Time{Time: r.Now.Add(-time.Hour)}
	r.runJob(t, volumetasks.Fence, "no route")
	r.expect(t, "so switch it off")
	r.record.Unfenced = true
	r.expect(t, `"Immediately":true`)
}

func TestKubeletDiesBeforeTheHold(t *testing.T) {
	for want, changes := range map[string][]string{"its source accepts no hold": {}, `\"insteadOf\":\"Stop\"`: {"Move}}", stopBackup}} {
		r := runningAt(t, volumetasks.Stopping, changes...)
		r.live.Holds[0].Status.StartTime = nil
		failSource(r.live)
		r.expect(t, want)
	}
}

func TestEachConsistencyHasAnotherWay(t *testing.T) {
	r := runningAt(t, volumetasks.Copying, "Move}}", stopBackup)
	failSource(r.live)
	r.Policy.Spec.Backups.Claims = []storagev1.ClaimRule{{Match: "*/*", Commands: &storagev1.Commands{Container: "db", Before: []string{"dump"}}}}
	r.live.Pods[0].Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "db", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}
	r.record.Step, r.record.Consistency = volumetasks.Finishing, storagev1.ConsistencyCommands
	r.runJob(t, volumetasks.LastPass, "containerd is dead")
	r.expect(t, `\"consistency\":\"Freeze\",\"insteadOf\":\"Commands\"`)
	r.record.Consistency, r.record.InsteadOf = storagev1.ConsistencyFreeze, storagev1.ConsistencyCommands
	r.runJob(t, volumetasks.LastPass, "no room")
	r.expect(t, "its next step is Reverting")
	r.record.InsteadOf = storagev1.ConsistencyStop
	r.expect(t, `\"consistency\":\"Stop\",\"freezeProblem\":\"no room\"`)
	r.record.Step, r.record.Consistency, r.record.InsteadOf, r.record.FreezeProblem = volumetasks.Copying, storagev1.ConsistencyStop, "", "no room"
	r.runJob(t, volumetasks.FirstPass, "")
	r.expect(t, "its next step is Stopping")
}

func TestRestoreSavesWhatItReplaces(t *testing.T) {
	r := switched(t, "Move", overwrite)
	r.record.Step, r.live.Volumes = volumetasks.Cleaning, r.live.Volumes[:2]
	r.live.Volumes[1].Annotations = nil
	ready := r.live.Nodes[0].Status.Conditions
	r.runJob(t, volumetasks.SaveOld, "the store is full")
	r.expect(t, "the unused copy stays") // no attempt helps without a policy
	r.Policy = &storagev1.VolumePolicy{Spec: storagev1.VolumePolicySpec{Backups: &storagev1.Backups{}}}
	r.expect(t, "Waiting the replaced data is not saved yet")
	r.Now = r.Now.Add(savePause)
	r.expect(t, string(volumetasks.SaveOld))
	r.Now = r.Now.Add(time.Minute)
	r.expect(t, "could not be saved: the store is full; the unused copy stays")
	failSource(r.live)
	r.expect(t, "the unused copy stays")
	r.Job.Silent = true
	r.expect(t, "let the Machine go with: slipway volume discard a")
	r.Job = volumetasks.Job{}
	machines := r.Machines
	r.Machines = machines[1:]
	r.expect(t, string(volumetasks.ConfirmNew))
	r.Machines, machines[0].Annotations = machines, map[string]string{volumes.ConsentAnnotation: "pvc-1"}
	r.expect(t, string(volumetasks.ConfirmNew))
	r.live.Nodes[0].Status.Conditions = ready // it has returned in time
	r.runJob(t, volumetasks.SaveOld, "")
	r.expect(t, `\"oldSaved\":true`)
	r.record.OldSaved = true
	r.expect(t, string(volumetasks.ConfirmNew))
}

func TestDataGoesOnlyToANodeThatItsPeersReach(t *testing.T) {
	cutOff := corev1.NodeCondition{Type: corev1.NodeNetworkUnavailable, Status: corev1.ConditionFalse, Reason: reach.NoPeerReason, Message: "allow UDP"}
	s := snapshotWith(t, "Move", overwrite)
	s.Workload.Value.Residents["a"] = nil
	s.Workload.Value.Nodes[0].Status.Conditions = append(s.Workload.Value.Nodes[0].Status.Conditions, cutOff)
	if targets, _ := newState(s).targets(); strings.Join(targets, " ") != "b" {
		t.Errorf("the targets are %q", targets)
	}
	r := switched(t, "Move", overwrite)
	r.live.Nodes[1].Status.Conditions = append(r.live.Nodes[1].Status.Conditions, cutOff)
	r.expect(t, "Waiting waiting on Node b for Pod db-0 (its Node is not reached by the other Nodes: allow UDP)")
	r.record.Step, r.live.Volumes = volumetasks.Cleaning, r.live.Volumes[:2]
	r.live.Volumes[1].Annotations = nil
	r.expect(t, "Machine b has failed after the switch")
}

func TestBriefFailureChangesNoConsistency(t *testing.T) {
	r := runningAt(t, volumetasks.Copying, "Move}}", stopBackup)
	r.runJob(t, volumetasks.FirstPass, "")
	r.live.Nodes[0].Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, LastTransitionTime: metav1.Time{Time: r.Now}}}
	r.expect(t, `\"insteadOf\":\"Stop\"`) // a user does not wait
	reboot := hostcare.Record{Step: hostcare.Verifying, Since: r.Now, Host: "a", Run: "1"}
	r.Machines[0].Annotations = map[string]string{hostcare.RecordAnnotation: records.Encode(reboot)}
	r.expect(t, "Waiting the host of Machine a reboots")
	r.Machines[0].Annotations, r.Task.Labels = nil, map[string]string{volumetasks.CreatorLabel: volumetasks.ByPolicy}
	r.expect(t, "Waiting waiting up to 3m0s for Node a")
	checking := r.Snapshot
	checking.Task = r.Task.DeepCopy()
	checking.Task.Annotations = nil
	expectPlan(t, checking, "Waiting waiting up to 3m0s for Node a")
	r.Now = r.Now.Add(kubeletPatience)
	r.expect(t, `\"insteadOf\":\"Stop\"`)
}

func TestScheduleEndsNoPodThatCannotReturn(t *testing.T) {
	for _, step := range []volumetasks.Step{volumetasks.Copying, volumetasks.Stopping} {
		r := runningAt(t, step, "Move}}", stopBackup)
		r.record.FreezeProblem, r.Task.Labels = "no room", map[string]string{volumetasks.CreatorLabel: volumetasks.ByPolicy}
		failSource(r.live)
		if step == volumetasks.Copying {
			r.runJob(t, volumetasks.FirstPass, "")
		} else {
			r.live.Holds[0].Status.StartTime = nil
		}
		r.expect(t, "its next step is Reverting")
	}
}

func TestRestoreFencesANodeThatFailsDuringTheStop(t *testing.T) {
	r := runningAt(t, volumetasks.Stopping, "Move", overwrite)
	failSource(r.live)
	r.live.Pods[0].DeletionTimestamp = &metav1.Time{Time: r.Now}
	r.expect(t, string(volumetasks.Fence))
	r.record.Fenced = true
	r.expect(t, `"Immediately":true`)
}

func TestBlockedUpdateHoldsNoTask(t *testing.T) {
	for blocked, want := range map[bool]string{false: "is being updated", true: "Acting checking the size"} {
		s := snapshotWith(t)
		s.Task.Finalizers = []string{storagev1.VolumeTaskFinalizer}
		update := inplace.Record{ID: "id", Change: "change", Step: inplace.Draining, Since: s.Now, Blocked: blocked}
		s.Machines[0].Annotations = map[string]string{inplace.RecordAnnotation: records.Encode(update)}
		expectPlan(t, s, want)
	}
}

func TestBlockedUpdateLeavesATarget(t *testing.T) {
	for blocked, want := range map[bool]string{false: "", true: "b"} {
		s := snapshotWith(t)
		update := inplace.Record{ID: "id", Change: "change", Step: inplace.Draining, Since: s.Now, Blocked: blocked}
		s.Machines[1].Annotations = map[string]string{inplace.RecordAnnotation: records.Encode(update)}
		if targets, _ := newState(s).targets(); strings.Join(targets, " ") != want {
			t.Errorf("blocked: %t; the targets are %q", blocked, targets)
		}
	}
}

func TestBackupFreezesOnANodeWithoutANetwork(t *testing.T) {
	s := snapshotWith(t, "Move}}", stopBackup)
	s.Task.Finalizers = []string{storagev1.VolumeTaskFinalizer}
	s.Workload.Value.Nodes[0].Spec.Taints = []corev1.Taint{{Key: corev1.TaintNodeNetworkUnavailable, Effect: corev1.TaintEffectNoSchedule}}
	runJob(t, &s, volumetasks.Prepare, "")
	expectPlan(t, s, `\"consistency\":\"Freeze\",\"insteadOf\":\"Stop\"`)
}
