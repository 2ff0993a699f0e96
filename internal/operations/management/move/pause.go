// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// pause fences and pauses units in the source, and waits until its controllers have stopped. It reads their objects again.
func (m *mover) pause(ctx context.Context, jobs []*job) error {
	if len(jobs) == 0 {
		return nil
	}
	m.Progress("pausing " + describe(jobs))
	if err := m.Fence.Raise(ctx, clusterNames(jobs)); err != nil {
		return fmt.Errorf("source: %w", err)
	}
	err := m.each(ctx, jobs, func(ctx context.Context, j *job) error {
		before := j.state
		j.state = Interrupted
		err := m.advance(ctx, j, copying)
		if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) {
			j.state = before
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := m.Fence.Lower(ctx, clusterNames(where(jobs, func(j *job) bool { return j.state == Stayed }))); err != nil {
		return fmt.Errorf("source: %w", err)
	}
	return m.awaitPause(ctx, jobs)
}

func (m *mover) awaitPause(ctx context.Context, jobs []*job) error {
	pausing := m.source.pausingKinds()
	acting := func(j *job) []obstacle { return stillActing(j.unit, pausing) }
	// The Hosts of a cluster are paused only after a reading.
	expected := slices.DeleteFunc(obstaclesOf(jobs, acting), func(o obstacle) bool { return needsHold(o.object) })
	err := m.await(ctx, m.Source, jobs, expected, acting, func(ctx context.Context) error {
		if err := m.loadSource(ctx); err != nil {
			return err
		}
		pausing = m.source.pausingKinds()
		return m.each(ctx, jobs, m.refresh)
	})
	if err != nil {
		return err
	}
	return m.resumeFreeHosts(ctx)
}

// resumeFreeHosts resumes the Hosts that their cluster has released while they were being paused.
func (m *mover) resumeFreeHosts(ctx context.Context) error {
	for _, u := range m.source.units {
		if found := markOf(u.root); found.Phase == held && found.To != "" {
			if _, err := replaceMark(ctx, m.Source, u.root, mark{}); err != nil && !isRefusal(err) {
				return fmt.Errorf("source: %w", err)
			}
		}
	}
	return nil
}

// refresh takes the objects of a job from the last reading, and pauses its Hosts.
func (m *mover) refresh(ctx context.Context, j *job) error {
	root := m.source.byUID[j.root.GetUID()]
	if root == nil || markOf(root) != markOf(j.original) {
		return errTakenOver
	}
	j.unit, j.original = m.source.unitOf[root], root
	if err := m.checkTurn(j.unit); err != nil { // an operation may have begun since the checks
		return err
	}
	for _, o := range j.members[1:] {
		if needsHold(o) && markOf(o).Phase == "" {
			if _, err := replaceMark(ctx, m.Source, o, mark{Phase: held, To: m.to}); err != nil {
				return fmt.Errorf("source: %w", err)
			}
		}
	}
	return nil
}

// needsHold reports whether the controller of a member ignores the pause of its Cluster.
func needsHold(o *object) bool { return is(o, hostKind) }

// knownPausingKinds are kinds of Slipway's controllers that report the condition Paused.
var knownPausingKinds = func() map[schema.GroupKind]bool {
	infrastructure := "infrastructure." + clusterKind.Group
	kinds := map[schema.GroupKind]bool{}
	for group, names := range map[string][]string{
		clusterKind.Group:          {clusterKind.Kind, "Machine"},
		infrastructure:             {"DockerCluster", "DockerMachine", "DevCluster", "DevMachine"},
		hostsv1.GroupVersion.Group: {hostKind.Kind, "HostMachine"},
	} {
		for _, name := range names {
			kinds[schema.GroupKind{Group: group, Kind: name}] = true
		}
	}
	return kinds
}()

// pausingKinds returns the kinds that report the condition Paused. A new object has no conditions yet, although its controller may act.
func (g *graph) pausingKinds() map[schema.GroupKind]bool {
	kinds := maps.Clone(knownPausingKinds)
	for _, o := range g.objects {
		if pausedCondition(o) != nil {
			kinds[keyOf(o).GroupKind] = true
		}
	}
	return kinds
}

// stillActing returns the members whose controllers may not have stopped. A controller reports the pause after its previous work on
// the object has ended.
func stillActing(u *unit, pausing map[schema.GroupKind]bool) (found []obstacle) {
	for _, o := range u.members {
		if hasAnnotation(o, clusterv1.BlockMoveAnnotation) {
			found = append(found, obstacle{o, "still has the annotation " + clusterv1.BlockMoveAnnotation})
			continue
		}
		// No controller of the management cluster acts for an object that is managed by another program.
		if !pausing[keyOf(o).GroupKind] || hasAnnotation(o, clusterv1.ManagedByAnnotation) {
			continue
		}
		if !reportsPause(o) || needsHold(o) && markOf(o).Phase == "" {
			found = append(found, obstacle{o, "does not report that it is paused"})
		} else if followsClass(o) && !topologyReportsPause(o) {
			found = append(found, obstacle{o, "does not report that its topology is paused"})
		}
	}
	return found
}

func reportsPause(o *object) bool {
	condition := pausedCondition(o)
	return condition["status"] == "True" && isCurrent(condition, o)
}

// followsClass reports whether Slipway's topology controller acts for an object. It is a second controller of the Cluster, so the condition
// Paused does not cover it.
func followsClass(o *object) bool {
	_, defined, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "topology", "version")
	return is(o, clusterKind) && defined &&
		slices.ContainsFunc(o.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool { return entry.Manager == topology.FieldManager })
}

func topologyReportsPause(cluster *object) bool {
	condition := findCondition(cluster, clusterv1.TopologyReconciledCondition)
	return condition["reason"] == clusterv1.PausedReason && isCurrent(condition, cluster)
}

func isCurrent(condition map[string]any, o *object) bool {
	generation, known := condition["observedGeneration"].(int64)
	return !known || generation == o.GetGeneration()
}

func pausedCondition(o *object) map[string]any { return findCondition(o, clusterv1.PausedCondition) }

// findCondition prefers the conditions of v1beta2 in an object that has both lists.
func findCondition(o *object, conditionType string) map[string]any {
	for _, condition := range slices.Concat(objectsAt(o.Object, "status", "v1beta2", "conditions"), objectsAt(o.Object, "status", "conditions")) {
		if condition["type"] == conditionType {
			return condition
		}
	}
	return nil
}
