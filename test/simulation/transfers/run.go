// SPDX-License-Identifier: Apache-2.0

package transfers

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/updates"
)

// place is a folder on a machine.
type place struct{ host, path string }

// folder is a copy of the database.
type folder struct {
	rows int
	// complete is false until the last pass, and givenUp true if the user has consented to its loss.
	complete, givenUp bool
	// saved is true once a restore has made a backup of it.
	saved bool
}

// run is the additional state of these runs.
type run struct {
	sim        *core.Simulation
	instances  map[string]*core.Instance
	folders    map[place]*folder
	containers []*container
	// rows are acknowledged, and saved are in the last backup.
	rows, saved   int
	tasks         int
	kill, absence *core.Step
	cancelsStop   bool
	// silent is a host that runs, and whose kubelet hears nothing.
	silent string
}

func play(sim *core.Simulation, seed uint64, start core.InitialCluster, steps []core.Step) {
	r := &run{sim: sim, instances: map[string]*core.Instance{}, folders: map[place]*folder{}, saved: -1}
	sim.Attach(r)
	sim.Hooks.LocalVolumes = func(host string) []volumes.Volume { return volumes.OnHost(r.volumes(), host) }
	sim.Hooks.OnStart = append(sim.Hooks.OnStart, r.controllers)
	sim.Hooks.OnChange = append(sim.Hooks.OnChange, r.onChange)
	sim.Hooks.OnWorkloadWrite = append(sim.Hooks.OnWorkloadWrite, func(before, after *unstructured.Unstructured) {
		if cmp.Or(before, after).GetKind() == volumeKind.Kind {
			sim.After(0, r.announce)
		}
	})
	sim.Hooks.UnmetGoals = append(sim.Hooks.UnmetGoals, r.unmetGoals)
	sim.After(0, func() {
		sim.SetField(core.ClusterKind, core.ClusterName, addons.Storage, "metadata", "annotations", addons.SelectionAnnotation)
		r.create(&storagev1.VolumePolicy{ObjectMeta: metav1.ObjectMeta{Namespace: core.Namespace, Name: "all"}, Spec: storagev1.VolumePolicySpec{
			MoveWithRollouts: true, Backups: &storagev1.Backups{
				Store: etcdv1.Store{Folder: "/backups"}, Schedule: storagev1.Schedule{Every: "9999d"},
				Claims: []storagev1.ClaimRule{{Match: claim, Consistency: storagev1.ConsistencyStop}},
			},
		}})
		r.install()
	})
	sim.After(3*time.Minute, r.followMessages)
	sim.Play(seed, start, steps)
}

func (r *run) create(object client.Object) {
	if err := r.sim.Store.Create(r.sim.Runner.Context, object, client.FieldOwner("user")); err != nil {
		r.sim.ReportViolation(core.InvariantSimulator, "create %s: %v", object.GetName(), err)
	}
}

// instance returns a dead one for an unknown name.
func (r *run) instance(name string) *core.Instance {
	if r.instances[name] == nil {
		r.instances[name] = r.sim.InstanceOfMachine(name)
	}
	return cmp.Or(r.instances[name], &core.Instance{Terminated: true})
}

func (r *run) ask(action storagev1.Action) {
	r.tasks++
	r.create(&storagev1.VolumeTask{
		ObjectMeta: metav1.ObjectMeta{Namespace: core.Namespace, Name: fmt.Sprint("task-", r.tasks)},
		Spec: storagev1.VolumeTaskSpec{
			ClusterName: core.ClusterName, Claim: claim, Action: action, Restore: storagev1.RestoreOptions{Overwrite: action == storagev1.Restore},
		},
	})
}

func (r *run) openTasks() []*storagev1.VolumeTask {
	all := slices.Clone(apistore.TypedObjects[storagev1.VolumeTask](r.sim.Store, volumetasks.TaskKind))
	return slices.DeleteFunc(all, func(task *storagev1.VolumeTask) bool { return volumetasks.RecordOf(task).Step.Ended() })
}

// followMessages is the user, who follows the advice for blocked tasks, dead machines and retained copies.
func (r *run) followMessages() {
	r.sim.After(time.Minute, r.followMessages)
	busy := false
	for _, task := range r.openTasks() {
		switch busy = busy || !task.Status.Blocked || task.Spec.Action == storagev1.Restore; {
		case !task.Status.Blocked:
		case strings.Contains(task.Status.Message, "--revert"):
			busy = true
			r.sim.SetField(volumetasks.TaskKind, task.Name, true, "spec", "revert")
		case strings.Contains(task.Status.Message, "volume cancel"):
			r.sim.DeleteIfExists(volumetasks.TaskKind, task.Name)
		case strings.Contains(task.Status.Message, "slipway scale"):
			r.sim.SetField(updates.WorkerGroup.Kind, updates.WorkerGroup.Name, int64(len(r.sim.Store.All(core.MachineKind.GroupKind()))), "spec", "replicas")
		}
	}
	for _, volume := range r.volumes() {
		if at := placeOf(&volume); volume.Name == volumeName && !busy && r.instance(at.host).Terminated {
			r.ask(storagev1.Restore)
		} else if volume.Name != volumeName && volume.Annotations[volumes.CopyAnnotation] == "" {
			r.removeVolume(&volume)
		}
	}
}

