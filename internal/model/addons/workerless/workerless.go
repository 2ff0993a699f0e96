// SPDX-License-Identifier: Apache-2.0

// Package workerless lets the control plane of a cluster run ordinary Pods while the cluster has no workers.
package workerless

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// Annotation on a Cluster, with the value "true", lets its control plane run ordinary Pods while it has no workers. A change replaces no Machine.
const Annotation = "slipway.dev/run-pods-without-workers"

const controlPlaneRole = "node-role.kubernetes.io/control-plane"

var (
	closed = corev1.Taint{Key: controlPlaneRole, Effect: corev1.TaintEffectNoSchedule}
	// Taint stands in for kubeadm's, so that only a Node that had that one gets it back.
	Taint = corev1.Taint{Key: controlPlaneRole, Value: "no-workers", Effect: corev1.TaintEffectPreferNoSchedule}
)

// Wish says whether a control plane should accept Pods.
type Wish int

// Unchanged applies while workers are wanted and none is ready: Pods need a place until the first has joined, and a failure of all workers must not
// send their load to etcd's machines.
const (
	Unchanged Wish = iota
	Accept
	Refuse
)

// WishOf returns the Wish of a Cluster.
func WishOf(cluster *clusterv1.Cluster) Wish {
	setting := effective.Of(cluster).RunPodsWithoutWorkers
	switch workers := cluster.Status.Workers; {
	case setting.Err != nil:
		return Unchanged
	case !setting.Value:
		return Refuse
	case workers == nil || workers.DesiredReplicas == nil || cluster.DeletionTimestamp != nil:
		return Unchanged
	case *workers.DesiredReplicas == 0:
		return Accept
	case ptr.Deref(workers.ReadyReplicas, 0) > 0:
		return Refuse
	}
	return Unchanged
}

// WishFor returns the Wish for one control plane. The Pod of a local volume cannot move, so only the value "false" closes its Node.
func WishFor(cluster *clusterv1.Cluster, machine *clusterv1.Machine) Wish {
	inUse := slices.ContainsFunc(volumes.RecordOf(machine).Volumes, func(volume volumes.Volume) bool { return !volume.Released })
	switch setting := effective.Of(cluster).RunPodsWithoutWorkers; {
	case !inUse || setting.IsSet() && !setting.Or(true):
		return WishOf(cluster)
	case setting.Or(false):
		return Accept
	}
	return Unchanged
}

// Apply returns the taints of a control plane's Node.
func (w Wish) Apply(taints []corev1.Taint) []corev1.Taint {
	from, to := closed, Taint
	if w == Refuse {
		from, to = to, from
	}
	if w == Unchanged || !slices.Contains(taints, from) {
		return taints
	}
	// The API refuses two taints with the same key and effect.
	return append(slices.DeleteFunc(slices.Clone(taints), func(taint corev1.Taint) bool { return taint == from || taint.MatchTaint(&to) }), to)
}
