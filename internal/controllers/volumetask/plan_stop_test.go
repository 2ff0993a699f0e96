// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// running is a task in a step, with its lock, its keepers, and from the step Stopping on its hold.
type running struct {
	Snapshot
	record volumetasks.Record
	live   *Workload
}

func runningAt(t *testing.T, step volumetasks.Step, changes ...string) *running {
	t.Helper()
	r := &running{Snapshot: snapshotWith(t, changes...)}
	s := newState(r.Snapshot)
	s.record.Step, s.record.Since, s.record.Pods, r.live = step, r.Now, 1, &r.Workload.Value
	if s.switches() {
		s.record.Target = volumetasks.Place{Machine: "b", Node: "b", Host: "b"}
	}
	r.live.Claims[0].Annotations, r.live.Claims[0].Status.Phase = map[string]string{volumetasks.LockAnnotation: s.id}, corev1.ClaimBound
	for _, action := range s.keepCopies().Actions {
		r.live.Volumes = append(r.live.Volumes, created[corev1.PersistentVolume](t, action))
	}
	r.record = s.record
	if step != volumetasks.Copying {
		r.record.Stopped, r.record.Hold, r.record.Held = r.Now, 1, r.Now
		r.hold(t)
	}
	return r
}

// hold puts the first hold in force.
func (r *running) hold(t *testing.T) {
	t.Helper()
	r.live.Holds = []corev1.Pod{created[corev1.Pod](t, newState(r.snapshot()).createHold(1).Actions[0])}
	r.live.Holds[0].Status.StartTime = &metav1.Time{Time: r.Now}
}

func created[T any, P interface {
	*T
	metav1.Object
}](t *testing.T, action plan.Action) (object T) {
	t.Helper()
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(action.(plan.Create).Object.Object, &object); err != nil {
		t.Fatal(err)
	}
	P(&object).SetUID("created")
	return object
}

func (r *running) snapshot() Snapshot {
	r.Task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(r.record)}
	return r.Snapshot
}

func (r *running) expect(t *testing.T, want string) {
	t.Helper()
	expectPlan(t, r.snapshot(), want)
}

func (r *running) expectStopped(t *testing.T, reason string) {
	t.Helper()
	r.Task.Status = Plan(r.snapshot()).Status
	if got := conditions.Find(r.Task.Status.GetConditions(), storagev1.PodsStoppedCondition); got.Reason != reason {
		t.Errorf("want %s, got %+v", reason, got)
	}
}

func TestHoldIsRenewedWithoutAGap(t *testing.T) {
	r := runningAt(t, volumetasks.Finishing)
	r.live.Pods, r.Now = nil, r.Now.Add(renewAfter)
	r.expect(t, "create Pod kube-system/slipway-hold-e3b98a4da3-2")
	r.live.Holds = append(r.live.Holds, created[corev1.Pod](t, Plan(r.snapshot()).Actions[0]))
	r.expect(t, "last pass")
	r.live.Holds[1].Status.StartTime = &metav1.Time{Time: r.Now}
	r.expect(t, `\"hold\":2`)
	r.live.Holds[0].Status.Phase = corev1.PodFailed
	r.expect(t, "its Pods were free to return")
	r.record.Hold, r.record.Held = 2, r.Now
	r.expect(t, "delete Pod kube-system/slipway-hold-e3b98a4da3-1")
}

func TestNodeThatRefusesTheHold(t *testing.T) {
	r := runningAt(t, volumetasks.Stopping)
	r.live.Holds[0].Status.StartTime = nil
	r.expect(t, "Waiting waiting until Node a accepts")
	refused := corev1.PodStatus{Phase: corev1.PodFailed, Reason: "Evicted", Message: "DiskPressure"}
	r.live.Holds[0].Status = refused
	r.expect(t, "its source accepts no hold")
	r = runningAt(t, volumetasks.Stopping, "Move}}", stopBackup)
	r.live.Holds[0].Status = refused
	r.expect(t, "Node a refuses further Pods: DiskPressure")
}

