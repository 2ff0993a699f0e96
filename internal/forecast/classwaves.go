// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// classController is the name of the controller that decides which Clusters change next.
const classController = "clusterclass"

// ClassRollout is the order in which the Clusters of a class with limits would change.
type ClassRollout struct {
	// Class and the Clusters in Waves are "namespace/name".
	Class string     `json:"class"`
	Waves [][]string `json:"waves"`
	// Stopped explains why the change would not be completed; empty if it would. The last wave that starts is StoppedIn,
	// counted from 1.
	Stopped   string `json:"stopped,omitempty"`
	StoppedIn int    `json:"stoppedInWave,omitempty"`
	// Warning belongs into the Forecast.
	Warning string `json:"-"`
}

// forecastRollout lets the controller of a class choose its waves, and assumes that each completes. It returns nil for a class
// whose Clusters all change at once.
func (s *Simulator) forecastRollout(ctx context.Context, key types.NamespacedName) (*ClassRollout, error) {
	stored := s.Store.Find(clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind).GroupKind(), key)
	class := &clusterv1.ClusterClass{}
	if stored == nil || !fromUnstructured(stored, class) {
		return nil, nil
	}
	if !waves.Limited(class) { // the controller reports invalid limits
		return nil, nil
	}
	index := slices.IndexFunc(s.steppers, func(stepper *engine.Stepper) bool { return stepper.Name() == classController })
	if index < 0 {
		return nil, fmt.Errorf("this build has no controller %s", classController)
	}
	rollout := &ClassRollout{Class: key.String(), Waves: [][]string{}}
	outcome, err := s.runWaves(ctx, s.steppers[index], key, func(int) bool {
		wave := s.completeWave(key)
		if len(wave) > 0 {
			rollout.Waves = append(rollout.Waves, wave)
		}
		return len(wave) > 0
	})
	if outcome.Kind != plan.Converged {
		rollout.Stopped, rollout.StoppedIn = outcome.Message, len(rollout.Waves)
	}
	limits := waves.LimitsOf(class, 1)
	isCanary := func(c *clusterv1.Cluster) bool {
		return topology.ClassOf(c) == key && limits.First.Matches(labels.Set(c.Labels))
	}
	if len(rollout.Waves) > 0 && limits.First != nil && !slices.ContainsFunc(s.clusterObjects(), isCanary) {
		rollout.Warning = "ClusterClass " + rollout.Class + ": " + waves.NoCanary(limits)
	}
	return rollout, err
}

// completeWave returns the changing Clusters of a class, and records that their machines have the new revision.
func (s *Simulator) completeWave(class types.NamespacedName) []string {
	var wave []string
	for _, stored := range s.Store.All(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind).GroupKind()) {
		cluster, ok := s.Store.Typed(stored).(*clusterv1.Cluster)
		ofClass := ok && cluster.Spec.Topology.IsDefined() && topology.ClassOf(cluster) == class
		if !ofClass || cluster.DeletionTimestamp != nil || isPaused(cluster, cluster) {
			continue
		}
		if assigned := cluster.Annotations[topology.RevisionAnnotation]; assigned != cluster.Annotations[topology.DoneRevisionAnnotation] {
			wave = append(wave, cluster.Namespace+"/"+cluster.Name)
			s.recordCompletion(stored, cluster)
		}
	}
	return wave
}

// recordCompletion assumes that a Cluster that failed with its earlier revision becomes available. stopAtRefusal finds the
// failures with the new one.
func (s *Simulator) recordCompletion(stored *unstructured.Unstructured, cluster *clusterv1.Cluster) {
	changed := stored.DeepCopy()
	topology.Annotate(changed, topology.DoneRevisionAnnotation, cluster.Annotations[topology.RevisionAnnotation])
	if reconciled := conditions.Find(cluster.Status.Conditions, clusterv1.TopologyReconciledCondition); reconciled != nil && reconciled.Reason == clusterv1.ReconcileFailedReason {
		_ = unstructured.SetNestedSlice(changed.Object, []any{map[string]any{
			"type": clusterv1.AvailableCondition, "status": "True", "reason": clusterv1.AvailableReason, "message": "", "lastTransitionTime": s.now.UTC().Format(time.RFC3339),
		}}, "status", "conditions")
	}
	s.Store.AcceptDryRun(changed)
}

// stopAtRefusal ends the rollout in the first wave with a Cluster that cannot follow the class.
func (r *ClassRollout) stopAtRefusal(effects []ClusterEffect) {
	refused := map[string]bool{}
	for _, effect := range effects {
		refused[effect.Cluster] = effect.Refused != ""
	}
	for i, wave := range r.Waves {
		if at := slices.IndexFunc(wave, func(cluster string) bool { return refused[cluster] }); at >= 0 {
			r.Stopped, r.StoppedIn = fmt.Sprintf("Cluster %s cannot follow the class", wave[at]), i+1
			return
		}
	}
}

func (r ClassRollout) text() string { return r.textOf("ClusterClass " + r.Class) }

// textOf shows the first waves, the last one, and the one in which the change stops.
func (r ClassRollout) textOf(object string) string {
	const firstWaves, namesPerWave = 3, 4
	if len(r.Waves) == 0 && r.Stopped == "" {
		return ""
	}
	var out strings.Builder
	fmt.Fprintf(&out, "\nWaves of %s:\n", object)
	isShown := func(number int) bool { return number <= firstWaves || number == r.StoppedIn || number == len(r.Waves) }
	for i, wave := range r.Waves {
		switch {
		case isShown(i + 1):
			fmt.Fprintf(&out, "  %d. %s\n", i+1, plan.JoinFirst(wave, namesPerWave, ", "))
		case isShown(i):
			out.WriteString("  ...\n")
		}
	}
	switch {
	case r.StoppedIn > 0:
		fmt.Fprintf(&out, "The change stops in wave %d: %s.\n", r.StoppedIn, r.Stopped)
	case r.Stopped != "":
		fmt.Fprintf(&out, "The change does not start: %s.\n", r.Stopped)
	}
	return out.String()
}
