// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/test/eventually"
)

func TestOrphansAndEventsInDocker(t *testing.T) {
	c := newTestClient(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stream := c.Events(ctx)
	next := func() Event {
		select {
		case event := <-stream:
			return event
		case <-time.After(eventually.Limit):
			t.Fatal("no event")
			return Event{}
		}
	}
	if event := next(); event.Action != ActionResync {
		t.Fatalf("the first event is %+v", event)
	}
	spec := testSpec("orphan")
	mustCreateMachine(t, c, spec)
	for {
		if event := next(); event.Action == ActionStart {
			if event.Machine != spec.Key || event.Cluster != spec.Cluster || event.Role != RoleWorker {
				t.Errorf("event is %+v", event)
			}
			break
		}
	}
	orphans, err := c.Orphans(t.Context(), func(kind, namespace, name string) bool {
		return kind == "DockerMachine" && namespace == "default" && name == "orphan"
	})
	if err != nil || len(orphans) != 0 {
		t.Errorf("orphans are %v, %v", orphans, err)
	}
	orphans, err = c.Orphans(t.Context(), func(string, string, string) bool { return false })
	if err != nil || len(orphans) != 2 || orphans[0].Kind != "container" || orphans[0].Object != spec.Key || orphans[1].Kind != "volume" {
		t.Errorf("orphans are %v, %v", orphans, err)
	}
	if err := c.DeleteMachine(t.Context(), spec.Key, spec.OwnerUID); err != nil {
		t.Fatal(err)
	}
	for next().Action != ActionDestroy {
	}
	cancel()
	for range stream { // until it closes
	}
}

func TestImageEventInDocker(t *testing.T) {
	c := newTestClient(t)
	stream := c.Events(t.Context())
	<-stream // the resync, so the stream is connected
	name := fmt.Sprintf("localhost/slipway-test-event:%d", os.Getpid())
	if _, err := c.api.ImageTag(t.Context(), client.ImageTagOptions{Source: testImage, Target: name}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := c.api.ImageRemove(context.Background(), name, client.ImageRemoveOptions{}); err != nil {
			t.Error(err)
		}
	})
	select {
	case event := <-stream:
		if event.Action != ActionImage {
			t.Errorf("the event is %+v", event)
		}
	case <-time.After(eventually.Limit):
		t.Error("no event")
	}
}