func TestRestoreOfMissingFoldersRemovesNone(t *testing.T) {
	r := switched(t, "Move", "Restore, restore: {ifMissing: true}")
	r.record.Step, r.live.Volumes = volumetasks.Cleaning, r.live.Volumes[:2]
	r.expect(t, "checking the old copy")
	r.Job = volumetasks.Job{Verb: volumetasks.ConfirmOld, Inputs: string(volumetasks.Cleaning), Ended: r.Now, Err: "missing"}
	r.expect(t, "delete PersistentVolume pvc-1-old-")
	r.Job.Err, r.live.Volumes[1].Annotations = "", nil
	r.expect(t, "the missing folder is back on Machine a; the unused copy stays")
}

func TestHoldSparesOtherApplications(t *testing.T) {
	const name = "statefulset.kubernetes.io/pod-name"
	r := runningAt(t, volumetasks.Stopping, "uid: p}", "uid: p, labels: {"+name+": db-0}}", "name: db-1}", "name: db-1, labels: {"+name+": db-1}}")
	selector := r.live.Holds[0].Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0].LabelSelector
	if !selects(selector, &r.live.Pods[0]) || selects(selector, &r.live.Pods[1]) || !selects(selector, &corev1.Pod{}) {
		t.Errorf("the hold must select db-0 and unknown Pods, and not db-1: %v", selector)
	}
}

func TestStopsThatEnd(t *testing.T) {
	for _, step := range []volumetasks.Step{volumetasks.Finishing, volumetasks.Switching} {
		runningAt(t, step).expect(t, "Pod db-0 has started on the old data")
	}
	r := runningAt(t, volumetasks.Stopping, "uid: p}", "uid: p, ownerReferences: [{kind: Job, controller: true}]}")
	r.expect(t, "Pod db-0 of a Job has started meanwhile")
	r.Job.Closing = true
	r.expect(t, "the controllers were stopped")
	r = runningAt(t, volumetasks.Copying)
	r.Job = volumetasks.Job{Verb: volumetasks.FirstPass, Ended: r.Now, Closing: true}
	r.expect(t, "Waiting the controllers are stopping")
}

func TestDeletedNamespaceLeavesNothing(t *testing.T) {
	r := runningAt(t, volumetasks.Reverting, "Move}}", stopBackup)
	r.live.Kept = &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "kept", UID: "kept"},
		Data:       map[string][]byte{"db-0": []byte(`{"kind": "Pod", "apiVersion": "v1"}`)},
	}
	r.live.Pods, r.live.Holds, r.live.Namespace = nil, nil, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{DeletionTimestamp: &metav1.Time{Time: r.Now}}}
	r.expect(t, "delete PersistentVolume pvc-1-old-")
	r.live.Claims, r.live.Volumes, r.live.Namespace = nil, r.live.Volumes[1:], nil
	r.expect(t, "delete PersistentVolume pvc-1-old-")
	r.live.Volumes = nil
	r.expect(t, "delete Secret kube-system/kept")
	r.live.Kept = nil
	r.expect(t, "its next step is Failed")
}

func TestOperatorGetsTimeAfterACordon(t *testing.T) {
	changes := []string{"{name: db}", "{name: db, ownerReferences: [{kind: Cluster}]}", "disruptionsAllowed: 1, expectedPods: 2, currentHealthy: 2",
		"expectedPods: 1, currentHealthy: 1", nodeA, "    - {metadata: {name: a, uid: a},"}
	expectPlan(t, snapshotWith(t, changes...), "Acting checking the size")
	r := runningAt(t, volumetasks.Copying, changes...)
	r.expect(t, "/spec/unschedulable true")
	node := &r.live.Nodes[0]
	node.Spec.Unschedulable, node.Annotations = true, map[string]string{volumetasks.CordonAnnotation: "e3b98a4da3 false"}
	r.expect(t, "reacts to the cordon")
	r.Now = r.Now.Add(handOverTimeout)
	r.expect(t, "never allows the stop")
	r.Task.Spec.AllowOutage = true
	r.expect(t, "/spec/unschedulable false")
}

