// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

const (
	// startTimeout is the time after which a restore whose API does not answer is reported as blocked.
	startTimeout = 10 * time.Minute
	// leavingWorkersTimeout limits the wait for the deletion of workers, because the cluster has no API meanwhile.
	leavingWorkersTimeout = 2 * time.Minute
)

func continueRestore(s state) plan.Decision {
	if problem := obstacle(s.Snapshot); problem != "" {
		return plan.Block(clusterv1.RestoreBlockedReason, problem)
	}
	if name := joinedLater(s); name != "" {
		return plan.Block(clusterv1.RestoreBlockedReason, fmt.Sprintf("Machine %s has joined after this restore; %s", name, restore.RemoveOutdated)).
			For(clusterv1.MachineKind, name)
	}
	if name := s.running.Target; name != "" && (s.target == nil || s.Members[name].State == restore.Gone) {
		return startAgain(s, fmt.Sprintf("Machine %s, which was to run etcd, is gone", name))
	}
	if s.running.Step == restore.Fencing {
		return fence(s)
	}
	if s.TargetConfig != nil && s.TargetConfig.Annotations[clusterv1.RestoredEtcdAnnotation] != "" {
		if _, held := s.TargetConfig.Annotations[bootstrapv1.HoldJoinAnnotation]; held {
			return act("", plan.RemoveAnnotation(configKind, s.TargetConfig, bootstrapv1.HoldJoinAnnotation, "all old members are fenced"))
		}
	}
	switch {
	case s.target == nil:
		return startAgain(s, "the record names no Machine")
	case !s.Workload.OK() && s.running.Manual:
		return wait(s, fmt.Sprintf("waiting for your step 4 on %s, and then for its API", restore.WithAddress(s.target))).AsPlanned()
	case !s.Workload.OK() && precedence.Running(s.Cluster, s.target).Has(precedence.Correction):
		return wait(s, fmt.Sprintf("waiting for the update in place of Machine %s, and then for its API", s.target.Name))
	case !s.Workload.OK() && s.Now.Sub(s.running.Since) > startTimeout:
		return startAgain(s, fmt.Sprintf("the API on Machine %s does not answer (%s)", s.target.Name, s.Workload.Err))
	case !s.Workload.OK():
		return wait(s, fmt.Sprintf("waiting for the API on Machine %s", s.target.Name))
	case s.Workload.Value.Old:
		return plan.Block(clusterv1.RestoreBlockedReason, "the old cluster answers at the endpoint; switch off the machines of "+
			plan.JoinFirst(s.running.Lost, 5, ", ")).RecheckAt(s.Now.Add(recheckSoon))
	case !isProvisioned(s.target) && !s.running.Manual && s.Now.Sub(s.running.Since) > startTimeout:
		return startAgain(s, fmt.Sprintf("the bootstrap of Machine %s does not end", s.target.Name))
	case !isProvisioned(s.target):
		return wait(s, "waiting for the bootstrap of Machine "+s.target.Name)
	case isReverted(s):
		return confirmRevert(s)
	case s.running.Step == restore.Starting:
		return removeOldNodes(s)
	default:
		return awaitNodes(s)
	}
}

// joinedLater names a Machine that proves that the record has come back with an old manifest, because none joins during a restore.
func joinedLater(s state) string {
	for _, machine := range lostMachines(s) {
		if machine.Status.NodeRef.IsDefined() && !slices.Contains(s.running.Lost, machine.Name) {
			return machine.Name
		}
	}
	return ""
}

// withoutRecord waits for a user, because members may be fenced, and Nodes missing.
func withoutRecord(s state) plan.Decision {
	if restore.WasRemoved(s.Cluster) {
		return act(s.lost.Error(), annotate(kind, s.Cluster, s.lost.Error(), map[string]string{clusterv1.EtcdRestoreAnnotation: records.Removed}))
	}
	return plan.Block(clusterv1.RestoreBlockedReason, fmt.Sprintf("a restore may be unfinished: %v; start over with slipway recover cluster %s or "+
		"slipway snapshot restore. If no restore was running, run: %s", s.lost, s.Cluster.Name, restore.Dismissal(s.Cluster)))
}

func startAgain(s state, problem string) plan.Decision {
	return plan.Block(clusterv1.RestoreBlockedReason, fmt.Sprintf("%s; to start over, repeat slipway recover cluster %s or slipway snapshot restore with --again",
		problem, s.Cluster.Name))
}

