// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Rows returns a table with the fate of each Machine of the control plane.
func Rows(proposal restore.Proposal) [][]string {
	rows := [][]string{{"MACHINE", "ACTION"}}
	for _, name := range proposal.Survivors {
		action := "stop its control plane; replace it, without a drain, when the API answers"
		if name == proposal.Target {
			action = "stop its control plane; start it again with the restored data"
		}
		rows = append(rows, []string{name, action})
	}
	for _, name := range proposal.Lost {
		rows = append(rows, []string{name, "delete it with its disks, before the restore"})
	}
	if proposal.Target == "" {
		rows = append(rows, []string{"(new)", "create it with the restored data"})
	}
	return rows
}

// Consequences returns the source of the data and the losses, as lines.
func Consequences(proposal restore.Proposal, now time.Time) []string {
	lines := []string{"The data comes from the surviving member with the highest revision. Recent writes may be lost."}
	if source := proposal.Snapshot; source != nil {
		lines = []string{
			fmt.Sprintf("The data comes from snapshot %s of %s, %s ago.", source.Name, source.Time.UTC().Format(time.RFC3339), phrase.Duration(now.Sub(source.Time))),
			"All later writes are lost: younger Pods stop, and deleted objects return. Volumes do not change.",
		}
	} else if proposal.Manual {
		lines = []string{"You supply the data. Recent writes may be lost."}
	}
	lines = append(lines, "The API is down meanwhile. Workers stay: their kubelets restart, and their containers keep running.")
	return append(lines, proposal.Notes...)
}

// CheckFence returns an error if machines may still run their members.
func CheckFence(proposal restore.Proposal, confirmed []string) error {
	if len(proposal.Unfenced) == 0 {
		return nil
	}
	if proposal.Manual {
		return fmt.Errorf("the steps above come first: etcd may still run on %s", strings.Join(proposal.Unfenced, ", "))
	}
	return fmt.Errorf("etcd may still run on %s, and two clusters would accept writes. Switch these machines off and keep them off, "+
		"then repeat the command with --fenced %s", strings.Join(proposal.Unfenced, ", "), fencedFlag(proposal, confirmed))
}

func fencedFlag(proposal restore.Proposal, confirmed []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(slices.Concat(proposal.Unfenced, confirmed)))), ",")
}

// Steps returns the progress of one restore, until the control plane has all its Machines again.
func Steps(tree clustertree.Tree, id int64) []diagnosis.Step {
	step, detail := restore.Fencing, ""
	if record, _ := restore.RecordOf(tree.Cluster); record != nil && record.ID >= id {
		step = record.Step
	}
	if condition := conditions.Find(tree.Cluster.Status.Conditions, clusterv1.RestoringEtcdCondition); condition != nil {
		detail = condition.Message
	}
	whole := diagnosis.Step{Title: "Control plane is complete"}
	if status := tree.Cluster.Status.ControlPlane; status != nil && status.DesiredReplicas != nil {
		// The Cluster's own counts may be from before the restore.
		ready := slices.DeleteFunc(tree.ControlPlaneMachines(), func(m clusterv1.Machine) bool { return machines.Deleting(&m) || !machines.Available(&m) })
		whole.Done = step == restore.Done && min(int32(len(ready)), ptr.Deref(status.AvailableReplicas, 0)) >= *status.DesiredReplicas
		whole.Detail = fmt.Sprintf("%d of %d Machines are available", len(ready), *status.DesiredReplicas)
	}
	return []diagnosis.Step{
		{Title: "Old members are fenced", Done: step.After(restore.Fencing), Detail: detail},
		{Title: "API answers with the restored data", Done: step.After(restore.Starting), Detail: detail},
		{Title: "Nodes are registered", Done: step == restore.Done, Detail: detail},
		whole,
	}
}

// Problems leaves out the Machines that a restore is about to delete.
func Problems(tree clustertree.Tree) []diagnosis.Problem {
	record, _ := restore.RecordOf(tree.Cluster)
	own := slices.DeleteFunc(diagnosis.ClusterProblems(tree), func(p diagnosis.Problem) bool {
		return p.Condition.Type != clusterv1.RestoringEtcdCondition && p.Condition.Type != clusterv1.PausedCondition
	})
	if record == nil {
		return own
	}
	tree.Machines = slices.DeleteFunc(slices.Clone(tree.Machines), func(m clusterv1.Machine) bool {
		return machines.Deleting(&m) || record.Step != restore.Done && !record.IsTarget(&m)
	})
	if record.Step != restore.Done {
		tree.ControlPlane = nil // its conditions repeat the problems of all Machines
	}
	// The failure of an update stays on record while its Machine starts with the restored data, and afterwards.
	return diagnosis.ActionFirst(own, slices.DeleteFunc(diagnosis.ControlPlaneProblems(tree), func(p diagnosis.Problem) bool {
		failed := diagnosis.StoppedMachine(tree, p.Condition)
		return failed != nil && (record.Step != restore.Done || !inplace.RecordOf(failed).Damaged)
	}))
}
