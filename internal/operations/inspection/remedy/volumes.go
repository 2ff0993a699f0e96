// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// forVolumes comes before all advice to delete a Machine, which would wait too, and could not be taken back.
func (a Advisor) forVolumes(cause diagnosis.Problem) []Suggestion {
	c := cause.Condition
	aboutTasks := c.Type == storagev1.VolumeTasksProgressingCondition || c.Type == storagev1.VolumeBackupsCurrentCondition ||
		c.Type == storagev1.VolumesAvailableCondition
	if aboutTasks || c.Reason == volumes.MovingReason {
		return []Suggestion{advice("see the progress and the problems of the tasks:"),
			run("kubectl get volumetasks%s", operations.NamespaceFlag(cause.GetNamespace()))}
	}
	machine := diagnosis.HeldMachine(a.Tree, cause)
	if machine == nil || diagnosis.StoppedMachine(a.Tree, cause) != nil {
		return nil
	}
	namespace, host := operations.NamespaceFlag(machine.Namespace), a.Tree.HostOf(machine.Name)
	steps := []Suggestion{advice("see the volumes of all Machines:"), run("slipway volume list %s%s", machine.Spec.ClusterName, namespace)}
	switch {
	case volumes.KeptInPlace.Holds(cause.Facts):
		if obstacle := a.workerObstacle(machine); obstacle != "" {
			steps = append(steps, advice("to keep the data, undo the change; no update in place is possible, because "+obstacle+":"), a.editSpec(cause.Object))
		} else {
			steps = append(append(steps, advice("keep the data with an update in place:")), a.chooseStrategy(cause.Object, inplace.Only)...)
		}
	case machines.AwaitsRemediation(machine) && host != "":
		steps = append(steps, advice("to keep the data, switch the host on, or solve its findings:"), run("slipway host check %s%s", host, namespace))
	}
	steps = append(steps, a.moves(machine)...)
	return append(steps, advice("if you do not need the data of Machine "+machine.Name+", or have a copy:"), discard(machine))
}

// forMissingFolders puts the disk first, because a restore loses the writes since the backup.
func forMissingFolders(cause diagnosis.Problem) []Suggestion {
	namespace := operations.NamespaceFlag(cause.GetNamespace())
	steps := []Suggestion{advice("if the data is on a disk that is not mounted, mount that at " + volumes.Folder + "; the Pods then start by themselves")}
	if conditions.Find(cause.Conditions, storagev1.VolumeBackupsCurrentCondition) == nil {
		return append(steps, advice("if it is lost, apply the VolumePolicy of its backups, and ask again; without backups, delete the claims:"),
			run("slipway volume list %s%s", cause.GetName(), namespace))
	}
	return append(steps, advice("if it is lost, restore the newest backups; later writes are lost:"),
		run("slipway volume restore --missing --cluster %s%s", cause.GetName(), namespace))
}

// forNewVolumes offers both ways, because only the user knows whether the application should have started without its data.
func (a Advisor) forNewVolumes(cause diagnosis.Problem) []Suggestion {
	namespace, cluster := cause.GetNamespace(), cause.GetName()
	restores := []Suggestion{advice("if the application should have that data, bring it back; its writes since are lost:")}
	accepts := []Suggestion{advice("if the volume is right as it is, make its backups the default of restores:")}
	groups, lostNamespace := map[string]bool{}, ""
	for i := range a.Tree.Machines {
		notes := volumes.NotesOf(&a.Tree.Machines[i]).Claims
		for _, claim := range slices.Sorted(maps.Keys(notes)) {
			if !notes[claim].IsNew() || len(accepts) > maxOffered {
				continue
			}
			accepts = append(accepts, Suggestion{Text: volumetasks.AcceptCommand(namespace, cluster, claim), Command: true})
			earlier := notes[claim].Earlier
			if !earlier.Emptied {
				lostNamespace = path.Dir(claim)
			}
			command := volumetasks.Command("restore", namespace, cluster, claim) + shell.Command(" --from %s --overwrite", earlier.Backup)
			if earlier.Together {
				group := fmt.Sprint(path.Dir(claim), earlier.Saved.UnixNano())
				if groups[group] {
					continue
				}
				groups[group], command = true, command+" --together"
			}
			restores = append(restores, Suggestion{Text: command, Command: true})
		}
	}
	if len(accepts) == 1 { // the Machines were not read
		return []Suggestion{advice("see the commands with:"), run("slipway why cluster/%s%s", cluster, operations.NamespaceFlag(namespace))}
	}
	if _, hasSnapshots := snapshots.RecordOf(a.Tree.Cluster); hasSnapshots && lostNamespace != "" {
		restores = append(restores, advice("if its namespace was deleted, its passwords may be new too; then take both from before, with the snapshot NAME:"),
			run("slipway snapshot extract %s --cluster %s%s --key KEY-FILE --from NAME --overwrite", lostNamespace, cluster, operations.NamespaceFlag(namespace)))
	}
	return append(restores, accepts...)
}

// maxOffered limits the commands for the claims of one Machine.
const maxOffered = 5