// onChange follows the steps of tasks, and the deletions of hosts.
func (r *run) onChange(_ *core.Simulation, before, after *unstructured.Unstructured) {
	if before == nil || after == nil {
		return
	}
	if before.GetKind() == core.InfraMachineKind.Kind && after.GetDeletionTimestamp() != nil {
		for at := range r.folders {
			if at.host == before.GetName() {
				r.remove(at)
			}
		}
	}
	text := after.GetAnnotations()[volumetasks.RecordAnnotation]
	if text == before.GetAnnotations()[volumetasks.RecordAnnotation] {
		return
	}
	record, _ := records.Decode[volumetasks.Record](text)
	r.sim.Logf("%s is %s %s", after.GetName(), record.Step, record.Problem)
	old, next := r.folders[placeOf(&record.Volumes[0].Old)], r.folders[place{record.Target.Host, record.Volumes[0].Folder}]
	if record.Step == volumetasks.Reverting {
		old, next = next, old
	}
	if record.Switched && (record.Step == volumetasks.Reverting || record.Step == volumetasks.Starting && record.From.ID != "") && next != nil {
		r.rows, next.givenUp, cmp.Or(old, &folder{}).givenUp = next.rows, false, true
	}
	if step := r.absence; step != nil && record.Step == []volumetasks.Step{volumetasks.Stopping, volumetasks.Finishing}[step.Choice%2] {
		r.absence = nil
		r.sim.After(time.Duration(1-step.Choice%2)*2500*time.Millisecond, r.vanish)
	}
	if step := r.kill; step != nil && record.Step == Moments[step.Choice%len(Moments)] {
		r.kill = nil
		r.sim.After(r.sim.RandomDuration(0, time.Second), func() { r.strike(*step, record) })
	}
}

func (r *run) cancel() {
	for _, task := range r.openTasks() {
		r.sim.DeleteIfExists(volumetasks.TaskKind, task.Name)
	}
}

// vanish pauses the Cluster, because the simulation restarts a killed process within seconds.
func (r *run) vanish() {
	r.sim.SetField(core.ClusterKind, core.ClusterName, true, "spec", "paused")
	r.sim.After(2*time.Minute, func() {
		switching := slices.ContainsFunc(r.openTasks(), func(task *storagev1.VolumeTask) bool { return volumetasks.RecordOf(task).Step == volumetasks.Switching })
		if len(r.containers) != 1 && !switching { // a stale cache can show the pause late
			r.sim.ReportViolation(invariantReturn, "the database has %d containers two minutes after the controllers have vanished", len(r.containers))
		}
	})
	r.sim.After(3*time.Minute, func() { r.sim.SetField(core.ClusterKind, core.ClusterName, false, "spec", "paused") })
}

// strike kills a machine permanently if the step has no duration.
func (r *run) strike(step core.Step, record volumetasks.Record) {
	choice := step.Choice / len(Moments) % len(Victims)
	r.sim.Logf("the kill of %s meets the step %s", Victims[choice], record.Step)
	if choice == 0 {
		for _, p := range slices.Clone(r.sim.Processes) {
			p.Kill(" in a task")
		}
	} else if victim := r.instance([]string{record.Source.Host, record.Target.Host}[choice-1]); victim.Running {
		victim.Terminated = step.Duration == 0
		r.sim.Workload.SetRunning(victim, false)
		r.sim.After(step.Duration, func() { r.sim.Workload.SetRunning(victim, !victim.Terminated) })
	}
}

// remove checks that the rows exist elsewhere.
func (r *run) remove(at place) {
	removed := r.folders[at]
	if delete(r.folders, at); removed == nil || removed.givenUp || !removed.complete {
		return
	}
	for _, other := range r.folders {
		if other.complete && other.rows == r.rows {
			return
		}
	}
	r.sim.ReportViolation(invariantWholeCopy, "%s removes %v, and no other folder has the %d rows", r.sim.Actor, at, r.rows)
}

func (r *run) unmetGoals(*unstructured.Unstructured) (problems []string) {
	for _, task := range r.openTasks() {
		problems = append(problems, fmt.Sprintf("%s is %+v", task.Name, task.Status))
	}
	if len(r.containers) != 1 || len(r.volumes()) != 1 || len(r.folders) != 1 {
		problems = append(problems, fmt.Sprintf("the database has %d containers, %d volumes and %d folders", len(r.containers), len(r.volumes()), len(r.folders)))
	}
	if cluster := core.StatusOf(r.sim.Find(core.ClusterKind, core.ClusterName)); !core.Mentions(cluster, "Each volume has a backup") {
		problems = append(problems, "the backups are not current")
	}
	return problems
}
