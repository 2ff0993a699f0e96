// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// machine returns a Machine with a Node that was created the given number of hours ago.
func machine(name string, age int, change ...func(*clusterv1.Machine)) *clusterv1.Machine {
	machine := &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name + "-uid"), CreationTimestamp: metav1.NewTime(time.Date(2026, 1, 2, 12-age, 0, 0, 0, time.UTC))},
		Status:     clusterv1.MachineStatus{NodeRef: clusterv1.MachineNodeReference{Name: name}},
	}
	for _, f := range change {
		f(machine)
	}
	return machine
}

func deleting(m *clusterv1.Machine) { now := metav1.Now(); m.DeletionTimestamp = &now }
func deleteAnnotated(m *clusterv1.Machine) {
	m.Annotations = map[string]string{clusterv1.DeleteMachineAnnotation: ""}
}
func withoutNode(m *clusterv1.Machine) { m.Status.NodeRef = clusterv1.MachineNodeReference{} }
func withConditions(list ...metav1.Condition) func(*clusterv1.Machine) {
	return func(m *clusterv1.Machine) { m.Status.Conditions = list }
}

func namesOf(list []*clusterv1.Machine) []string {
	var out []string
	for _, m := range list {
		out = append(out, m.Name)
	}
	return out
}

func TestStableSuffix(t *testing.T) {
	seen := map[string]bool{}
	shape := regexp.MustCompile(`^[bcdfghjklmnpqrstvwxz2456789]{5}$`)
	for i := range 1000 {
		suffix := StableSuffix("uid", strings.Repeat("x", i))
		if !shape.MatchString(suffix) {
			t.Fatalf("suffix %q", suffix)
		}
		seen[suffix] = true
	}
	if len(seen) < 995 {
		t.Errorf("only %d of 1000 suffixes are different", len(seen))
	}
	if again := []string{"a", "b"}; StableSuffix("a", "b") != StableSuffix(again...) || StableSuffix("a", "b") == StableSuffix("ab") || StableSuffix("a", "b") == StableSuffix("b", "a") {
		t.Error("the suffix does not depend on each part by itself")
	}
}

func TestMachineLists(t *testing.T) {
	yes := true
	controlled := func(m *clusterv1.Machine) {
		m.OwnerReferences = []metav1.OwnerReference{{UID: "set", Controller: &yes}}
	}
	owned := func(m *clusterv1.Machine) { m.OwnerReferences = []metav1.OwnerReference{{UID: "set"}} }
	controlPlane := func(m *clusterv1.Machine) {
		m.Labels = map[string]string{clusterv1.MachineControlPlaneLabel: ""}
	}
	version := func(v string) func(*clusterv1.Machine) { return func(m *clusterv1.Machine) { m.Spec.Version = v } }
	list := []*clusterv1.Machine{
		machine("c", 1, controlled, version("v1.37.1"), withConditions(conditions.True(clusterv1.ReadyCondition, "R", ""), conditions.True(clusterv1.AvailableCondition, "R", ""))),
		machine("a", 1, controlled, version("v1.36.3"), withConditions(conditions.True(clusterv1.ReadyCondition, "R", ""), conditions.True(clusterv1.UpToDateCondition, "R", ""))),
		machine("b", 1, owned, version("v1.37.1"), controlPlane), machine("d", 1),
	}
	if diff := cmp.Diff([]string{"c", "a"}, namesOf(ControlledBy(list, "set"))); diff != "" {
		t.Errorf("controlled (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"a", "b", "c", "d"}, Names(list)); diff != "" {
		t.Errorf("names (-want +got):\n%s", diff)
	}
	if got := Count(list); got != (Counters{Replicas: 4, Ready: 2, Available: 1, UpToDate: 1}) {
		t.Errorf("counters %+v", got)
	}
	deleted := machine("deleted", 1, deleting, withConditions(conditions.True(clusterv1.ReadyCondition, "R", ""), conditions.True(clusterv1.AvailableCondition, "R", "")))
	if got := Count([]*clusterv1.Machine{deleted}); got != (Counters{Replicas: 1}) {
		t.Errorf("counters of a deleting Machine: %+v", got)
	}
	if diff := cmp.Diff([]clusterv1.StatusVersion{{Version: "v1.36.3", Replicas: 1}, {Version: "v1.37.1", Replicas: 2}}, Versions(list)); diff != "" {
		t.Errorf("versions (-want +got):\n%s", diff)
	}
	members := ConditionMembers(list, clusterv1.ReadyCondition)
	if len(members) != 4 || members[0].Name != "a" || members[0].Condition == nil || members[1].Condition != nil {
		t.Errorf("members %+v", members)
	}
	if !IsControlPlane(list[2]) || IsControlPlane(list[0]) {
		t.Error("IsControlPlane does not follow the label")
	}
	if Deleting(list[0]) || !Deleting(machine("x", 1, deleting)) {
		t.Error("Deleting does not follow the deletion timestamp")
	}
}

func TestLowestVersion(t *testing.T) {
	if got := LowestVersion([]string{"v1.37.1", "v1.9.0", "v1.36.3", "nonsense"}); got != "v1.9.0" {
		t.Errorf("lowest = %s", got)
	}
	if got := LowestVersion(nil); got != "" {
		t.Errorf("the lowest of no versions is %s", got)
	}
}