// fence installs the data in the same plan in which it sees that no old member can run.
func fence(s state) plan.Decision {
	var fences []plan.Action
	var fenced []plan.Ref
	silent := ""
	for _, name := range s.running.Survivors {
		switch machine, member := s.machine(name), s.Members[name]; {
		case machine == nil || member.State == restore.Gone || isHostDeleted(machine):
		case member.FencedBy == s.running.ID:
			fenced = append(fenced, plan.RefTo(machineKind, machine))
		case member.State == restore.Silent:
			silent = fmt.Sprintf("Machine %s has to be fenced, and does not answer (%s)", name, member.Problem)
		default:
			fences = append(fences, operate(restore.Fence{Machine: plan.RefTo(machineKind, machine), ID: s.running.ID}, "only one etcd cluster may accept writes"))
		}
	}
	if silent != "" {
		return startAgain(s, silent)
	}
	if len(fences) > 0 {
		return act("stopping the old members", fences...)
	}
	source := restore.Install{Cluster: plan.RefTo(kind, s.Cluster), ID: s.running.ID, Snapshot: s.running.SnapshotName(), Survivors: fenced, Undo: s.running.Undo}
	fromSurvivors := source.Snapshot == "" && !s.running.Manual
	if fromSurvivors && len(fenced) == 0 {
		return startAgain(s, "the Machines with etcd's data are gone")
	}
	removal := remove(s, lostMachines(s), "it is lost, and its etcd member must not return")
	workers := remove(s, lostWorkers(s), "it is lost, and a successor needs its place")
	if removal == nil {
		removal = workers
	} else if workers != nil && removal.Outcome.Kind == plan.Acting {
		removal.Actions = append(removal.Actions, workers.Actions...)
	}
	if removal == nil {
		return install(s, source)
	}
	// Also before the removal of hooks, because a user may have deleted the Machines already.
	if fromSurvivors && len(removal.Actions) > 0 {
		removal.Outcome.Message = "checking the surviving data"
		removal.Actions = slices.Insert(removal.Actions, 0, operate(restore.Verify(source), "the lost machines may have the only intact copy"))
	}
	return *removal
}

func install(s state, operation restore.Install) plan.Decision {
	if s.target == nil {
		return wait(s, fmt.Sprintf("waiting for KubeadmControlPlane %s to create a Machine", s.ControlPlane.Name))
	}
	if leaving, deadline := leavingWorkers(s), s.running.Since.Add(leavingWorkersTimeout); len(leaving) > 0 && s.Now.Before(deadline) {
		return wait(s, fmt.Sprintf("waiting for the deletion of %s, until %s", plan.JoinFirst(leaving, 5, ", "), deadline.UTC().Format(time.RFC3339)))
	}
	next := advance(s, restore.Starting, "all old members are fenced")
	switch member := s.Members[s.target.Name]; {
	case s.running.Manual:
		return act("", next)
	case member.State == restore.Unsupported:
		return startAgain(s, fmt.Sprintf("the provider of Machine %s needs the manual steps", s.target.Name))
	case member.State == restore.Gone:
		return startAgain(s, fmt.Sprintf("the new Machine %s is gone", s.target.Name))
	case member.State == restore.Silent:
		return wait(s, fmt.Sprintf("waiting for the new Machine %s to boot", s.target.Name))
	}
	if end := endUpdate(s); end != nil {
		return act("", end)
	}
	operation.Machine = plan.RefTo(machineKind, s.target)
	operation.New = s.running.Target == ""
	operation.Revert = isReverted(s)
	return act("restoring the data on Machine "+s.target.Name, operate(operation, "all old members are fenced"), next)
}

// leavingWorkers returns the workers whose hosts may be deleted without another drain. The restored data would start their evicted Pods again.
func leavingWorkers(s state) []string {
	var names []string
	for _, machine := range s.Machines {
		_, undrained := machine.Annotations[clusterv1.ExcludeNodeDrainingAnnotation]
		leavesWithDrain := machines.Deleting(machine) && machine.Status.NodeRef.IsDefined() && !undrained
		if !leavesWithDrain || isHostDeleted(machine) || s.machine(machine.Name) != nil {
			continue
		}
		if deleting := conditions.Find(machine.Status.Conditions, clusterv1.DeletingCondition); deleting == nil || deleting.Reason != clusterv1.RestoringEtcdReason {
			names = append(names, machine.Name)
		}
	}
	return names
}