func TestPodsCanReturnToACordonedNode(t *testing.T) {
	r := runningAt(t, volumetasks.Stopping, nodeA, "    - {spec: {unschedulable: true}, metadata: {name: a, uid: a},")
	r.expect(t, "/spec/unschedulable false")
	node := &r.live.Nodes[0]
	node.Spec.Unschedulable, node.Annotations = false, map[string]string{volumetasks.CordonAnnotation: "e3b98a4da3 true"}
	r.record.Step, r.live.Holds, r.live.Volumes, r.live.Pods[0].Spec.NodeName = volumetasks.Reverting, nil, r.live.Volumes[:1], ""
	r.expect(t, "waiting until the Pods are on Node a again")
	r.live.Pods[0].Spec.NodeName, r.live.Pods[0].DeletionTimestamp = "a", &metav1.Time{Time: r.Now.Add(time.Hour)}
	r.expect(t, "waiting until the Pods are on Node a again")
	r.Now = r.Now.Add(10 * time.Minute)
	r.expect(t, "its next step is Reverting")
	r.record.Since = r.Now
	r.live.Pods[0].DeletionTimestamp = nil
	r.expect(t, "/spec/unschedulable true")
}

// switched returns a task whose Pod is ready on the new copy.
func switched(t *testing.T, changes ...string) *running {
	r := runningAt(t, volumetasks.Starting, changes...)
	r.record.Detached, r.record.Switched, r.live.Holds, r.live.Pods[0].Spec.NodeName = true, true, nil, "b"
	r.live.Volumes[0] = *newState(r.snapshot()).manifest(r.record.Volumes[0], newCopy)
	return r
}

func TestOldDataOutlastsAPodThatAborts(t *testing.T) {
	r := switched(t)
	s := newState(r.snapshot())
	s.awaitSteady()
	r.record, r.Now = s.record, r.Now.Add(steadyFor-time.Second)
	r.expect(t, "must stay so for 30s")
	r.Now = r.Now.Add(time.Second)
	r.expect(t, "its next step is Cleaning")
	r.live.Pods[0].Status.ContainerStatuses = []corev1.ContainerStatus{{RestartCount: 2}}
	r.expect(t, `"Reason":"its Pods are ready"`)
	r.record.Without, r.live.Pods[0].Status.Conditions = []string{"shop/wal"}, nil
	r.expect(t, "--revert")
	r.record.Step = volumetasks.Cleaning
	for i := range r.live.Volumes[1:] {
		r.live.Volumes[1+i].Annotations = nil
	}
	r.live.Volumes = r.live.Volumes[:2]
	r.expect(t, "it was saved together with shop/wal; the unused copy stays")
}

func TestPodsAreMissedAfterTheEnd(t *testing.T) {
	r := runningAt(t, volumetasks.Finishing)
	pod := r.live.Pods[0]
	r.live.Pods = nil
	r.expectStopped(t, storagev1.PodsHeldReason)
	r.record.Step, r.live.Holds = volumetasks.Failed, nil
	r.expectStopped(t, storagev1.PodsMissingReason)
	r.live.Pods, r.Now = []corev1.Pod{{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec}}, r.Now.Add(2*missingFor)
	r.expectStopped(t, storagev1.PodsNotReadyReason)
	r.live.Pods = []corev1.Pod{pod}
	r.expectStopped(t, storagev1.NoPodStoppedReason)
	r.live.Pods = nil
	r.expectStopped(t, storagev1.NoPodStoppedReason)
}

func TestRecordsReachOnlyLocalVolumes(t *testing.T) {
	for _, folder := range []string{"/etc", "/var/lib/slipway-volumes/pvc-a/../..", "/var/lib/slipway-volumes/"} {
		r := runningAt(t, volumetasks.Starting)
		r.record.Volumes[0].Folder = folder
		r.expect(t, "Blocked its annotation")
		r = runningAt(t, volumetasks.Reverting)
		r.record.Volumes[0].Old.Spec.Local.Path = folder
		r.expect(t, "Blocked its annotation")
	}
	r := runningAt(t, volumetasks.Stopping)
	r.record.Hold, r.live.Volumes[0].Annotations = 0, nil
	r.expect(t, "pvc-1 in its record is no local volume")
}

