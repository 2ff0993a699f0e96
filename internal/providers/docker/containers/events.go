// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"time"

	"github.com/moby/moby/api/types/events"
	"github.com/moby/moby/client"
)

// EventAction is the type of an Event.
type EventAction string

// The event types.
const (
	ActionCreate  EventAction = "create"
	ActionStart   EventAction = "start"
	ActionDie     EventAction = "die"
	ActionOOM     EventAction = "oom"
	ActionDestroy EventAction = "destroy"
	ActionPause   EventAction = "pause"
	ActionUnpause EventAction = "unpause"
	// ActionImage reports that an image was loaded, pulled or tagged. It has no keys.
	ActionImage EventAction = "image"
	// ActionResync reports that events may have been lost, so all objects must be reconciled. It is the first event
	// of each connection and has no keys.
	ActionResync EventAction = "resync"
)

// Event reports a possible change of one of our containers or images. It triggers a reconcile; the details may be
// outdated.
type Event struct {
	Action  EventAction
	Cluster Key
	Machine Key // empty for a load balancer
	Role    Role
}

const (
	minRetryDelay = 200 * time.Millisecond
	maxRetryDelay = 10 * time.Second
	// eventsTimeout is the time to wait for the engine's response before the first resync is sent without it.
	eventsTimeout = time.Second
)

// Events streams events of this management cluster's containers until ctx ends, then closes the channel. It
// reconnects to the engine with exponential backoff.
func (c *Client) Events(ctx context.Context) <-chan Event {
	out := make(chan Event)
	go func() {
		defer close(out)
		pause := minRetryDelay
		for ctx.Err() == nil {
			connectedAt := time.Now()
			err := c.streamEvents(ctx, out)
			c.engineUnverified.Store(true)
			if ctx.Err() != nil {
				return
			}
			if time.Since(connectedAt) > maxRetryDelay {
				pause = minRetryDelay
			}
			c.log.V(1).Info("Event stream of the container engine broke; connecting again", "cause", err, "pause", pause)
			select {
			case <-ctx.Done():
				return
			case <-time.After(pause):
			}
			pause = min(2*pause, maxRetryDelay)
		}
	}()
	return out
}

// streamEvents forwards the events of one connection until it breaks.
func (c *Client) streamEvents(ctx context.Context, out chan<- Event) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Ownership is checked here by label, because images do not carry our labels.
	filter := client.Filters{}.Add("type", string(events.ContainerEventType), string(events.ImageEventType))
	// Connect before sending the resync, so that no change between the resync and the stream is lost. Podman responds
	// only with its first event: then send the resync early and again once connected.
	connected := make(chan client.EventsResult, 1)
	go func() { connected <- c.api.Events(ctx, client.EventsListOptions{Filters: filter}) }()
	var stream client.EventsResult
	select {
	case stream = <-connected:
	case <-time.After(eventsTimeout):
		if err := send(ctx, out, Event{Action: ActionResync}); err != nil {
			return err
		}
		select {
		case stream = <-connected:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	select {
	case err := <-stream.Err:
		return err
	default:
	}
	if err := send(ctx, out, Event{Action: ActionResync}); err != nil {
		return err
	}
	for {
		select {
		case message := <-stream.Messages:
			event, ok := toEvent(message, c.usesID)
			if !ok {
				continue
			}
			if err := send(ctx, out, event); err != nil {
				return err
			}
		case err := <-stream.Err:
			return err
		}
	}
}

func send(ctx context.Context, out chan<- Event, event Event) error {
	select {
	case out <- event:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// toEvent converts an engine event; labels arrive as attributes. Filtering happens here because Podman's filters use
// names of its own ("died", "remove") while some of its events use Docker's. For a loaded image Docker sends "load",
// then "tag" when it gets its name.
func toEvent(message events.Message, usesID func(string) bool) (event Event, ok bool) {
	labels := message.Actor.Attributes
	if message.Type == events.ImageEventType {
		switch message.Action {
		case events.ActionLoad, events.ActionTag, events.ActionImport, events.ActionPull, "loadfromarchive":
			return Event{Action: ActionImage}, true
		}
		return Event{}, false
	}
	if !usesID(labels[LabelManagementCluster]) {
		return Event{}, false
	}
	event = Event{Cluster: parseKey(labels[LabelCluster]), Machine: parseKey(labels[LabelMachine]), Role: Role(labels[LabelRole])}
	switch message.Action {
	case events.ActionCreate, events.ActionStart, events.ActionDie, events.ActionOOM, events.ActionDestroy, events.ActionPause, events.ActionUnPause:
		event.Action = EventAction(message.Action)
	case "died":
		event.Action = ActionDie
	case events.ActionRemove:
		event.Action = ActionDestroy
	default:
		return Event{}, false
	}
	return event, true
}