func advance(s state, step restore.Step, reason string) plan.Action {
	record := *s.running
	record.Step = step
	record.Target = s.target.Name
	record.Since = s.Now.UTC().Truncate(time.Second)
	if step == restore.Done && record.Volumes != nil {
		record.Volumes = strandedClaims(s)
	}
	return annotate(kind, s.Cluster, reason, map[string]string{clusterv1.EtcdRestoreAnnotation: restore.Encode(record)})
}

// lostMachines returns the control planes that have no part in the restore and may still have a host.
func lostMachines(s state) []*clusterv1.Machine {
	return slices.DeleteFunc(otherMachines(s), func(machine *clusterv1.Machine) bool { return slices.Contains(s.running.Survivors, machine.Name) })
}

func otherMachines(s state) []*clusterv1.Machine {
	return slices.DeleteFunc(slices.Clone(s.controlPlanes), func(machine *clusterv1.Machine) bool { return machine == s.target || isHostDeleted(machine) })
}

// isHostDeleted reports whether a Machine only waits for steps after that of its provider. The deletion of its Node needs the API.
func isHostDeleted(machine *clusterv1.Machine) bool {
	deleting := conditions.Find(machine.Status.Conditions, clusterv1.DeletingCondition)
	return machines.Deleting(machine) && deleting != nil && slices.Contains([]string{
		clusterv1.WaitingForBootstrapDeletionReason, clusterv1.DeletingNodeReason, clusterv1.DeletionCompletedReason,
	}, deleting.Reason)
}

// remove deletes Machines without the steps that need their kubelet or their member. It returns nil for none.
func remove(s state, list []*clusterv1.Machine, reason string) *plan.Decision {
	if len(list) == 0 {
		return nil
	}
	if consents := giveUpDisks(s, list); len(consents) > 0 {
		return new(act("giving up the disks of lost Machines", consents...))
	}
	if held := volumes.Message(volumes.CopyData, list...); held != "" {
		return new(plan.Block(clusterv1.RestoreBlockedReason, held).For(clusterv1.MachineKind, volumes.FirstHeld(list...)).With(volumes.AwaitsConsent).
			RecheckAt(s.Now.Add(recheckSoon)))
	}
	var actions []plan.Action
	for _, machine := range list {
		hooks, _ := machines.DeletionHooks(machine, clusterv1.PreTerminateDeleteHookAnnotationPrefix)
		changes := map[string]string{}
		for _, skip := range []string{clusterv1.ExcludeNodeDrainingAnnotation, clusterv1.ExcludeWaitForNodeVolumeDetachAnnotation} {
			if _, set := machine.Annotations[skip]; !set {
				changes[skip] = "true"
			}
		}
		for _, hook := range hooks {
			changes[hook] = ""
		}
		// The deletion comes first, because the owners of the hooks would add them again.
		if !machines.Deleting(machine) {
			actions = append(actions, plan.Delete{Ref: plan.RefTo(machineKind, machine), Takes: plan.Elsewhere, Reason: reason})
		} else if len(changes) > 0 {
			actions = append(actions, annotate(machineKind, machine, "it can neither be drained nor leave etcd", changes))
		}
	}
	message := "waiting for the deletion of " + plan.JoinFirst(machines.Names(list), 5, ", ")
	if len(actions) > 0 {
		return new(act(message, actions...))
	}
	for _, machine := range list {
		if hooks := foreignHooks(machine); hooks != "" && s.Now.Sub(machine.DeletionTimestamp.Time) > time.Minute {
			return new(plan.Block(clusterv1.RestoreBlockedReason, hooks).RecheckAt(s.Now.Add(recheckSoon)))
		}
	}
	return new(wait(s, message))
}

// foreignHooks describes the hooks of other controllers on a Machine; empty for none.
func foreignHooks(machine *clusterv1.Machine) string {
	_, drain := machines.DeletionHooks(machine, clusterv1.PreDrainDeleteHookAnnotationPrefix)
	_, terminate := machines.DeletionHooks(machine, clusterv1.PreTerminateDeleteHookAnnotationPrefix)
	if len(drain)+len(terminate) == 0 {
		return ""
	}
	return fmt.Sprintf("Machine %s has deletion hooks; if their controllers need the cluster's API, remove these annotations: %s",
		machine.Name, plan.JoinFirst(append(drain, terminate...), 5, ", "))
}

func isProvisioned(machine *clusterv1.Machine) bool {
	return ptr.Deref(machine.Status.Initialization.InfrastructureProvisioned, false)
}
