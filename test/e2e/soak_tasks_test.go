// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/test/testhosts"
)

const (
	taskTimeout = 6 * time.Minute
	// jobPatience is how long a Job keeps running beside a task that does not say that it waits for it.
	jobPatience = 30 * time.Second
	// findAgent prints the processes of the agent's jobs on volumes.
	findAgent = `grep -lszx 'volum[e]' /proc/[0-9]*/cmdline | cut -d / -f 3`
	// awaitFreeze ends when the kernel has frozen the database, with either version of cgroups. A fault takes longer to arrive than the
	// pause of a small database lasts, so the script suspends the agent for three seconds.
	awaitFreeze = `pids=$(grep -lsx postgres /proc/[0-9]*/comm | cut -d / -f 3)
files=$(grep -rlsxF --include=cgroup.procs "$pids" /sys/fs/cgroup | sed 's/cgroup.procs$/freezer.state/p; s/freezer.state$/cgroup.events/')
frozen() { for file in $files; do [[ -e $file && $(<$file) =~ FROZEN|frozen\ 1 ]] && return; done; false; }
for ((i = 0; SECONDS < 120; i++)); do
  if frozen && kill -STOP $agent; then
    (sleep 3; kill -CONT $agent) >/dev/null 2>&1 &
    frozen; exit
  fi
  ((i % 20)) || agent=$(` + findAgent + `)
  sleep 0.005
done; false`
)

// soakTask is a move, a backup or a restore of the database that a fault interrupts.
type soakTask struct {
	*soak
	object *storagev1.VolumeTask
	// repetition is the command with the same effect.
	repetition string
	// pod and folder are those of the database before the task.
	pod    corev1.Pod
	folder string
	// saved is the begin of the backup that a restore reads.
	saved time.Time
	// job may be nil.
	job    *soakJob
	frozen atomic.Bool
}

// interrupt accepts that the task fails, if no row is lost, a repetition succeeds, and nothing is left.
func (task *soakTask) interrupt(fault soakAction) {
	s, source := task.soak, task.hosts[task.pod.Spec.NodeName]
	_, point, _ := strings.Cut(s.moment, "-")
	if point == "Frozen" {
		ctx, cancel := context.WithCancel(s.t.Context())
		defer cancel()
		go func() {
			_, err := source.Run(ctx, awaitFreeze)
			task.frozen.Store(err == nil)
		}()
	}
	s.must(s.api.Create(s.t.Context(), task.object))
	task.await(point)
	victim := task.victim(source, point)
	logf(s.t, "the fault strikes; host %s, frozen %t, %s", victim.Name, task.frozen.Load(), describeTask(task.object))
	fault(s, victim)
	task.job.release()
	succeeded := task.awaitEnd()
	task.expectRows()
	task.job.expectComplete()
	if task.object.UID == "" {
		s.removeForgottenCopies()
	}
	if !succeeded {
		logf(s.t, "$ %s\n%s", task.repetition, s.mustShell(task.repetition))
		task.expectRows()
	}
	s.expectNothingLeft()
}

func (s *soak) prepareTask() *soakTask {
	operation, _, _ := strings.Cut(s.moment, "-")
	task := &soakTask{soak: s}
	spec := storagev1.VolumeTaskSpec{ClusterName: "prod", Claim: "default/" + shopClaim, Action: storagev1.Backup}
	switch task.repetition = "slipway volume backup " + shopClaim; operation {
	case "stop":
		spec.Backup.Stop, task.repetition = true, task.repetition+" --stop"
	case "move":
		spec.Action, spec.AllowOutage, task.repetition = storagev1.Move, true, "slipway volume move --allow-outage "+shopClaim
	case "restore":
		task.saved = time.Now()
		spec.Action, spec.Restore = storagev1.Restore, storagev1.RestoreOptions{ID: s.backUp().ID, Overwrite: true}
		task.repetition = fmt.Sprintf("slipway volume restore %s --overwrite --from %s", shopClaim, spec.Restore.ID)
	}
	task.object = &storagev1.VolumeTask{ObjectMeta: metav1.ObjectMeta{Namespace: s.w.key.Namespace, GenerateName: operation + "-"}, Spec: spec}
	s.must(s.w.api.Get(s.t.Context(), keyOf("db-0"), &task.pod))
	_, task.folder = s.w.placeOf(s.t, shopClaim)
	return task
}

