// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// Rows returns a table with the fate of each Machine of the control plane, and of the lost workers.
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
	for _, name := range proposal.Workers {
		rows = append(rows, []string{name, "delete this worker with its disks; replace it after the restore"})
	}
	if proposal.Target == "" {
		rows = append(rows, []string{"(new)", "create it with the restored data"})
	}
	return rows
}

// checkFence returns an error if machines may still run their members.
func checkFence(proposal restore.Proposal, confirmed []string) error {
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

// Steps returns the progress of one restore, until the cluster has all its Machines again.
func Steps(tree clustertree.Tree, id int64) []diagnosis.Step {
	step, detail, replacesWorkers := restore.Fencing, "", false
	if record, _ := restore.RecordOf(tree.Cluster); record != nil && record.ID >= id {
		step, replacesWorkers = record.Step, len(record.Workers) > 0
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
	steps := []diagnosis.Step{
		{Title: "Old members are fenced", Done: step.After(restore.Fencing), Detail: detail},
		{Title: "API answers with the restored data", Done: step.After(restore.Starting), Detail: detail},
		{Title: "Nodes are registered", Done: step == restore.Done, Detail: detail},
		whole,
	}
	if replacesWorkers {
		steps = append(steps, workersStep(tree, step))
	}
	return steps
}

// workersStep does not wait for workers from before the restore, which the user has kept although they may be down.
func workersStep(tree clustertree.Tree, step restore.Step) diagnosis.Step {
	record, _ := restore.RecordOf(tree.Cluster)
	present := slices.DeleteFunc(tree.WorkerMachines(), func(m clusterv1.Machine) bool {
		return machines.Deleting(&m) || !machines.Available(&m) && lifecycle.Created(&m).Unix() >= record.ID
	})
	wanted := creation.DesiredWorkers(tree)
	return diagnosis.Step{
		Title: "Workers are replaced", Done: step == restore.Done && len(present) >= wanted, Detail: fmt.Sprintf("%d of %d Machines", len(present), wanted),
	}
}

// Problems leaves out the Machines that a restore is about to delete.
func Problems(tree clustertree.Tree) []diagnosis.Problem {
	record, _ := restore.RecordOf(tree.Cluster)
	own := slices.DeleteFunc(diagnosis.ClusterProblems(tree), func(p diagnosis.Problem) bool {
		return !slices.Contains([]string{clusterv1.RestoringEtcdCondition, clusterv1.PausedCondition, configv1.ProgramsAvailableCondition}, p.Condition.Type)
	})
	if record == nil {
		return own
	}
	passes := passingProblems(tree, record)
	tree.Machines = slices.DeleteFunc(slices.Clone(tree.Machines), func(m clusterv1.Machine) bool {
		return machines.Deleting(&m) || record.Step != restore.Done && !record.IsTarget(&m)
	})
	if record.Step != restore.Done {
		tree.ControlPlane = nil // its conditions repeat the problems of all Machines
	}
	list := diagnosis.ControlPlaneProblems(tree)
	if record.Step == restore.Done && len(record.Workers) > 0 {
		tree.Machines = slices.DeleteFunc(tree.Machines, func(m clusterv1.Machine) bool { return lifecycle.Created(&m).Unix() < record.ID })
		tree.MachineSets, tree.MachineDeployments, tree.MachinePools = nil, nil, nil
		list = append(list, diagnosis.WorkerProblems(tree)...)
	}
	for i := range list {
		list[i].NeedsAction = list[i].NeedsAction && !passes[list[i].Condition.Reason]
	}
	// The failure of an update stays on record while its Machine starts with the restored data, and afterwards.
	return diagnosis.ActionFirst(own, slices.DeleteFunc(list, func(p diagnosis.Problem) bool {
		failed := diagnosis.StoppedMachine(tree, p)
		return failed != nil && (record.Step != restore.Done || !inplace.RecordOf(failed).Damaged)
	}))
}

// passingProblems has the reasons that end no wait now. A new Machine may get the Host of a lost one, and a lack of Hosts must not keep the
// volumes from the Machines that have one.
func passingProblems(tree clustertree.Tree, record *restore.Record) map[string]bool {
	programs := conditions.Find(tree.Cluster.Status.Conditions, configv1.ProgramsAvailableCondition)
	return map[string]bool{
		hostsv1.BundleNotAvailableReason: programs != nil, "ImageNotAvailable": programs != nil, // that condition reports a failure
		hostsv1.NoHostFitsReason: slices.ContainsFunc(tree.Machines, func(m clusterv1.Machine) bool {
			return record.Step == restore.Fencing && slices.Contains(slices.Concat(record.Lost, record.Workers), m.Name) ||
				tree.HostOf(m.Name) != "" && lifecycle.Created(&m).Unix() >= record.ID && !machines.Available(&m)
		}),
	}
}
