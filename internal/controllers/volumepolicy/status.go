// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Status is the part of a Cluster's status that this controller reports.
type Status struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

func ownConditions(cluster *clusterv1.Cluster) (own []metav1.Condition) {
	for _, c := range cluster.Status.Conditions {
		if c.Type == storagev1.VolumeBackupsCurrentCondition || c.Type == storagev1.VolumeTasksProgressingCondition ||
			c.Type == storagev1.VolumesAvailableCondition {
			own = append(own, c)
		}
	}
	return own
}

func (p *planner) status() Status {
	var wanted []metav1.Condition
	if p.Policy.Backups != nil {
		current := p.backupsCondition()
		for _, rule := range p.Policy.Backups.Claims {
			if !slices.ContainsFunc(p.claims, func(c *claim) bool { return volumetasks.Matches(rule, c.name) }) {
				current.Message += fmt.Sprintf(" (no claim matches the rule %s)", rule.Match)
				break
			}
		}
		wanted = append(wanted, current)
	}
	if problem := p.blockedTask(); problem != "" {
		wanted = append(wanted, conditions.False(storagev1.VolumeTasksProgressingCondition, storagev1.VolumeTaskBlockedReason, problem))
	}
	return Status{Conditions: append(conditions.Update(p.Cluster.Status.Conditions, p.Cluster.Generation, p.Now, wanted...), p.availability()...)}
}

func (t task) describe(state, cause string) string {
	return fmt.Sprintf("The %s of %s %s: %s", strings.ToLower(string(t.Spec.Action)), t.Spec.Claim, state, cause)
}

// blockedTask gives a move some time to begin, because its target may be joining.
func (p *planner) blockedTask() string {
	joining := slices.ContainsFunc(p.Machines, func(m clusterv1.Machine) bool {
		return (!volumetasks.HasAgent(&m) || !volumes.Answers(&m)) && !p.due(lifecycle.Created(&m).Add(10*time.Minute))
	})
	for _, t := range p.tasks {
		changes := t.Spec.Action == storagev1.Move || t.Spec.Action == storagev1.Restore
		if !t.Status.Blocked {
			continue
		}
		begun := t.Step != volumetasks.Checking
		if begun || changes && !joining && p.due(lifecycle.Created(t).Add(30*time.Second)) {
			return t.describe("is blocked", t.Status.Message)
		}
	}
	for _, c := range p.claims {
		if c.copy != "" && !slices.ContainsFunc(p.tasks, func(t task) bool { return t.covers(c.name) && (!t.Step.Ended() || !p.due(t.Since.Add(time.Minute))) }) {
			return fmt.Sprintf("No task works on PersistentVolume %s, a copy of %s on Machine %s; delete it if that claim works, "+
				"and else follow docs/guides/volumes.md#interruptions", c.copy, c.name, c.machine.Name)
		}
		if failed := p.failures(c, storagev1.Move); len(failed) > 0 && p.leaves(c) {
			if last := failed[len(failed)-1]; last.byPolicy() && (len(failed) > 1 || !last.Stopped.IsZero()) {
				return last.describe("has failed, and is repeated after a pause, or by slipway volume move", last.Problem)
			}
		}
	}
	return ""
}

// backupsCondition states a time instead of an age, which would need a write each minute.
func (p *planner) backupsCondition() metav1.Condition {
	const name = storagev1.VolumeBackupsCurrentCondition
	oldest, zoneProblem := p.oldest(), volumetasks.ZoneProblem(p.Policy.Backups)
	unsupported := features.Volumes.CheckMachines(p.Cluster, p.Machines)
	switch problem := p.backupProblem(); {
	case problem != "":
		return conditions.False(name, storagev1.VolumeBackupFailedReason, problem)
	case oldest != nil && p.due(oldest.deadline):
		return conditions.False(name, storagev1.VolumeBackupOverdueReason,
			fmt.Sprintf("The claim %s has had no backup since %s", oldest.name, cmp.Or(oldest.note.Saved, oldest.note.Since).Format(time.RFC3339)))
	case zoneProblem != "":
		return conditions.False(name, volumetasks.UnknownTimeZoneReason, zoneProblem)
	case oldest == nil && unsupported != nil:
		return conditions.True(name, storagev1.VolumesSavedReason, "The policy has no effect, because "+unsupported.Error())
	case oldest == nil:
		return conditions.True(name, storagev1.VolumesSavedReason, "No volume needs a backup")
	}
	for _, c := range p.claims {
		if !c.deadline.IsZero() && c.note.Backup == "" {
			return conditions.Unknown(name, storagev1.NoVolumeBackupYetReason, fmt.Sprintf("The claim %s has no backup yet", c.name))
		}
	}
	return conditions.True(name, storagev1.VolumesSavedReason, fmt.Sprintf("Each volume has a backup from %s or later", oldest.note.Saved.Format(time.RFC3339)))
}

// backupProblem describes the first problem, and names the claims with others.
func (p *planner) backupProblem() (first string) {
	if p.keyIsLost() {
		return volumetasks.MissingKey(p.Cluster.Name)
	}
	var others []string
	for _, c := range p.claims {
		problem := p.problemOf(c)
		if first == "" {
			first = problem
		} else if problem != "" && problem != first {
			others = append(others, c.name)
		}
	}
	if len(others) > 0 {
		return fmt.Sprintf("%s (the backups of %s have problems too)", first, plan.JoinFirst(others, maxNamed, ", "))
	}
	return first
}

func (p *planner) problemOf(c *claim) (problem string) {
	for _, t := range p.tasks {
		switch {
		case c.deadline.IsZero() || t.Spec.Action != storagev1.Backup || !t.covers(c.name):
		case t.Status.Blocked && t.byPolicy():
			return t.describe("is blocked", t.Status.Message)
		case t.Step == volumetasks.Failed:
			problem = t.describe("has failed", t.Problem)
		case t.Step == volumetasks.Succeeded && t.Problem != "":
			problem = t.describe("is saved, but not all went well", t.Problem)
		case t.Step == volumetasks.Succeeded:
			problem = ""
		}
	}
	return problem
}
