// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"sync"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/engine"
)

// broadcaster sends every event to every subscriber. A slow subscriber delays nobody: pending events about the
// same cluster or Node are merged into the newest, so the queue is never longer than the number of clusters and
// Nodes.
type broadcaster struct {
	mu            sync.Mutex
	subscriptions map[*subscription]bool
}

// eventKey identifies the subject of an event. It includes the UID and the provider ID, by which subscribers
// find the Machine: events of two Nodes that had the same name, one after the other, must not be merged.
type eventKey struct {
	cluster          engine.Key
	node, providerID string
	uid              types.UID
	addons           bool
}

func eventKeyOf(event engine.WorkloadEvent) eventKey {
	if event.Node == nil {
		return eventKey{cluster: event.Cluster, addons: event.Addons}
	}
	return eventKey{cluster: event.Cluster, node: event.Node.Name, providerID: event.Node.Spec.ProviderID, uid: event.Node.UID}
}

func newBroadcaster() *broadcaster { return &broadcaster{subscriptions: map[*subscription]bool{}} }

func (f *broadcaster) publish(event engine.WorkloadEvent) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for s := range f.subscriptions {
		s.add(event)
	}
}

// subscribe returns a channel that is closed when the context ends. It starts with the events of first.
func (f *broadcaster) subscribe(ctx context.Context, first func() []engine.WorkloadEvent) <-chan engine.WorkloadEvent {
	s := &subscription{pending: map[eventKey]engine.WorkloadEvent{}, wake: make(chan struct{}, 1), events: make(chan engine.WorkloadEvent)}
	f.mu.Lock()
	f.subscriptions[s] = true
	f.mu.Unlock()
	// Called after registering: a change in between is sent twice rather than never.
	for _, event := range first() {
		s.add(event)
	}
	go func() {
		defer close(s.events)
		s.deliver(ctx)
		f.mu.Lock()
		delete(f.subscriptions, s)
		f.mu.Unlock()
	}()
	return s.events
}

type subscription struct {
	mu      sync.Mutex
	pending map[eventKey]engine.WorkloadEvent
	order   []eventKey
	wake    chan struct{}
	events  chan engine.WorkloadEvent
}

func (s *subscription) add(event engine.WorkloadEvent) {
	s.mu.Lock()
	key := eventKeyOf(event)
	if _, found := s.pending[key]; !found {
		s.order = append(s.order, key)
	}
	s.pending[key] = event
	s.mu.Unlock()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (s *subscription) next() (engine.WorkloadEvent, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.order) == 0 {
		return engine.WorkloadEvent{}, false
	}
	key := s.order[0]
	s.order = s.order[1:]
	event := s.pending[key]
	delete(s.pending, key)
	return event, true
}

func (s *subscription) deliver(ctx context.Context) {
	for {
		event, ok := s.next()
		if !ok {
			select {
			case <-s.wake:
				continue
			case <-ctx.Done():
				return
			}
		}
		select {
		case s.events <- event:
		case <-ctx.Done():
			return
		}
	}
}
