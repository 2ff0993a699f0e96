// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/restore"
)

// mayRunEtcd reports whether etcd runs on an instance, or would after a boot.
func (r *recovery) mayRunEtcd(i *instance) bool {
	h := r.host(i.providerID)
	return !h.fenced && !h.retired && (!i.terminated || h.cutOff)
}

// checkOneWritable checks that no etcd cluster that a restore has replaced has a quorum, on either side of a partition.
func (r *recovery) checkOneWritable() {
	for _, voters := range r.formerVoters {
		running := map[bool][]string{}
		for _, i := range voters {
			if i == nil || !r.mayRunEtcd(i) || r.host(i.providerID).off {
				continue
			}
			side := r.host(i.providerID).cutOff
			if running[side] = append(running[side], i.name); len(running[side]) >= etcdmodel.Quorum(len(voters)) {
				r.sim.reportViolation(invariantOneWritableEtcd, "the old members on %v have a quorum beside the restored cluster", running[side])
			}
		}
	}
}

// checkFenced checks that no member of the present cluster can run when a restored one replaces it.
func (r *recovery) checkFenced(target *instance) {
	for _, m := range r.sim.workload.members() {
		if m.Started() && r.mayRunEtcd(m.instance) {
			r.sim.reportViolation(invariantFenced, "%s gets the restored data while the old member on %s can run", target.name, m.instance.name)
		}
	}
}

// checkBegin checks a new record, after which members are stopped.
func (r *recovery) checkBegin(record restore.Record) {
	sim := r.sim
	if name := record.SnapshotName(); name != "" {
		if damaged := r.snapshot(name).damagedAt; !damaged.IsZero() && damaged.Before(sim.actor.startedAt) {
			sim.reportViolation(invariantJustifiedRestore, "a restore begins with %s, which is damaged", name)
		}
	}
	if record.Request != "" {
		return
	}
	left := slices.DeleteFunc(sim.workload.members(), func(m member) bool { return m.Learner || m.instance.terminated })
	if voters := len(sim.workload.etcd.Voters()); !r.unattended || len(left) >= etcdmodel.Quorum(voters) {
		sim.reportViolation(invariantJustifiedRestore, "an unattended restore begins; policy: %t, %d of %d voters exist", r.unattended, len(left), voters)
	}
}

// checkWorkerKept checks a Machine that is marked for remediation, or whose Node a restore deletes.
func (r *recovery) checkWorkerKept(name, what string) {
	i, machine := r.sim.instanceOfMachine(name), r.sim.find(machineKind, name)
	if i == nil || machine == nil || machine.GetDeletionTimestamp() != nil {
		return
	}
	if !i.controlPlane && i.registered && i.stoppedAt.IsZero() && i.registeredAt.Before(r.restoredAt) {
		r.sim.reportViolation(invariantWorkersKept, "%s %s %s, which has run without interruption since before the restore", r.sim.actor, what, name)
	}
}

// removesControlPlane reports whether a restore deletes a Machine of the control plane, which it may without owning it.
func (r *recovery) removesControlPlane(object *unstructured.Unstructured) bool {
	_, controlPlane := object.GetLabels()[clusterv1.MachineControlPlaneLabel]
	return r.acts() && controlPlane
}

func (r *recovery) unmetGoals(cluster *unstructured.Unstructured) (problems []string) {
	if r == nil {
		return nil
	}
	if r.inProgress() || cluster.GetAnnotations()[clusterv1.EtcdRestoreRequestAnnotation] != "" {
		problems = append(problems, "a restore or its request is unfinished")
	}
	// A fault that waits for a step of a restore can outlast all steps of the run.
	if slices.ContainsFunc(r.sim.processes, func(p *process) bool { return p.stalledUntil[clusterKind.GroupKind()].After(r.sim.now) }) {
		problems = append(problems, "the cache of Clusters is still stalled")
	}
	for _, name := range []string{clusterv1.EtcdQuorumLostCondition, clusterv1.RestoringEtcdCondition} {
		if conditionFields(cluster, name) != nil {
			problems = append(problems, "the Cluster has the condition "+name)
		}
	}
	for _, m := range r.sim.workload.members() {
		if r.host(m.instance.providerID).fragmented {
			problems = append(problems, "the member on "+m.instance.name+" is fragmented")
		}
		if node := r.sim.workload.node(m.instance); node != nil {
			if _, marked := node.GetLabels()["node-role.kubernetes.io/control-plane"]; !marked {
				problems = append(problems, "Node "+m.instance.name+" lacks the label of control planes")
			}
		}
	}
	return problems
}
