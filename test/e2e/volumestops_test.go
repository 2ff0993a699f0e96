// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/test/long"
)

// diaryPod is an application that notes its starts and stops. It does not end while the file busy exists.
const diaryPod = `terminationGracePeriodSeconds: 200, tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}],
  containers: [{name: diary, image: "slipway.dev/busybox:v1", volumeMounts: [{name: data, mountPath: /data}], command: [sh, -c,
    "trap 'while [ -e /data/busy ]; do sleep 0.1; done; echo stop >>/data/log; exit' TERM; echo start >>/data/log; sleep 9999 & wait"]}]`

const diaryManifest = `
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: diary}, spec: {selector: {matchLabels: {app: diary}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}],
  template: {metadata: {labels: {app: diary}}, spec: {` + diaryPod + `}}}}`

const diaryDeployment = `---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: early}, spec: {selector: {matchLabels: {app: early}}, strategy: {type: Recreate},
  template: {metadata: {labels: {app: early}}, spec: {volumes: [{name: data, persistentVolumeClaim: {claimName: data}}], ` + diaryPod + `}}}}`

const diaryClaim, diaryJob = "data-diary-0", `
{apiVersion: batch/v1, kind: Job, metadata: {name: dump}, spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never,
  tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}],
  containers: [{name: dump, image: "slipway.dev/busybox:v1", command: [sleep, "15"], volumeMounts: [{name: data, mountPath: /data}]}],
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-diary-0}}]}}}}`

// diary is a cluster with that application.
type diary struct{ *workloadCluster }

