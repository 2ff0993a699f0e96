// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"fmt"
	"strings"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// cordon returns nil if the source is cordoned, or if another task has borrowed its cordon.
func (s *state) cordon() *plan.Decision {
	if owner, _ := s.borrowedCordon(); s.Others[owner].Name != "" {
		return nil
	}
	return s.setCordon(true, "an operator may then hand the role of its Pod over")
}

// liftCordon leaves the Pods a way back while they are stopped. It does not work against an update or a maintenance.
func (s *state) liftCordon() *plan.Decision {
	if s.record.Pods == 0 || s.record.Hold == 0 || s.isOutOfService() {
		return nil
	}
	return s.setCordon(false, "its stopped Pods must be able to return")
}

func (s *state) isOutOfService() bool {
	node := named(s.live.Nodes, s.record.Source.Node)
	return node != nil && node.Annotations[inplace.CordonAnnotation] != ""
}

// borrowedCordon returns the ID of the task that has changed the cordon of the source, and the state from before.
func (s *state) borrowedCordon() (owner string, before bool) {
	node := named(s.live.Nodes, s.record.Source.Node)
	if node == nil {
		return "", false
	}
	owner, text, found := strings.Cut(node.Annotations[volumetasks.CordonAnnotation], " ")
	return owner, text == "true" || !found && node.Spec.Unschedulable
}

func (s *state) setCordon(cordoned bool, reason string) *plan.Decision {
	node := named(s.live.Nodes, s.record.Source.Node)
	if node == nil || node.Spec.Unschedulable == cordoned {
		return nil
	}
	_, before := s.borrowedCordon()
	patch := inplace.Swap(nodeKind, node, volumetasks.CordonAnnotation, fmt.Sprint(s.id, " ", before), reason)
	patch.Ref = s.ref(nodeKind, node)
	patch.Operations = append(patch.Operations, plan.PatchOperation{Op: "add", Path: "/spec/unschedulable", Value: cordoned})
	return s.act("", patch)
}

// returnCordon also tidies up after a task that is gone.
func (s *state) returnCordon() *plan.Decision {
	owner, before := s.borrowedCordon()
	if owner == "" || s.Others[owner].Name != "" {
		return nil
	}
	node := named(s.live.Nodes, s.record.Source.Node)
	patch := plan.RemoveAnnotation(nodeKind, node, volumetasks.CordonAnnotation, "it gets the cordon that it had before the task")
	patch.Ref = s.ref(nodeKind, node)
	patch.Operations = append(patch.Operations, plan.PatchOperation{Op: "add", Path: "/spec/unschedulable", Value: before || s.isOutOfService()})
	return s.act("", patch)
}
