// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// state is a Snapshot with the facts that follow from it.
type state struct {
	Snapshot
	// request is nil if there is none, or it cannot be read.
	request *restore.Request
	// last is the record of the last restore, and running the same while it is unfinished.
	last, running *restore.Record
	// lost is set if the record is unreadable or removed.
	lost          error
	controlPlanes []*clusterv1.Machine
	// target runs the restored member; nil while it does not exist.
	target *clusterv1.Machine
}

func newState(snapshot Snapshot) state {
	s := state{Snapshot: snapshot}
	s.request, _ = restore.RequestOf(s.Cluster)
	s.last, s.lost = restore.RecordOf(s.Cluster)
	if restore.InProgress(s.Cluster) {
		s.running = s.last
	}
	for _, machine := range s.Machines {
		if !machines.IsControlPlane(machine) && (s.ControlPlane == nil || !metav1.IsControlledBy(machine, s.ControlPlane)) {
			continue
		}
		s.controlPlanes = append(s.controlPlanes, machine)
		// A user may delete a new Machine that does not start, and get another. Once it has the data, the record names it.
		if s.running != nil && s.running.IsTarget(machine) && (s.running.Target != "" || !machines.Deleting(machine)) {
			s.target = machine
		}
	}
	return s
}

// awaitsAnswer reports whether the next step of a request is the controller's.
func (s state) awaitsAnswer() bool {
	return s.request != nil && s.request.Refusal == "" && (s.request.Proposal == nil || s.request.Approved)
}

// machine returns nil if the control plane has no such Machine.
func (s state) machine(name string) *clusterv1.Machine {
	if at := slices.IndexFunc(s.controlPlanes, func(machine *clusterv1.Machine) bool { return machine.Name == name }); at >= 0 {
		return s.controlPlanes[at]
	}
	return nil
}

// deletes reports whether the unfinished restore counts a Machine as lost.
func (s state) deletes(name string) bool {
	return s.running != nil && (slices.Contains(s.running.Lost, name) || slices.Contains(s.running.Workers, name))
}

func (s state) inWorkload(kind schema.GroupVersionKind, object metav1.Object) plan.Ref {
	ref := plan.RefTo(kind, object)
	ref.Cluster = types.NamespacedName{Namespace: s.Cluster.Namespace, Name: s.Cluster.Name}
	return ref
}

// isConcerned reports whether there is anything to do or to report for a Cluster.
func isConcerned(cluster *clusterv1.Cluster) bool {
	return hasRequest(cluster) || restore.InProgress(cluster) || isUnreachable(cluster) && hasKubeadmControlPlane(cluster) ||
		conditions.Find(cluster.Status.Conditions, clusterv1.EtcdQuorumLostCondition) != nil ||
		conditions.Find(cluster.Status.Conditions, clusterv1.RestoringEtcdCondition) != nil
}

func hasRequest(cluster *clusterv1.Cluster) bool {
	return cluster.Annotations[clusterv1.EtcdRestoreRequestAnnotation] != ""
}

func hasKubeadmControlPlane(cluster *clusterv1.Cluster) bool {
	ref := cluster.Spec.ControlPlaneRef
	return ref.APIGroup == controlplanev1.GroupVersion.Group && ref.Kind == "KubeadmControlPlane"
}

func isInitialized(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false)
}

func isUnreachable(cluster *clusterv1.Cluster) bool {
	return isInitialized(cluster) && cluster.DeletionTimestamp == nil &&
		conditions.HasStatus(cluster.Status.Conditions, clusterv1.RemoteConnectionProbeCondition, metav1.ConditionFalse)
}

// obstacle explains why no restore can begin or continue; empty if one can.
func obstacle(s Snapshot) string {
	if hold := precedence.Hold(precedence.Restore, s.Cluster); hold != nil {
		return hold.Outcome.Message + "; complete it, or roll it back"
	}
	if paused, cause := lifecycle.Paused(s.Cluster, s.Cluster); paused {
		return cause + "; resume it first"
	}
	switch {
	case s.ControlPlane == nil:
		return "the Cluster has no KubeadmControlPlane; use the tools of its control plane"
	case s.Cluster.DeletionTimestamp != nil || s.ControlPlane.DeletionTimestamp != nil:
		return "the Cluster or its control plane is being deleted"
	case len(s.ControlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration.Etcd.External.Endpoints) > 0:
		return "its etcd is external; restore it with etcdutl"
	case slices.ContainsFunc(s.ControlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration.Etcd.Local.ExtraArgs, func(arg bootstrapv1.Arg) bool {
		return arg.Name == "wal-dir" || arg.Name == "data-dir"
	}):
		return "its etcd has the extra argument wal-dir or data-dir, so it would not find the restored files; restore it with etcdutl"
	case !isInitialized(s.Cluster):
		return "the control plane is not initialized yet"
	case s.OwnCluster:
		return "the controllers run in this cluster, and would stop with it; first move it to another management cluster with slipway move"
	}
	if paused, cause := lifecycle.Paused(nil, s.ControlPlane); paused {
		return "KubeadmControlPlane " + s.ControlPlane.Name + " is paused (" + cause + "); resume it first"
	}
	return ""
}
