// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"testing"

	"github.com/moby/moby/api/types/events"
)

func TestToEvent(t *testing.T) {
	ours := map[string]string{LabelManagementCluster: "m1", LabelCluster: "default/demo", LabelMachine: "default/a", LabelRole: string(RoleWorker)}
	theirs := map[string]string{LabelManagementCluster: "m2", LabelCluster: "default/demo"}
	for _, test := range []struct {
		kind   events.Type
		action events.Action
		labels map[string]string
		want   EventAction
	}{
		{events.ContainerEventType, events.ActionDie, ours, ActionDie},
		{events.ContainerEventType, "died", ours, ActionDie},
		{events.ContainerEventType, events.ActionPause, ours, ActionPause},
		{events.ContainerEventType, events.ActionUnPause, ours, ActionUnpause},
		{events.ContainerEventType, events.ActionDie, theirs, ""},
		{events.ContainerEventType, events.ActionExecStart, ours, ""},
		{events.ImageEventType, events.ActionLoad, nil, ActionImage},
		{events.ImageEventType, events.ActionTag, nil, ActionImage},
		{events.ImageEventType, events.ActionDelete, nil, ""},
	} {
		own := &Client{managementID: "m1"}
		got, ok := toEvent(events.Message{Type: test.kind, Action: test.action, Actor: events.Actor{Attributes: test.labels}}, own.usesID)
		if ok != (test.want != "") || got.Action != test.want {
			t.Errorf("%s %s of %v: %+v", test.kind, test.action, test.labels, got)
		}
		if test.want != "" && test.want != ActionImage && got.Machine.String() != "default/a" {
			t.Errorf("%s %s belongs to machine %s", test.kind, test.action, got.Machine)
		}
	}
}
