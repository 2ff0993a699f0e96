// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"maps"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// newFor is the age up to which an object is new.
const newFor = 30 * time.Second

// isNew reports whether an object was created a moment ago, or its cluster has just left the StartQueue. The copy of a move has the age of its original.
func (p *writePacer) isNew(object client.Object, now time.Time) bool {
	return object.GetDeletionTimestamp() == nil && (now.Sub(lifecycle.Created(object).Time).Abs() < newFor || p.starts.hasJustWaited(clusterKeyOf(object)))
}

// isStarting reports whether an object is new, and its status does not show it as ready yet.
func (p *writePacer) isStarting(object client.Object, status map[string]any, now time.Time) bool {
	for _, goal := range goalConditions {
		if conditionStatus(status, goal) == metav1.ConditionTrue {
			return false
		}
	}
	return p.isNew(object, now)
}

// ownerAwaits reports whether a status is the first that shows a new part of a cluster as ready. Delays would add up from owner to owner.
func (p *writePacer) ownerAwaits(object client.Object, before, after map[string]any, now time.Time) bool {
	_, isCluster := object.(*clusterv1.Cluster)
	return !isCluster && p.isStarting(object, before, now) && !p.isStarting(object, after, now)
}

// clusterSteps remembers when the new objects of each cluster last advanced. While steps follow each other, a report of progress would
// be outdated before anybody reads it. If a controller does wait for such a report, the steps end, and so it is written.
type clusterSteps struct {
	mu      sync.Mutex
	times   map[Key]time.Time
	cleaned time.Time
}

// recordStep notes a step of an object, if that is new and belongs to a cluster.
func (p *writePacer) recordStep(object client.Object, now time.Time) {
	s := &p.steps
	if !p.isNew(object, now) || clusterKeyOf(object).Name == "" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.times == nil {
		s.times = map[Key]time.Time{}
	}
	if now.Sub(s.cleaned) > newFor {
		maps.DeleteFunc(s.times, func(_ Key, at time.Time) bool { return now.Sub(at) > progressDebounceMax })
		s.cleaned = now
	}
	s.times[clusterKeyOf(object)] = now
}

// quietAt returns when an object's cluster stops advancing, unless another step follows.
func (p *writePacer) quietAt(object client.Object, now time.Time) time.Time {
	if p.starts.hasPrecedence(clusterKeyOf(object)) {
		return time.Time{}
	}
	if p.starts.hasStepUnderWay(clusterKeyOf(object)) {
		p.recordStep(object, now)
	}
	p.steps.mu.Lock()
	defer p.steps.mu.Unlock()
	return p.steps.times[clusterKeyOf(object)].Add(p.progressDebounce())
}

func clusterKeyOf(object client.Object) Key {
	if _, ok := object.(*clusterv1.Cluster); ok {
		return client.ObjectKeyFromObject(object)
	}
	return Key{Namespace: object.GetNamespace(), Name: object.GetLabels()[clusterv1.ClusterNameLabel]}
}
