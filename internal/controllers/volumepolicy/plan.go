// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

var (
	kind        = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)
	machineKind = clusterv1.GroupVersion.WithKind(clusterv1.MachineKind)
	secretKind  = corev1.SchemeGroupVersion.WithKind("Secret")
)

// taskLifetime is longer than each pause after a failure that has stopped no Pod.
const taskLifetime = time.Hour

// planner collects the time of the next check.
type planner struct {
	*state
	recheck time.Time
}

// due reports whether a time has come, and otherwise remembers it.
func (p *planner) due(at time.Time) bool {
	if at.After(p.Now) {
		p.recheck = plan.Earliest(p.recheck, at)
	}
	return !at.After(p.Now)
}

// Plan decides the tasks and the notes of a Cluster.
func Plan(snapshot Snapshot) plan.Plan[Status] {
	p := &planner{state: newState(snapshot)}
	decided, status := p.decide(), p.status()
	return plan.New(decided.RecheckAt(p.recheck), status)
}

func (p *planner) decide() plan.Decision {
	if paused, why := lifecycle.Paused(p.Cluster, p.Cluster); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if held := precedence.Hold(precedence.VolumeTask, p.Cluster); held != nil {
		return *held
	}
	actions := slices.Concat(p.writeNotes(), p.requestSnapshot(), p.deleteTasks(), p.createTask(storagev1.Move), p.createKey())
	if len(actions) == 0 && p.NewKey == "" {
		actions = p.createTask(storagev1.Backup)
	}
	survey := p.searchFolders()
	if survey == nil { // a plan cannot distinguish the two
		survey = p.survey()
	}
	actions = append(survey, actions...)
	if len(actions) == 0 {
		return plan.Converge("NothingDue")
	}
	return plan.Act("ApplyingPolicy", "", actions...)
}

// writeNotes includes the Machines without volumes, so that one which gets a volume never seems to block a rollout.
func (p *planner) writeNotes() (actions []plan.Action) {
	for i := range p.Machines {
		machine := &p.Machines[i]
		notes := volumes.Notes{Moves: p.Policy.MoveWithRollouts && volumetasks.HasAgent(machine), Claims: map[string]volumes.Note{}}
		notes.Disk = p.diskOf(machine)
		for _, c := range p.claims {
			if c.machine == machine && (notes.Moves || p.Policy.Backups != nil || c.note.Missing) {
				notes.Claims[c.name] = c.note
			}
		}
		switch text := records.Encode(notes); {
		case text == cmp.Or(machine.Annotations[volumes.NotesAnnotation], "{}"):
		case text == "{}":
			actions = append(actions, plan.RemoveAnnotation(machineKind, machine, volumes.NotesAnnotation, "nothing is left to note"))
		default:
			intent := plan.IntentFor(machineKind, machine)
			intent.SetAnnotations(map[string]string{volumes.NotesAnnotation: text})
			actions = append(actions, plan.Apply{Object: intent, Reason: "its volumes or their policy have changed"})
		}
	}
	return actions
}

func (p *planner) createKey() []plan.Action {
	if p.NewKey == "" || p.keyIsLost() && !p.due(p.Now.Add(time.Minute)) { // Secrets are not watched
		return nil
	}
	return []plan.Action{plan.Create{Reason: "the backups of volumes need a key", Object: plan.Intent(secretKind, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: p.Cluster.Namespace, Name: volumetasks.KeyName(p.Cluster.Name),
			Labels: map[string]string{clusterv1.ClusterNameLabel: p.Cluster.Name, clusterv1.ClusterctlMoveLabel: ""},
		},
		Type: clusterv1.ClusterSecretType, Immutable: new(true), Data: map[string][]byte{volumetasks.KeyEntry: []byte(p.NewKey)},
	})}}
}

// requestSnapshot follows a move or a restore, because earlier snapshots of etcd name a folder that is gone. One from the time of a stop lacks
// the volume.
func (p *planner) requestSnapshot() []plan.Action {
	record, hasPolicy := snapshots.RecordOf(p.Cluster)
	requested, _ := time.Parse(time.RFC3339Nano, snapshots.RequestOf(p.Cluster)) // other texts count as old
	for _, t := range slices.Backward(p.tasks) {
		savedDuringStop := !t.Stopped.IsZero() && record.Saved.Time.After(lifecycle.Created(t).Time)
		outdatesSnapshot := t.Step.Ended() && (t.Switched || savedDuringStop) && t.Since.After(record.Saved.Time)
		if hasPolicy && outdatesSnapshot && t.Since.After(requested) {
			return []plan.Action{inplace.Swap(kind, p.Cluster, etcdv1.SnapshotRequestAnnotation, t.Since.Format(time.RFC3339Nano), "a volume has changed")}
		}
	}
	return nil
}