// victim returns the host for a fault: the one that the database runs on, or is about to.
func (task *soakTask) victim(source *testhosts.Host, point string) *testhosts.Host {
	if target := task.hosts[volumetasks.RecordOf(task.object).Target.Node]; target != nil && point != "Copying" {
		return target
	}
	return source
}

// await returns at a point of the task, or as soon after it as it can.
func (task *soakTask) await(point string) {
	for began := time.Now(); ; time.Sleep(25 * time.Millisecond) {
		current := &storagev1.VolumeTask{}
		task.must(task.api.Get(task.t.Context(), client.ObjectKeyFromObject(task.object), current))
		if task.object = current; task.isAt(point) {
			return
		}
		if volumetasks.RecordOf(current).Step.Ended() || time.Since(began) > taskTimeout {
			task.t.Fatalf("without any fault, the task was not seen at %s: %s", point, describeTask(current))
		}
		if task.job.isHeld() && (strings.Contains(current.Status.Message, task.job.name) || time.Since(began) > jobPatience) {
			logf(task.t, "the Job may end: %s", describeTask(current))
			task.job.release()
		}
	}
}

func (task *soakTask) isAt(point string) bool {
	steps := []volumetasks.Step{"Copying", "Stopping", "Finishing", "Switching", "Starting", "Cleaning"}
	from := func(step volumetasks.Step) bool {
		return slices.Index(steps, volumetasks.RecordOf(task.object).Step) >= slices.Index(steps, step)
	}
	switch point {
	case "Held":
		return from(volumetasks.Finishing) ||
			meta.IsStatusConditionTrue(task.object.Status.GetConditions(), storagev1.PodsStoppedCondition) && task.podIsDeleted()
	case "Frozen":
		return task.frozen.Load() || from(volumetasks.Cleaning)
	case "Switch":
		return from("Switching")
	case "Released":
		return from(volumetasks.Starting) && !volumetasks.HoldsPods(task.object)
	}
	return from(volumetasks.Step(point))
}

func (task *soakTask) podIsDeleted() bool {
	pod := &corev1.Pod{}
	err := task.w.api.Get(task.t.Context(), keyOf("db-0"), pod)
	return apierrors.IsNotFound(err) || err == nil && (pod.UID != task.pod.UID || pod.DeletionTimestamp != nil)
}

// awaitEnd leaves an empty object if the management cluster no longer has the task.
func (task *soakTask) awaitEnd() (succeeded bool) {
	key := client.ObjectKeyFromObject(task.object)
	eventually(task.t, taskTimeout, "the task has ended", func() string {
		task.object = &storagev1.VolumeTask{}
		switch err := task.api.Get(task.t.Context(), key, task.object); {
		case apierrors.IsNotFound(err), err == nil && volumetasks.Step(task.object.Status.Step).Ended():
			return ""
		case err != nil:
			return err.Error()
		}
		return describeTask(task.object)
	})
	logf(task.t, "%s", describeTask(task.object))
	return task.object.Status.Step == string(volumetasks.Succeeded)
}

// expectRows excuses rows only if a restore has switched to its folder.
func (task *soakTask) expectRows() {
	task.awaitWhole()
	if _, folder := task.w.placeOf(task.t, shopClaim); !task.saved.IsZero() && folder != task.folder {
		pod := &corev1.Pod{}
		task.must(task.w.api.Get(task.t.Context(), keyOf("db-0"), pod))
		// The Pod on the old data has ended before this one was created. Kubernetes rounds that time down.
		task.client.giveUp(task.saved, pod.CreationTimestamp.Add(2*time.Second))
		task.folder = folder
	}
	task.poll(reportTimeout, "every acknowledged row exists", task.client.missingRows)
}

func describeTask(task *storagev1.VolumeTask) string {
	if task.UID == "" {
		return "the task does not exist"
	}
	return fmt.Sprintf("VolumeTask %s is at %s: %s %s %s", task.Name, volumetasks.RecordOf(task).Step, task.Status.Message, task.Status.Warning,
		formatConditions(task.Status.GetConditions()))
}
