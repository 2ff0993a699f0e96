// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// moveDelay is the time for which a move delays statuses. After it, the objects of an interrupted move show their state.
const moveDelay = time.Minute

// PausedCluster returns the Cluster in the label of an object if that Cluster is paused, and otherwise nil. It is for an object
// whose owners do not lead to a Cluster, such as a new host of a pool: a move waits until it reports the pause too.
func PausedCluster(ctx context.Context, reader client.Reader, object client.Object) (*clusterv1.Cluster, error) {
	cluster, name := &clusterv1.Cluster{}, object.GetLabels()[clusterv1.ClusterNameLabel]
	if name == "" {
		return nil, nil
	}
	if err := reader.Get(ctx, Key{Namespace: object.GetNamespace(), Name: name}, cluster); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read Cluster %s: %w", name, err)
	}
	if !ptr.Deref(cluster.Spec.Paused, false) {
		return nil, nil
	}
	return cluster, nil
}

// delayForMove returns the time until the next plan if this one only reports a state that ends with a move: an original is about to
// be deleted, and a copy to be resumed. Otherwise it returns 0.
func (r *reconciler) delayForMove(ctx context.Context, state *objectState, decided *decision) time.Duration {
	after, _ := decided.status.Object["status"].(map[string]any)
	var cluster *clusterv1.Cluster
	if isPaused(after) {
		cluster = r.cachedCluster(ctx, decided.object)
	}
	if !lifecycle.Moving(cluster) {
		state.movingSince = time.Time{}
		return 0
	}
	now := r.engine.now()
	if state.movingSince.IsZero() {
		state.movingSince = now
	}
	until := plan.Earliest(state.movingSince.Add(moveDelay), decided.recheck)
	before, _ := plan.LiveObject(r.kind, decided.object, "status").Object["status"].(map[string]any)
	acts := len(decided.actions) > len(conditionUpdates(decided.actions))
	if !until.After(now) || acts || state.failure != nil || !isPassing(cluster, before, after) {
		return 0
	}
	state.status.pending, state.conditions = nil, nil
	return until.Sub(now)
}

// cachedCluster returns the Cluster of a paused object, if the controller watches it; may be nil.
func (r *reconciler) cachedCluster(ctx context.Context, object client.Object) *clusterv1.Cluster {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok && r.watchedKinds[clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind).GroupKind()] {
		cluster, _ = PausedCluster(ctx, r.engine.cache, object) // without it, the status is written as usual
	}
	return cluster
}

// isPassing reports whether the pause in a status ends with a move that does not wait for it. In the source a move waits for the pause
// of each object. In the target it asks for it by an unknown condition.
func isPassing(cluster *clusterv1.Cluster, before, after map[string]any) bool {
	var mark struct {
		// From is set in the target, and Paused if the Cluster stays so.
		From   string
		Paused bool
	}
	switch {
	case json.Unmarshal([]byte(cluster.Annotations[clusterv1.MoveAnnotation]), &mark) != nil, mark.Paused:
		return false
	case isPaused(before):
		return pausedGeneration(before) == pausedGeneration(after)
	}
	return mark.From != "" && conditionStatus(before, clusterv1.PausedCondition) != metav1.ConditionUnknown
}
