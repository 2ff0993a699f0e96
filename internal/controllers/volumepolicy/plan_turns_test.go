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
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

var (
	start       = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	provisioned = map[string]string{"pv.kubernetes.io/provisioned-by": volumes.Provisioner}
)

// shop is a cluster whose one Machine has the claims shop/0 to shop/3.
type shop struct{ Snapshot }

func newShop() *shop {
	s := &shop{Snapshot{Now: start, Cluster: &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "demo"}}}}
	var list []volumes.Volume
	for i := range 4 {
		list = append(list, volumes.Volume{Name: fmt.Sprint("pvc-", i), Claim: fmt.Sprint("shop/", i)})
	}
	s.Machines, s.Jobs = make([]clusterv1.Machine, 1), map[string]volumetasks.Job{}
	machine := &s.Machines[0]
	machine.Name, machine.Annotations = "a", map[string]string{volumes.RecordAnnotation: volumes.Encode("a", list)}
	machine.Spec.InfrastructureRef.APIGroup = hostsv1.GroupVersion.Group
	machine.Spec.InfrastructureRef.Kind, machine.Spec.ProviderID = hostsv1.HostMachineKind, "host://a"
	return s
}

// add gives the next claim a task, which is in its step since the start.
func (s *shop) add(action storagev1.Action, record volumetasks.Record, stopped string) *storagev1.VolumeTask {
	name := fmt.Sprint(len(s.Tasks))
	task := volumetasks.New(s.Cluster, volumetasks.ByPolicy, storagev1.VolumeTaskSpec{Claim: "shop/" + name, Action: action})
	task.Name, task.CreationTimestamp, task.Status.Step = name, metav1.NewTime(start), string(record.Step)
	record.Since, record.Volumes = start, []volumetasks.Volume{{Backup: "b"}}
	record.Volumes[0].Old.Name, record.Volumes[0].Old.Spec.ClaimRef = "pvc-"+name, &corev1.ObjectReference{Namespace: "shop", Name: name}
	if record.Volumes[0].Old.Annotations = provisioned; stopped != "" {
		record.Stopped = start
		task.Status.Conditions = &[]metav1.Condition{
			{Type: storagev1.PodsStoppedCondition, Status: metav1.ConditionTrue, Reason: stopped, LastTransitionTime: metav1.NewTime(start)},
		}
	}
	if record.Step != volumetasks.Checking {
		task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(record)}
	}
	s.Tasks = append(s.Tasks, *task)
	return &s.Tasks[len(s.Tasks)-1]
}

// plan applies the notes first, and returns the other actions with the status.
func (s *shop) plan() (text string, next plan.Plan[Status]) {
	for _, action := range Plan(s.Snapshot).Actions {
		if apply, ok := action.(plan.Apply); ok {
			s.Machines[0].Annotations[volumes.NotesAnnotation] = apply.Object.GetAnnotations()[volumes.NotesAnnotation]
		} else if action.Target().Kind == clusterv1.MachineKind {
			delete(s.Machines[0].Annotations, volumes.NotesAnnotation)
		}
	}
	next = Plan(s.Snapshot)
	return fmt.Sprint(next.Actions, next.Status.Conditions), next
}

// await follows the rechecks alone, so a plan that forgets one fails.
func (s *shop) await(text string) time.Duration {
	for {
		got, next := s.plan()
		if strings.Contains(got, text) {
			return s.Now.Sub(start)
		} else if !next.Recheck.After(s.Now) {
			return -1
		}
		s.Now = next.Recheck
	}
}

func TestNoTaskHoldsUpOthersForLong(t *testing.T) {
	type earlier struct {
		step             volumetasks.Step
		blocked, running bool
		stopped          string
	}
	slow, down := earlier{step: volumetasks.Copying, running: true}, earlier{step: volumetasks.Starting, blocked: true, stopped: storagev1.PodsNotReadyReason}
	for name, test := range map[string]struct {
		tasks []earlier
		want  time.Duration
	}{
		"blocked at first":      {[]earlier{{step: volumetasks.Checking, blocked: true}}, 0},
		"blocked later":         {[]earlier{{step: volumetasks.Cleaning, blocked: true}, {step: volumetasks.Reverting, blocked: true}}, 0},
		"waiting for Jobs":      {[]earlier{{step: volumetasks.Checking}, {step: volumetasks.Copying}, {step: volumetasks.Copying}}, 10 * time.Second},
		"Pods must stay ready":  {[]earlier{{step: volumetasks.Starting}}, 10 * time.Second},
		"slow":                  {[]earlier{slow}, time.Minute},
		"three are slow":        {[]earlier{slow, slow, slow}, 16 * time.Minute},
		"one application down":  {[]earlier{down}, time.Minute},
		"two applications down": {[]earlier{down, down}, 4 * time.Minute},
	} {
		for _, action := range []storagev1.Action{storagev1.Backup, storagev1.Move} {
			s := newShop()
			if action == storagev1.Move {
				s.Policy.MoveWithRollouts, s.Machines[0].DeletionTimestamp = true, new(metav1.NewTime(start))
			} else {
				s.Policy.Backups = &storagev1.Backups{Claims: []storagev1.ClaimRule{{Match: "*/*", Consistency: storagev1.ConsistencyStop}}}
			}
			for _, e := range test.tasks {
				task := s.add(action, volumetasks.Record{Step: e.step}, e.stopped)
				task.Status.Blocked, s.Jobs[task.Name] = e.blocked, volumetasks.Job{Running: e.running}
			}
			if got := s.await("create VolumeTask"); got != test.want {
				t.Errorf("%s: the next %s begins after %s, want %s", name, action, got, test.want)
			}
		}
	}
}