// TestVolumeStops checks that stopped Pods return, whatever happens to the controllers, and that a stop kills no Job.
func TestVolumeStops(t *testing.T) {
	long.Case(t)
	m, folder := startInForeground(t), t.TempDir()
	m.must(os.WriteFile(filepath.Join(folder, store.Marker), nil, 0o600))
	m.mustSlipway("create", "cluster", "demo", "--kubernetes-version", version, "--worker-machine-count", "1", "--wait=9m")
	d := diary{m.waitForCluster(keyOf("demo"), 1, 1)}
	m.applyVolumePolicy(`backups: {store: {folder: "` + folder + `"}, claims: [{match: "*/*", skip: true, consistency: Stop}]}`)
	d.mustKubectl(t, diaryManifest, "apply", "-f", "-")
	d.mustKubectl(t, "", "rollout", "status", "statefulset/diary", "--timeout=4m")
	m.stage("job", d.testJob)
	m.stage("refused successor", func(t *testing.T) {
		d.mustKubectl(t, "", "label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
		m.expectRefusal(m.slipway("volume", "move", diaryClaim), "could not start again", "violates PodSecurity")
		d.mustKubectl(t, "", "label", "namespace", "default", "pod-security.kubernetes.io/enforce-")
	})
	m.stage("down", func(t *testing.T) {
		d.testAbsence(t, storagev1.Backup, "the controllers were stopped", func() {
			logf(t, "%s", m.slipway("down"))
			<-m.exited
			if holds := d.holds(); holds != "" {
				t.Errorf("slipway down has left %s", holds)
			}
		})
	})
	m.stage("kill", func(t *testing.T) { d.testAbsence(t, storagev1.Move, "free to return", m.kill) })
	m.stage("slow stop on a cordoned Node", d.testSlowStop)
	m.stage("canceled stop of a Deployment", d.testEarlySuccessor)
	m.stage("deleted namespace", d.testDeletedNamespace)
	m.mustSlipway("delete", "cluster", "demo", "--wait=5m")
}

func (d diary) holds() string {
	return d.kubectl("", "get", "pods", "-n", "kube-system", "-l", volumetasks.HoldLabel, "-o", "name").stdout
}

func (d diary) inVolume(t *testing.T, script string) string {
	node, folder := d.placeOf(t, diaryClaim)
	return d.mustExec(t, node, "cd "+folder+"; "+script)
}

// begin returns when the task has asked the Pod to stop.
func (d diary) begin(t *testing.T, action storagev1.Action, claim string, pod client.ObjectKey) *storagev1.VolumeTask {
	task := &storagev1.VolumeTask{
		ObjectMeta: metav1.ObjectMeta{Namespace: d.key.Namespace, GenerateName: "stop-"},
		Spec:       storagev1.VolumeTaskSpec{ClusterName: d.key.Name, Claim: claim, Action: action},
	}
	d.management.must(d.management.api.Create(t.Context(), task))
	eventually(t, 2*time.Minute, "the Pod stops", func() string {
		if found := (&corev1.Pod{}); d.api.Get(t.Context(), pod, found) == nil && found.DeletionTimestamp != nil {
			return ""
		}
		return fmt.Sprint(d.management.api.Get(t.Context(), client.ObjectKeyFromObject(task), task), task.Status.Message)
	})
	return task
}

func (d diary) expectEnd(t *testing.T, task *storagev1.VolumeTask, step volumetasks.Step, message string) {
	eventually(t, 3*time.Minute, "the task ends, and its Pods have returned", func() string {
		err := d.management.api.Get(t.Context(), client.ObjectKeyFromObject(task), task)
		if err != nil || !volumetasks.Step(task.Status.Step).Ended() ||
			!conditions.HasStatus(task.Status.GetConditions(), storagev1.PodsStoppedCondition, metav1.ConditionFalse) {
			return fmt.Sprint(err, task.Status.Message, task.Status.GetConditions())
		}
		return ""
	})
	if logf(t, "%s", task.Status.Message); task.Status.Step != string(step) || !strings.Contains(task.Status.Message, message) || d.holds() != "" {
		t.Errorf("want %s with %q and no hold; got %s and %q", step, message, task.Status.Step, d.holds())
	}
	d.expectFolders(t, 1)
}

// expectOneWriter fails if the application has run twice at a time, or has lost the note of a stop.
func (d diary) expectOneWriter(t *testing.T) {
	eventually(t, 30*time.Second, "starts and stops alternate", func() string {
		if log := d.inVolume(t, "cat log"); strings.TrimSpace(strings.ReplaceAll(log, "start\nstop\n", "")) != "start" {
			return log
		}
		return ""
	})
}

func (d diary) testJob(t *testing.T) {
	volume := func() string { return d.kubectl("", "get", "pv", "-o", "jsonpath={.items[*].metadata.uid}").stdout }
	before := volume()
	d.mustKubectl(t, diaryJob, "apply", "-f", "-")
	d.mustKubectl(t, "", "wait", "job/dump", "--for=jsonpath={.status.ready}=1", "--timeout=2m")
	d.volume(t, "backup", diaryClaim)
	d.mustKubectl(t, "", "wait", "job/dump", "--for=condition=Complete", "--timeout=30s")
	if events := d.kubectl("", "get", "events", "--field-selector=reason=ClaimLost").stdout; volume() != before || events != "" {
		t.Errorf("the claim has not kept its volume: %s", events)
	}
	d.expectOneWriter(t)
}

func (d diary) testAbsence(t *testing.T, action storagev1.Action, message string, vanish func()) {
	d.inVolume(t, "touch busy")
	task := d.begin(t, action, "default/"+diaryClaim, keyOf("diary-0"))
	began := time.Now()
	vanish()
	d.inVolume(t, "rm busy")
	eventually(t, 3*time.Minute, "the Pod returns without the controllers", func() string {
		claim, pod := &corev1.PersistentVolumeClaim{}, &corev1.Pod{}
		if d.management.must(d.api.Get(t.Context(), keyOf(diaryClaim), claim)); claim.Status.Phase != corev1.ClaimBound {
			t.Fatalf("the claim is %s", claim.Status.Phase)
		}
		if err := d.api.Get(t.Context(), keyOf("diary-0"), pod); err != nil || pod.DeletionTimestamp != nil || !conditions.PodReady(pod) {
			return fmt.Sprint(err, pod.Status.Conditions)
		}
		return ""
	})
	logf(t, "the Pod is ready after %s", time.Since(began))
	d.management.startForeground()
	d.management.waitUntilReady()
	d.expectEnd(t, task, volumetasks.Failed, message)
	d.expectOneWriter(t)
}

// testSlowStop outlasts the first hold.
func (d diary) testSlowStop(t *testing.T) {
	source, _ := d.placeOf(t, diaryClaim)
	d.mustKubectl(t, "", "cordon", source)
	d.management.expectRefusal(d.management.slipway("volume", "backup", diaryClaim), "could not start again", "is cordoned")
	d.inVolume(t, "touch busy")
	task := d.begin(t, storagev1.Move, "default/"+diaryClaim, keyOf("diary-0"))
	eventually(t, 2*time.Minute, "the third hold follows", func() string {
		if holds := d.holds(); !strings.Contains(holds, "-3\n") {
			time.Sleep(2 * time.Second)
			return "there is " + holds
		}
		return ""
	})
	d.inVolume(t, "rm busy")
	d.expectEnd(t, task, volumetasks.Succeeded, "Moved")
	d.expectOneWriter(t)
	node := &corev1.Node{}
	d.management.must(d.api.Get(t.Context(), client.ObjectKey{Name: source}, node))
	if !node.Spec.Unschedulable || node.Annotations[volumetasks.CordonAnnotation] != "" {
		t.Errorf("the source has not got its cordon back: %v", node.Annotations)
	}
	d.mustKubectl(t, "", "uncordon", source)
}

// testEarlySuccessor cancels a stop while a ReplicaSet has replaced a Pod that still runs.
func (d diary) testEarlySuccessor(t *testing.T) {
	m := d.management
	d.mustKubectl(t, diaryDeployment, "apply", "-f", "-")
	d.mustKubectl(t, "", "rollout", "status", "deployment/early", "--timeout=4m")
	pod := d.kubectl("", "get", "pods", "-l", "app=early", "-o", "jsonpath={.items[0].metadata.name}").stdout
	d.mustKubectl(t, "", "exec", pod, "--", "touch", "/data/busy")
	task := d.begin(t, storagev1.Backup, "default/data", keyOf(pod))
	m.must(m.api.Delete(t.Context(), task))
	eventually(t, time.Minute, "the task waits for the old Pod", func() string {
		if m.must(m.api.Get(t.Context(), client.ObjectKeyFromObject(task), task)); !strings.Contains(task.Status.Message, "so that its successor") {
			return task.Status.Step + ": " + task.Status.Message
		}
		return ""
	})
	node, folder := d.placeOf(t, "data")
	d.mustExec(t, node, "sleep 5; rm "+folder+"/busy")
	eventually(t, time.Minute, "the successor starts after the stop", func() string {
		if log := d.mustExec(t, node, "cat "+folder+"/log"); strings.Join(strings.Fields(log), " ") != "start stop start" {
			return log
		}
		return ""
	})
	d.mustKubectl(t, diaryDeployment, "delete", "-f", "-")
	d.expectFolders(t, 1)
}

func (d diary) testDeletedNamespace(t *testing.T) {
	d.mustKubectl(t, "", "create", "namespace", "gone")
	d.mustKubectl(t, "", "wait", "-n", "gone", "--for=create", "serviceaccount/default")
	d.mustKubectl(t, notesManifest, "apply", "-n", "gone", "-f", "-")
	d.mustKubectl(t, "", "wait", "-n", "gone", "--for=condition=Ready", "pod/notes", "--timeout=4m")
	d.mustKubectl(t, "", "exec", "-n", "gone", "notes", "--", "touch", "/notes/busy")
	task := d.begin(t, storagev1.Backup, "gone/notes", client.ObjectKey{Namespace: "gone", Name: "notes"})
	d.mustKubectl(t, "", "delete", "namespace", "gone", "--wait=false")
	d.expectEnd(t, task, volumetasks.Failed, "was deleted")
	if secrets := d.kubectl("", "get", "secrets", "-n", "kube-system", "-o", "name").stdout; strings.Contains(secrets, "stopped-pods") {
		t.Errorf("a Secret is left: %s", secrets)
	}
}
