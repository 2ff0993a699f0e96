// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// searchInterval is the pause between two searches for the folders while nothing happens.
const searchInterval = 2 * time.Minute

// searchOwner differs from the owner of the survey of sizes, so that no search waits for a walk through large volumes.
func searchOwner(cluster *clusterv1.Cluster) plan.Ref {
	owner := plan.RefTo(kind, cluster)
	owner.UID += "/folders"
	return owner
}

// searchable includes a Machine whose Node has failed, because only its agent shows whether the data can still be saved.
func searchable(c *claim) bool { return c.volume != "" && volumetasks.HasAgent(c.machine) }

// diskOf is empty unless the Node of a Machine with volumes has failed. It keeps the last answer during a search.
func (s *state) diskOf(machine *clusterv1.Machine) (disk volumes.Disk) {
	if volumes.Answers(machine) {
		return ""
	}
	searched := s.Search.Inputs == s.nextSearch().Inputs && !s.Search.Running
	for _, c := range s.claims {
		switch usage, found := s.Search.Usage[c.volume]; {
		case c.machine != machine || !searchable(c):
		case !searched:
			return cmp.Or(volumes.NotesOf(machine).Disk, volumes.DiskUnchecked)
		case found && !usage.Missing:
			return volumes.DiskReadable
		default:
			disk = volumes.DiskSilent
		}
	}
	return disk
}

// survey keeps the sizes current for slipway plan. A slow one is repeated less often.
func (p *planner) survey() []plan.Action {
	spec := storagev1.VolumeTaskSpec{ClusterName: p.Cluster.Name, Action: storagev1.Move}
	run := volumetasks.Run{Owner: plan.RefTo(kind, p.Cluster), Verb: volumetasks.Survey, Spec: spec}
	for _, c := range p.claims {
		if p.Policy.MoveWithRollouts && searchable(c) && volumes.Readable(c.machine) {
			run.Machines = slices.Compact(append(run.Machines, c.machine.Name))
			run.Inputs = run.Inputs + c.volume
		}
	}
	isAtWork := func(t task) bool { return t.Step != volumetasks.Checking && !t.Step.Ended() }
	if run.Inputs == "" || p.Survey.Running || slices.ContainsFunc(p.tasks, isAtWork) {
		return nil
	}
	pause := min(max(200*p.Survey.Took, 2*time.Minute), time.Hour)
	if p.Survey.Inputs == run.Inputs && !p.due(p.Survey.Ended.Add(pause)) {
		return nil
	}
	return []plan.Action{plan.Operate{System: volumetasks.System, Operation: run, Reason: "plans name the sizes", NoEvent: true}}
}

// nextSearch has other inputs after each event that can take a folder away or bring one: a boot, a Node that returns, a switch to another
// folder, and a restore of etcd, which interrupts the connection. A new volume has just got its folder, and counts only if it may have to
// continue the backups of its claim.
func (s *state) nextSearch() volumetasks.Run {
	run := volumetasks.Run{Owner: searchOwner(s.Cluster), Verb: volumetasks.Survey, Spec: storagev1.VolumeTaskSpec{ClusterName: s.Cluster.Name}}
	run.Inputs = fmt.Sprint(s.ConnectedSince.UnixMilli())
	for _, c := range s.claims {
		if !searchable(c) {
			continue
		}
		if !slices.Contains(run.Machines, c.machine.Name) {
			run.Machines = append(run.Machines, c.machine.Name)
			run.Inputs = fmt.Sprint(run.Inputs, " ", c.machine.Name, " ", bootOf(c.machine))
		}
		if !c.switched.IsZero() {
			run.Inputs += fmt.Sprint(" ", c.switched.Unix())
		}
		if s.Policy.Backups != nil && !volumetasks.RuleFor(s.Policy.Backups, c.name).Skip {
			run.Inputs += " " + c.volume
			if !c.note.Settled {
				run.Unsettled = append(run.Unsettled, volumes.Volume{Name: c.volume, Claim: c.name, Restored: c.restored, RestoredAt: c.restoredAt})
			}
		}
	}
	return run
}

// bootOf changes when a machine has started again, or has become ready.
func bootOf(machine *clusterv1.Machine) (text string) {
	text = bootID(machine)
	for _, name := range []string{clusterv1.NodeReadyCondition, clusterv1.ReadyCondition} {
		if c := conditions.Find(machine.Status.Conditions, name); c != nil {
			text += fmt.Sprint(c.Status, c.LastTransitionTime.Unix())
		}
	}
	return text
}

// searchFolders needs no policy.
func (p *planner) searchFolders() []plan.Action {
	run := p.nextSearch()
	canSearch := len(run.Machines) > 0 && !p.ConnectedSince.IsZero() && !p.Search.Running
	repeats := p.Search.Inputs == run.Inputs
	if !canSearch || repeats && !p.due(p.Search.Ended.Add(p.searchPause())) {
		return nil
	}
	return []plan.Action{plan.Operate{System: volumetasks.System, Operation: run, Reason: "a disk may be missing", NoEvent: true}}
}

// searchPause is short while a user may be mounting a disk, while a machine that has just started does not answer yet, and if a boot may pass
// unnoticed.
func (p *planner) searchPause() time.Duration {
	pause := searchInterval
	for i, c := range p.claims {
		if c.note.Missing || (i == 0 || p.claims[i-1].machine != c.machine) && p.isContainer(c.machine) {
			pause = min(pause, 15*time.Second)
		}
		if node := conditions.Find(c.machine.Status.Conditions, clusterv1.NodeReadyCondition); node != nil && p.Search.Err != "" {
			pause = min(pause, max(p.Search.Ended.Sub(node.LastTransitionTime.Time)/2, 5*time.Second))
		}
	}
	return pause
}

// isContainer includes hosts that share a kernel. They keep its boot ID, and their Nodes stay ready through a quick restart.
func (p *planner) isContainer(machine *clusterv1.Machine) bool {
	return !repair.OnHost(machine) || bootID(machine) != "" &&
		slices.ContainsFunc(p.Machines, func(other clusterv1.Machine) bool {
			return other.Name != machine.Name && bootID(&other) == bootID(machine)
		})
}

func bootID(machine *clusterv1.Machine) string {
	if info := machine.Status.NodeInfo; info != nil {
		return info.BootID
	}
	return ""
}