func TestPauseEndsBeforeAProbeRestarts(t *testing.T) {
	for container, want := range map[string]string{
		"{}":                  "30s maxFreezeSeconds",
		"{livenessProbe: {}}": "15.75s the liveness probe",
		"{livenessProbe: {failureThreshold: 1, timeoutSeconds: 4}}":                  "3s the liveness probe",
		"{livenessProbe: {failureThreshold: 2000000000, periodSeconds: 2000000000}}": "30s maxFreezeSeconds",
		"{startupProbe: {periodSeconds: 1}}":                                         "2.25s the startup probe",
	} {
		limit, cause := newState(snapshotWith(t, "containers: [{}]", "containers: ["+container+"]")).freezeLimit()
		if got := fmt.Sprint(limit, " ", cause); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s; want %s", container, got, want)
		}
	}
}

func TestPodWithoutAControllerIsWarnedOf(t *testing.T) {
	for want, changes := range map[string][]string{
		"use a StatefulSet": {},
		"use a StatefulSet, or choose the consistency Freeze": {"Move}}", stopBackup},
	} {
		if got := newState(snapshotWith(t, changes...)).barePodWarning(); !strings.HasSuffix(got, want) {
			t.Errorf("want %q, got %q", want, got)
		}
	}
	for _, changes := range [][]string{
		{"uid: p}", "uid: p, ownerReferences: [{kind: ReplicaSet, controller: true}]}"},
		{"Move}}", strings.Replace(stopBackup, "stop", "freeze", 1)},
	} {
		if got := newState(snapshotWith(t, changes...)).barePodWarning(); got != "" {
			t.Errorf("with %q, got %q", changes, got)
		}
	}
}

func TestSuccessorWaitsForTheOldWriter(t *testing.T) {
	for owner, seconds := range map[string]int64{"ReplicaSet": 260, "StatefulSet": 90} {
		r := runningAt(t, volumetasks.Reverting, "uid: p}", "uid: p, generateName: db-, ownerReferences: [{kind: "+owner+", controller: true}]}",
			"containers: [{}]", "terminationGracePeriodSeconds: 200")
		if got := *r.live.Holds[0].Spec.ActiveDeadlineSeconds; got != seconds {
			t.Errorf("the hold for the Pod of a %s lasts %d s; want %d", owner, got, seconds)
		}
		r.live.Pods[0].DeletionTimestamp = &metav1.Time{Time: r.Now}
		if owner == "ReplicaSet" {
			r.expect(t, "waiting for the end of Pod db-0, so that its successor")
			r.expectStopped(t, storagev1.PodsHeldReason)
			r.live.Nodes[0].Status.Conditions = nil
			r.expect(t, "remove the new copy") // and not the hold
			r.Now = r.Now.Add(afterGrace)
		}
		r.expect(t, "delete Pod kube-system/slipway-hold-")
	}
}

func TestVolumeReturnsAfterTheOldWriter(t *testing.T) {
	r := runningAt(t, volumetasks.Reverting, "uid: p}", "uid: p, generateName: db-, ownerReferences: [{kind: ReplicaSet, controller: true}]}")
	r.record.Hold, r.live.Holds, r.live.Volumes, r.live.Pods[0].DeletionTimestamp = 0, nil, r.live.Volumes[1:], &metav1.Time{Time: r.Now}
	r.expect(t, "so that its successor")
	r.live.Pods = nil
	r.expect(t, "create PersistentVolume pvc-1")
}

func TestLongHoldEndsWithItsPod(t *testing.T) {
	r := runningAt(t, volumetasks.Stopping, "uid: p}", "uid: p, generateName: db-, ownerReferences: [{kind: ReplicaSet, controller: true}]}",
		"containers: [{}]", "terminationGracePeriodSeconds: 3600")
	r.live.Pods[0].DeletionTimestamp = &metav1.Time{Time: r.Now.Add(time.Hour)}
	r.expect(t, "waiting for the end of Pod db-0")
	r.Now = r.Now.Add(10 * time.Minute)
	r.expect(t, `"activeDeadlineSeconds":3060`)
	r.record.Held, r.live.Pods = r.Now, nil
	r.expect(t, `"activeDeadlineSeconds":90`)
}
