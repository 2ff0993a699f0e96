// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/controllers/machine"
	"github.com/slipway-project/slipway/internal/controllers/volumepolicy"
	"github.com/slipway-project/slipway/internal/controllers/volumetask"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// TestVolumeTasks gives the present controllers the moves, backups and restores of earlier versions in each of their situations. A record
// has to mean the same, and its task has to reach the same end. The steps and writes in between may differ.
func TestVolumeTasks(t *testing.T) {
	t.Parallel()
	empty := emptyAPI(t)
	checkAlbums(t, "testdata/tasks", func() *album { return recordTasks(t, empty) }, func(t *testing.T, a *album, m moment) []fact {
		b := newVolumeBench(t, empty, m, a.objects(m, managementAPI), a.objects(m, workloadAPI))
		b.connect(newModeledAgents(b))
		before := taskMeaning(b.task(m.Key))
		b.finish(m.Key)
		return []fact{{"1 means", before.String()}, {"2 ends with", b.outcome(m.Key).String()}}
	})
}

// taskMeaning leaves out the names of the steps, which later versions may divide differently.
func taskMeaning(task *storagev1.VolumeTask) meaning {
	r := volumetasks.RecordOf(task)
	m := meaning{}.add("", map[string]any{
		"id": volumetasks.IDOf(task), "unreadable": r.Step == volumetasks.Unknown, "ended": r.Step.Ended(), "problem": r.Problem,
		"source": r.Source.Machine, "target": r.Target.Machine, "consistency": r.Consistency, "saved": r.Saved, "from": r.From.ID,
		"pods": r.Pods, "forced": r.Forced, "stopped": r.Stopped, "switched": r.Switched,
	})
	for _, v := range r.Volumes {
		m.add(v.Claim()+".", map[string]any{"old": volumes.FolderOf(&v.Old), "new": v.Folder, "bytes": v.Bytes, "backup": v.Backup})
	}
	return m
}

// A volumeBench is a bench whose time passes, and whose workload cluster binds volumes and runs Pods.
type volumeBench struct {
	*bench
	disks *disks
	// problems are losses of data, and broken rules of the agents.
	problems []string
}

// agents run the jobs of volumes.
type agents interface {
	engine.Operator
	volumetasks.Jobs
}

func newVolumeBench(t *testing.T, empty *apistore.Store, m moment, management, workload []*unstructured.Unstructured) *volumeBench {
	return &volumeBench{bench: newBench(t, empty, m, management, workload), disks: m.Disks.clone()}
}

func (b *volumeBench) connect(jobs agents) {
	options := b.options()
	options.Workloads, options.Operators[volumetasks.System] = b, jobs
	b.add(
		engine.NewStepper(options, machine.Controller()), engine.NewStepper(options, volumepolicy.Controller(jobs)),
		engine.NewStepper(options, volumetask.Controller(jobs)),
	)
}

// LocalVolumes implements engine.VolumeWatcher.
func (b *volumeBench) LocalVolumes(_ engine.Key, host string) ([]volumes.Volume, bool) {
	var list []corev1.PersistentVolume
	for _, volume := range b.workload.All(volumeKind) {
		list = append(list, *typed[corev1.PersistentVolume](volume))
	}
	return volumes.OnHost(list, host), true
}

func (b *volumeBench) task(key client.ObjectKey) *storagev1.VolumeTask {
	if object := b.management.Find(volumetasks.TaskKind.GroupKind(), key); object != nil {
		return typed[storagev1.VolumeTask](object)
	}
	return nil
}

// round runs the controllers of the Machines and the policy only if asked to, because they take most of the time.
func (b *volumeBench) round(all bool) {
	if b.now = b.now.Add(time.Second); all {
		b.reconcileAll("machine", "volumepolicy")
	}
	b.reconcileAll("volumetask")
	b.runKubernetes()
}

// finish runs until a task has ended or is gone, and a little longer for the Pods.
func (b *volumeBench) finish(key client.ObjectKey) {
	const maxRounds = 200
	for round := range maxRounds {
		if task := b.task(key); task == nil || volumetasks.Step(task.Status.Step).Ended() && len(task.Finalizers) == 0 {
			break
		}
		b.round(round%8 == 0)
	}
	for round := range 3 {
		b.round(round == 2)
	}
}

// outcome describes the task, the claims with their data and their Pods, and any leftovers.
func (b *volumeBench) outcome(key client.ObjectKey) meaning {
	values := map[string]any{"task": "gone", "problems": slices.Compact(slices.Sorted(slices.Values(b.problems))), "backups": len(b.disks.Published)}
	if task := b.task(key); task != nil {
		values["task"], values["finalizers"] = task.Status.Step, task.Finalizers
		if !volumetasks.Step(task.Status.Step).Ended() {
			values["message"] = task.Status.Message
		}
	}
	var left []string
	folders := maps.Clone(b.disks.Folders)
	for _, object := range b.workload.All(claimKind) {
		claim := typed[corev1.PersistentVolumeClaim](object)
		values[claim.Name] = claim.Status.Phase
		if volume := b.volumeOf(claim); volume != nil {
			values[claim.Name] = fmt.Sprintf("%s on %s with %s", claim.Status.Phase, volumes.HostOf(volume), b.disks.describe(placeOf(volume)))
			delete(folders, placeOf(volume))
		}
	}
	for _, object := range b.workload.All(volumeKind) {
		if volume := typed[corev1.PersistentVolume](object); volume.Status.Phase != corev1.VolumeBound {
			left = append(left, "PersistentVolume "+volume.Name)
		}
	}
	for _, secret := range b.workload.All(secretKind) {
		left = append(left, "Secret "+secret.GetName())
	}
	var pods []string
	for _, object := range b.workload.All(podKind) {
		pod := typed[corev1.Pod](object)
		pods = append(pods, fmt.Sprintf("%s on %s", pod.Status.Phase, pod.Spec.NodeName))
	}
	values["pods"], values["left"] = strings.Join(pods, ", "), slices.AppendSeq(left, maps.Keys(folders))
	return meaning{}.add("", values)
}
