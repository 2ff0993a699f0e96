// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"
)

func TestFailureOfAction(t *testing.T) {
	machine := RefTo(machineKind, object(machineKind, "m", "u"))
	inWorkload := machine
	inWorkload.Cluster = types.NamespacedName{Namespace: "default", Name: "demo"}
	failure := &Failure{Key: KeyOf(Patch{Ref: machine, Operations: []PatchOperation{{Op: "add", Path: "/a", Value: 1}}})}
	for name, test := range map[string]struct {
		action Action
		want   bool
	}{
		"same":                  {Patch{Ref: machine, Operations: []PatchOperation{{Op: "add", Path: "/a", Value: 1}}}, true},
		"other values":          {Patch{Ref: machine, Operations: []PatchOperation{{Op: "add", Path: "/a", Value: 2}}}, true},
		"other fields":          {Patch{Ref: machine, Operations: []PatchOperation{{Op: "add", Path: "/b", Value: 1}}}, false},
		"other verb":            {Delete{Ref: machine}, false},
		"other object":          {Patch{Ref: RefTo(machineKind, object(machineKind, "n", "u"))}, false},
		"in a workload cluster": {Patch{Ref: inWorkload}, false},
		"other subresource":     {Apply{Object: object(machineKind, "m", "u"), Subresource: "status"}, false},
	} {
		if got := failure.Of(test.action); got != test.want {
			t.Errorf("%s: the failure is of this action: %t, want %t", name, got, test.want)
		}
	}
	if none := (*Failure)(nil); none.Of(Delete{Ref: machine}) || none.OfOperation(testOperation{"a"}) {
		t.Error("no failure is of an action")
	}
	operated := &Failure{Key: KeyOf(Operate{System: "docker", Operation: testOperation{"a"}})}
	if !operated.OfOperation(testOperation{"b"}) || operated.Of(Operate{System: "docker", Operation: testOperation{"b"}}) {
		t.Error("an operation on another object must have the same type and another key")
	}
}