// moves offers a command only with a target that the change keeps. A rollout that waits creates none.
func (a Advisor) moves(machine *clusterv1.Machine) []Suggestion {
	if !volumes.Answers(machine) || !volumetasks.HasAgent(machine) {
		return nil
	}
	steps := []Suggestion{advice("to move the data, with a short stop of its Pods:")}
	hasTarget := slices.ContainsFunc(a.Tree.Machines, func(other clusterv1.Machine) bool {
		return other.Name != machine.Name && machines.Available(&other) && (machines.IsControlPlane(machine) || !machines.IsControlPlane(&other)) &&
			!conditions.HasStatus(other.Status.Conditions, clusterv1.UpToDateCondition, metav1.ConditionFalse)
	})
	for _, volume := range volumes.AtRisk(machine) {
		if !volume.InUse() {
			return nil
		} else if len(steps) <= maxOffered {
			steps = append(steps, Suggestion{Text: volumetasks.Command("move", machine.Namespace, machine.Spec.ClusterName, volume.Claim), Command: true})
		}
	}
	if !hasTarget {
		return []Suggestion{advice("to move the data to new Machines, set moveWithRollouts in a VolumePolicy; slipway volume move --help shows one")}
	}
	return steps
}

// withBackups offers the newest backups of a dead machine's volumes: after the ways to repair it, and before the ways that give the data up.
// While the machine answers, its own data is newer.
func (a Advisor) withBackups(cause diagnosis.Problem, steps []Suggestion) []Suggestion {
	machine := cmp.Or(diagnosis.FailedMachine(a.Tree, cause), diagnosis.HeldMachine(a.Tree, cause))
	if machine == nil || volumes.Answers(machine) {
		return steps
	}
	if disk := volumes.NotesOf(machine).Disk; disk == volumes.DiskReadable || disk == volumes.DiskUnchecked {
		return a.withRescue(machine, steps)
	}
	var offers []Suggestion
	notes := goodBackups(machine)
	for _, group := range savedTogether(machine) {
		first, flag := group[0].Claim, ""
		if len(group) > 1 {
			flag = " --together"
		}
		if len(offers) < 2*maxOffered {
			command := volumetasks.Command("restore", machine.Namespace, machine.Spec.ClusterName, first) + shell.Command(" --from %s --overwrite", notes[first].Backup)
			offers = append(offers, advice(fmt.Sprintf("if its disk is lost, restore %s from the newest backup, which is %s old; later writes are lost:",
				volumes.Names(group), duration.HumanDuration(time.Since(notes[first].Saved)))), Suggestion{Text: command + flag, Command: true})
		}
	}
	if at := slices.Index(steps, discard(machine)); at >= 0 {
		return slices.Insert(steps, len(withoutIntroduction(steps[:at])), offers...)
	}
	return append(steps, offers...)
}

// goodBackups returns the notes of a Machine, with the last good backup in the place of a new volume's own.
func goodBackups(machine *clusterv1.Machine) map[string]volumes.Note {
	notes := volumes.NotesOf(machine).Claims
	for claim, note := range notes {
		if note.Earlier.Backup != "" {
			notes[claim] = volumes.Note{Backup: note.Earlier.Backup, Saved: note.Earlier.Saved}
		}
	}
	return notes
}

// savedTogether groups the volumes with backups. One task gives all of its claims one time, to the millisecond.
func savedTogether(machine *clusterv1.Machine) (groups [][]volumes.Volume) {
	notes := goodBackups(machine)
	for _, volume := range volumes.Guarded(machine) {
		if !volume.InUse() || notes[volume.Claim].Backup == "" {
			continue
		}
		at := slices.IndexFunc(groups, func(group []volumes.Volume) bool {
			return path.Dir(group[0].Claim) == path.Dir(volume.Claim) && notes[group[0].Claim].Saved.Equal(notes[volume.Claim].Saved)
		})
		if at < 0 {
			at, groups = len(groups), append(groups, nil)
		}
		groups[at] = append(groups[at], volume)
	}
	return groups
}

func discard(machine *clusterv1.Machine) Suggestion {
	return Suggestion{Text: volumes.DiscardCommand(machine), Command: true}
}

// forDiscarded is for a failed Machine that waits for a spare Host. The claims of its volumes go only with it.
func forDiscarded(machine *clusterv1.Machine) []Suggestion {
	if !volumes.Discarded(machine) {
		return nil
	}
	return []Suggestion{
		advice("or delete the Machine now, so that its StatefulSets start elsewhere with empty volumes:"), deleteMachine(machine.Namespace, machine.Name),
	}
}

// heldMachineOf returns a Machine of a control plane or MachineDeployment whose deletion needs consent; nil if there is none.
func (a Advisor) heldMachineOf(object clustertree.Object) *clusterv1.Machine {
	for i := range a.Tree.Machines {
		machine := &a.Tree.Machines[i]
		if !volumes.Held(machine) {
			continue
		}
		owner := a.Tree.ControllerOf(clustertree.OfMachine(*machine))
		if owner != nil && a.userManagedObject(*owner).String() == a.userManagedObject(object).String() {
			return machine
		}
	}
	return nil
}