func TestFailedFreezeIsRepeatedLater(t *testing.T) {
	for at, want := range map[string]time.Duration{"": 5 * time.Minute, "00:02": 2 * time.Minute} {
		s := newShop()
		s.Policy.Backups = &storagev1.Backups{Schedule: storagev1.Schedule{At: at}, Claims: []storagev1.ClaimRule{{Match: "shop/0"}, {Match: "*/*", Skip: true}}}
		s.add(storagev1.Backup, volumetasks.Record{Step: volumetasks.Failed, Consistency: storagev1.ConsistencyFreeze, Figures: []string{"first pass"}}, "")
		if got := s.await("create VolumeTask"); got != want {
			t.Errorf("at %q: after %s, want %s", at, got, want)
		}
	}
}

func TestJobStopsNoScheduleSilently(t *testing.T) {
	for name, test := range map[string]struct {
		creator string
		record  volumetasks.Record
		want    string
	}{
		"a user's backup is blocked": {volumetasks.ByCommand, volumetasks.Record{Step: volumetasks.Checking}, "create VolumeTask"},
		"its own is blocked": {volumetasks.ByPolicy, volumetasks.Record{Step: volumetasks.Copying},
			"VolumeBackupFailed The backup of shop/0 is blocked: Job"},
		"it has frozen the Job": {volumetasks.ByPolicy, volumetasks.Record{Step: volumetasks.Succeeded, Saved: start, Problem: "Job dump"},
			"VolumeBackupFailed The backup of shop/0 is saved, but not all went well: Job"},
	} {
		s := newShop()
		s.Policy.Backups = &storagev1.Backups{Claims: []storagev1.ClaimRule{{Match: "shop/0"}, {Match: "*/*", Skip: true}}}
		task := s.add(storagev1.Backup, test.record, "")
		task.Labels[volumetasks.CreatorLabel], task.Status.Blocked, task.Status.Message = test.creator, !test.record.Step.Ended(), "Job dump"
		if got, _ := s.plan(); !strings.Contains(got, test.want) || test.creator == volumetasks.ByPolicy && strings.Contains(got, "create VolumeTask") {
			t.Errorf("%s: want %q, got %s", name, test.want, got)
		}
	}
}

func TestOtherActionsAreNoBackups(t *testing.T) {
	s := newShop()
	s.Policy.Backups = &storagev1.Backups{}
	s.add(storagev1.Drill, volumetasks.Record{Step: volumetasks.Succeeded, Saved: start}, "")
	s.add(storagev1.Restore, volumetasks.Record{Step: volumetasks.Succeeded, Saved: start}, "")
	blocked := s.add(storagev1.Prune, volumetasks.Record{Step: volumetasks.Checking}, "")
	blocked.Labels[volumetasks.CreatorLabel], blocked.Status.Blocked, s.Now = volumetasks.ByCommand, true, start.Add(time.Minute)
	if got, _ := s.plan(); strings.Contains(s.Machines[0].Annotations[volumes.NotesAnnotation], "backup") || !strings.Contains(got, "create VolumeTask") ||
		strings.Contains(got, storagev1.VolumeTaskBlockedReason) {
		t.Errorf("got %s with %v", got, s.Machines[0].Annotations)
	}
}

func TestPolicyHasNoEffectWithAnotherProvider(t *testing.T) {
	s := newShop()
	s.Policy.Backups, s.Machines[0].Annotations = &storagev1.Backups{}, map[string]string{}
	s.Cluster.Spec.InfrastructureRef.Kind, s.Machines[0].Spec.InfrastructureRef.Kind = "AWSCluster", "AWSMachine"
	if got, _ := s.plan(); !strings.Contains(got, "has no effect") || !strings.Contains(got, "CSI driver") {
		t.Errorf("got %s", got)
	}
}
