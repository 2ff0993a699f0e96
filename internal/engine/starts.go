// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"slices"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var clusterGroupKind = clusterv1.GroupVersion.WithKind("Cluster").GroupKind()

// AwaitsTurn reports whether the first keys or Machines of a new cluster must wait. If so, the object is reconciled when the cluster's turn has
// come. It keeps the cluster's place only while each Observe asks. Without a queue, as in a forecast, nothing waits.
func AwaitsTurn(from Reader, cluster *clusterv1.Cluster) bool {
	own, ok := from.(*reader)
	if !ok || own.reconciler.engine.pacer.starts == nil {
		return false
	}
	r, key := own.reconciler, own.key
	own.askedForTurn = true
	return !r.engine.pacer.starts.Ask(cluster, r.name, key, func() { r.wake(key) })
}

// decideWithStarts decides, and reports to the StartQueue which cluster keeps the controllers busy.
func (r *reconciler) decideWithStarts(ctx context.Context, reader *reader, state *objectState) (*decision, error) {
	pacer, id := &r.engine.pacer, r.idOf(reader.key)
	if pacer.starts == nil {
		return r.decide(ctx, reader, reader.key)
	}
	defer pacer.starts.beginWork(id, state.cluster)()
	decided, err := r.decide(ctx, reader, reader.key)
	if decided == nil {
		return nil, err
	}
	if !reader.askedForTurn {
		pacer.starts.leave(id)
	}
	state.id, state.cluster = id, clusterKeyOf(decided.object)
	if running := r.changedCluster(ctx, state.cluster, decided); running != nil {
		pacer.starts.noteChange(running)
	}
	return decided, nil
}

// changedCluster returns the running Cluster whose Machines a plan creates, deletes or updates; may be nil. A new cluster gets its Machines
// before its control plane is initialized, so its last steps do not count.
func (r *reconciler) changedCluster(ctx context.Context, key Key, decided *decision) *clusterv1.Cluster {
	changes := slices.ContainsFunc(decided.actions, func(action plan.Action) bool {
		target := action.Target()
		return target.Group == clusterGroupKind.Group && (target.Kind == clusterv1.MachineKind || target.Kind == clusterv1.MachineSetKind) &&
			needsEvent(decided.object, action)
	})
	cluster := &clusterv1.Cluster{}
	if !changes || !r.watchedKinds[clusterGroupKind] {
		return nil
	}
	err := r.engine.cache.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy)
	if err != nil || !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) {
		return nil
	}
	return cluster
}

// priorityOf puts the events of new clusters behind those of running ones. Commands wait for deletions.
func (r *reconciler) priorityOf(object client.Object, priority int) int {
	if object.GetDeletionTimestamp() == nil && r.engine.pacer.starts.isStarting(clusterKeyOf(object)) {
		return priority + priorityOffsetOfStarts
	}
	return priority
}
