// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"testing"

	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

// editFirstGroup sets a field of the group a, and returns the actions on machines that follow.
func (s *Simulator) editFirstGroup(t *testing.T, value any, path ...string) []string {
	before := len(s.Actions())
	s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
		groups, _, _ := unstructured.NestedFieldNoCopy(spec, "topology", "workers", "machineDeployments")
		set(value, path...)(groups.([]any)[0].(map[string]any))
	})
	return s.machineActionsSince(before)
}

func (s *Simulator) expectPinned(t *testing.T, count int, pinned, others string) {
	t.Helper()
	for _, machine := range s.machineObjects() {
		want := others
		if topology.GroupOf(machine).Name == "a" {
			want, count = pinned, count-1
		}
		if machine.Spec.Version != want {
			t.Fatalf("%s has %s, want %s", machine.Name, machine.Spec.Version, want)
		}
	}
	if count != 0 {
		t.Fatalf("the pinned group lacks %d machines:\n%s", count, s.Report(false).Text())
	}
}

// withOneControlPlane makes upgrades cheaper.
func withOneControlPlane(t *testing.T) *Simulator {
	s := topologySimulator(t)
	s.edit(t, "Cluster", "default", "one", set(int64(1), "topology", "controlPlane", "replicas"))
	return s
}

func TestPinnedGroup(t *testing.T) {
	s := withOneControlPlane(t)
	upgradeTo := func(version string) {
		t.Helper()
		if err := s.upgradeWith(t, version, inplace.Only); err != nil {
			t.Fatal(err)
		}
	}
	if actions := s.editFirstGroup(t, "1.37.3", "version"); len(actions) > 0 {
		t.Errorf("the pin changes machines: %q", actions)
	}
	upgradeTo("v1.37.4")
	s.editFirstGroup(t, int64(3), "replicas")
	s.expectPinned(t, 3, "v1.37.3", "v1.37.4")

	expectText(t, fmt.Sprint(s.upgradeInPlace(t, "v1.41.0")), "more than 3 minor versions")
	edits, err := upgrade.Request{Version: "v1.38.0"}.PlanEdits(s.tree(t), nil)
	expectText(t, fmt.Sprint(edits.Notes, edits.ExceptSkipped(), err), "(v1.37.3) is not upgraded", "no new machines", "except MachineDeployment one-a-")
	upgradeTo("v1.38.0")
	expectText(t, s.topologyCondition(t), "True", "no new machines")
	s.editFirstGroup(t, int64(4), "replicas")
	upgradeTo("v1.38.1") // although the group is blocked
	s.run(t)
	s.expectPinned(t, 3, "v1.37.3", "v1.38.1")
	tree := s.tree(t)
	chain := diagnosis.RootCause(tree, clustertree.OfCluster(tree.Cluster)).Problems
	root := chain[len(chain)-1]
	tree.BlockedEvents = []eventsv1.Event{{Reason: "KubeadmVersionSkew", Note: "is pinned to"}} // the simulator writes no events
	tree.BlockedEvents[0].Regarding.UID = root.GetUID()
	expectText(t, fmt.Sprint(root.Condition.Message, remedy.Advisor{Tree: tree}.Suggest(root)), "spec.topology.workers of the Cluster to v1.38.1", "edit cluster")

	s.editFirstGroup(t, "KubeadmVersionSkew", "metadata", "annotations", clusterv1.MachineSetSkipPreflightChecksAnnotation)
	s.expectPinned(t, 4, "v1.37.3", "v1.38.1")
	before := s.machineObjects()
	s.editFirstGroup(t, "v1.38.1", "version")
	s.expectPinned(t, 4, "v1.38.1", "v1.38.1")
	if !slices.EqualFunc(before, s.machineObjects(), func(old, now *clusterv1.Machine) bool { return old.UID == now.UID }) {
		t.Error("the pinned group was not updated in place")
	}
}

// One edit keeps the group a minor version behind. Its new machines can join only before the control plane's step.
func TestPinRaisedWithTheCluster(t *testing.T) {
	s := withOneControlPlane(t)
	s.editFirstGroup(t, "v1.37.3", "version")
	if err := s.upgradeWith(t, "v1.38.0", ""); err != nil {
		t.Fatal(err)
	}
	s.Store.MustModify(s.Store.All(clusterGroupKind)[0], "", set("v1.39.0", "spec", "topology", "version"))
	s.editFirstGroup(t, "v1.38.0", "version")
	s.expectPinned(t, 2, "v1.38.0", "v1.39.0")
}
