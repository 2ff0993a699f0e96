// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"net/netip"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/go-logr/logr"
)

var movedCluster = Key{Namespace: "default", Name: "demo"}

// managementCluster returns the client of a management cluster with a data directory.
func (e *fakeEngine) managementCluster(id string) *Client {
	e.t.Helper()
	c, err := New(e.t.Context(), Options{
		Host: e.Host, ManagementID: id, Claims: []string{"claim-" + id}, RecordPath: filepath.Join(e.t.TempDir(), "engine.json"), Logger: logr.Discard(),
	})
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { _ = c.Close() })
	return c
}

func createMovedMachine(t *testing.T, c *Client, name string) Machine {
	t.Helper()
	machine, err := c.CreateMachine(t.Context(), MachineSpec{
		Key: Key{Namespace: "default", Name: name}, Cluster: movedCluster, OwnerUID: name + "-uid", Role: RoleWorker, Image: testImage,
	})
	if err != nil {
		t.Fatal(err)
	}
	return machine
}

// The target works in the network of the source, although the source's data directory owns that, and removes all but its owner volume.
func TestTargetUsesAndDeletesTheOldNetwork(t *testing.T) {
	engine := newFakeEngine(t)
	source, target := engine.managementCluster("m1"), engine.managementCluster("m2")
	old := createMovedMachine(t, source, "old")
	moved := target.For("m1")
	if err := moved.TakeCluster(t.Context(), movedCluster); err != nil {
		t.Fatal(err)
	}
	added := createMovedMachine(t, moved, "new")
	if added.Labels[LabelManagementCluster] != "m1" || added.Name != source.MachineName(added.Key) || len(engine.networks) != 1 {
		t.Errorf("the new machine is %+v, with %d networks", added, len(engine.networks))
	}
	if !target.usesID("m1") || source.usesID("m2") {
		t.Error("events must follow the IDs in use")
	}
	// The target's own last cluster is deleted.
	if _, err := target.DeleteNetwork(t.Context()); err != nil || RecordedHost(target.recordPath) != engine.Host {
		t.Errorf("the target has no record of the engine of the moved cluster: %v", err)
	}
	for _, machine := range []Machine{old, added} {
		if err := moved.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err != nil {
			t.Fatal(err)
		}
	}
	if deleted, err := moved.DeleteNetwork(t.Context()); err != nil || !deleted || RecordedHost(target.recordPath) != "" {
		t.Errorf("deleted is %t, the record %q: %v", deleted, RecordedHost(target.recordPath), err)
	}
	if len(engine.networks)+len(engine.containers) > 0 || len(engine.volumes) != 1 || engine.volumes[source.ownerVolumeName()] == nil {
		t.Errorf("left: %v %v %v", engine.networks, engine.containers, engine.volumes)
	}
}

// Containers without objects are orphans only for the management cluster that has their cluster.
func TestOrphansFollowTheMove(t *testing.T) {
	engine := newFakeEngine(t)
	first, second, third := engine.managementCluster("m1"), engine.managementCluster("m2"), engine.managementCluster("m3")
	createMovedMachine(t, first, "a")
	for _, step := range []struct {
		name   string
		do     func(c *Client) error
		by     *Client
		holder *Client
		want   Custody // for the first
	}{
		{"leaves", release(t), first, nil, Custody{Moving: true}},
		{"arrives", take(t), second, second, Custody{Others: []string{"m2"}}},
		{"a late release keeps the target's marker", release(t), first, nil, Custody{Moving: true, Others: []string{"m2"}}},
		{"arrives again", take(t), second, second, Custody{Others: []string{"m2"}}},
		{"moves on with clusterctl", take(t), third, third, Custody{Others: []string{"m3"}}},
		{"leaves the third", release(t), third, nil, Custody{Moving: true}},
		{"returns", take(t), first, first, Custody{Ours: true}},
	} {
		stepErr := step.do(step.by.For("m1"))
		custody, err := first.Custody(t.Context(), movedCluster)
		if err := errors.Join(stepErr, err); err != nil || !reflect.DeepEqual(custody, step.want) {
			t.Errorf("%s: custody is %+v: %v", step.name, custody, err)
		}
		for _, c := range []*Client{first, second, third} {
			want := 0
			if c == step.holder {
				want = 2 // container and volume
			}
			if orphans, err := c.Orphans(t.Context(), func(string, string, string) bool { return false }); err != nil || len(orphans) != want {
				t.Errorf("%s: orphans of %s are %v: %v", step.name, c.managementID, orphans, err)
			}
		}
	}
}

func take(t *testing.T) func(*Client) error {
	return func(c *Client) error { return c.TakeCluster(t.Context(), movedCluster) }
}

func release(t *testing.T) func(*Client) error {
	return func(c *Client) error { return c.ReleaseCluster(t.Context(), movedCluster) }
}

func TestFindManagementID(t *testing.T) {
	engine := newFakeEngine(t)
	machine := createMovedMachine(t, engine.managementCluster("m1"), "a")
	engine.containers["lb"] = &fakeContainer{ID: "lb", Name: "lb", Labels: map[string]string{
		LabelManagementCluster: "m3", LabelCluster: movedCluster.String(), LabelRole: string(RoleLoadBalancer), LabelAddress: "172.19.0.9",
	}}
	target, endpoint := engine.managementCluster("m2"), []netip.Addr{netip.MustParseAddr("172.19.0.9")}
	for name, test := range map[string]struct {
		references References
		want       string
	}{
		"only the name":                 {References{Cluster: movedCluster, UIDs: []string{"other"}, ProviderIDs: []string{""}}, ""},
		"UID":                           {References{UIDs: []string{"a-uid"}}, "m1"},
		"provider ID":                   {References{Cluster: movedCluster, ProviderIDs: []string{ProviderID(machine.Name)}}, "m1"},
		"provider ID, other namespace":  {References{Cluster: Key{Namespace: "other"}, ProviderIDs: []string{ProviderID(machine.Name)}}, ""},
		"endpoint":                      {References{Cluster: movedCluster, Endpoints: endpoint}, "m3"},
		"endpoint of another cluster":   {References{Cluster: Key{Namespace: "default", Name: "other"}, Endpoints: endpoint}, ""},
		"an owner precedes an endpoint": {References{Cluster: movedCluster, UIDs: []string{"a-uid"}, Endpoints: endpoint}, "m1"},
	} {
		if got, err := target.FindManagementID(t.Context(), test.references); err != nil || got != test.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, test.want)
		}
	}
}
