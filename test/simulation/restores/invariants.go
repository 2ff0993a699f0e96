// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// mayRunEtcd reports whether etcd runs on an instance, or would after a boot.
func (r *Run) mayRunEtcd(i *core.Instance) bool {
	h := r.Host(i.ProviderID)
	return !h.Fenced && !h.Retired && (!i.Terminated || h.CutOff)
}

// checkOneWritable checks that no etcd cluster that a restore has replaced has a quorum, on either side of a partition.
func (r *Run) checkOneWritable() {
	for _, voters := range r.formerVoters {
		running := map[bool][]string{}
		for _, i := range voters {
			if i == nil || !r.mayRunEtcd(i) || r.Host(i.ProviderID).Off {
				continue
			}
			side := r.Host(i.ProviderID).CutOff
			if running[side] = append(running[side], i.Name); len(running[side]) >= etcdmodel.Quorum(len(voters)) {
				r.Sim.ReportViolation(invariantOneWritableEtcd, "the old members on %v have a quorum beside the restored cluster", running[side])
			}
		}
	}
}

// checkFenced checks that no member of the present cluster can run when a restored one replaces it.
func (r *Run) checkFenced(target *core.Instance) {
	for _, m := range r.Sim.Workload.Members() {
		if m.Started() && r.mayRunEtcd(m.Instance) {
			r.Sim.ReportViolation(invariantFenced, "%s gets the restored data while the old member on %s can run", target.Name, m.Instance.Name)
		}
	}
}

// checkBegin checks a new record, after which members are stopped.
func (r *Run) checkBegin(record restore.Record) {
	sim := r.Sim
	if name := record.SnapshotName(); name != "" {
		if damaged := r.snapshot(name).damagedAt; !damaged.IsZero() && damaged.Before(sim.Actor.StartedAt) {
			sim.ReportViolation(invariantJustifiedRestore, "a restore begins with %s, which is damaged", name)
		}
	}
	if record.Request != "" {
		return
	}
	left := slices.DeleteFunc(sim.Workload.Members(), func(m core.Member) bool { return m.Learner || m.Instance.Terminated })
	if voters := len(sim.Workload.Etcd.Voters()); !r.unattended || len(left) >= etcdmodel.Quorum(voters) {
		sim.ReportViolation(invariantJustifiedRestore, "an unattended restore begins; policy: %t, %d of %d voters exist", r.unattended, len(left), voters)
	}
}

func (r *Run) checkNodeKept(before, after *unstructured.Unstructured) {
	if after == nil && before.GetKind() == core.NodeKind.Kind && r.acts() {
		r.CheckWorkerKept(before.GetName(), "deletes the Node of")
	}
}

// CheckWorkerKept checks a Machine that is marked for remediation, or whose Node a restore deletes.
func (r *Run) CheckWorkerKept(name, what string) {
	i, machine := r.Sim.InstanceOfMachine(name), r.Sim.Find(core.MachineKind, name)
	if i == nil || machine == nil || machine.GetDeletionTimestamp() != nil {
		return
	}
	if !i.ControlPlane && i.Registered && i.StoppedAt.IsZero() && i.RegisteredAt.Before(r.restoredAt) {
		r.Sim.ReportViolation(invariantWorkersKept, "%s %s %s, which has run without interruption since before the restore", r.Sim.Actor, what, name)
	}
}

// RemovesControlPlane reports whether a restore deletes a Machine of the control plane, which it may without owning it.
func (r *Run) RemovesControlPlane(object *unstructured.Unstructured) bool {
	_, controlPlane := object.GetLabels()[clusterv1.MachineControlPlaneLabel]
	return r.acts() && controlPlane
}

func (r *Run) unmetGoals(cluster *unstructured.Unstructured) (problems []string) {
	if r.InProgress() || cluster.GetAnnotations()[clusterv1.EtcdRestoreRequestAnnotation] != "" {
		problems = append(problems, "a restore or its request is unfinished")
	}
	// A fault that waits for a step of a restore can outlast all steps of the run.
	if slices.ContainsFunc(r.Sim.Processes, func(p *core.Process) bool { return p.StalledUntil[core.ClusterKind.GroupKind()].After(r.Sim.Now) }) {
		problems = append(problems, "the cache of Clusters is still stalled")
	}
	for _, name := range []string{clusterv1.EtcdQuorumLostCondition, clusterv1.RestoringEtcdCondition} {
		if core.ConditionFields(cluster, name) != nil {
			problems = append(problems, "the Cluster has the condition "+name)
		}
	}
	for _, m := range r.Sim.Workload.Members() {
		if r.Host(m.Instance.ProviderID).fragmented {
			problems = append(problems, "the member on "+m.Instance.Name+" is fragmented")
		}
		if node := r.Sim.Workload.Node(m.Instance); node != nil {
			if _, marked := node.GetLabels()["node-role.kubernetes.io/control-plane"]; !marked {
				problems = append(problems, "Node "+m.Instance.Name+" lacks the label of control planes")
			}
		}
	}
	return problems
}
