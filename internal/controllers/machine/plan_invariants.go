// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// invariants returns violations of the rules for all plans of a Machine.
func invariants(snapshot Snapshot, decided plan.Plan[clusterv1.MachineStatus]) []string {
	s := newState(snapshot)
	var violations []string
	for _, action := range decided.Actions {
		check := func(ok bool, rule string) {
			if !ok {
				violations = append(violations, fmt.Sprintf("%s: %s", action, rule))
			}
		}
		switch action := action.(type) {
		case plan.Delete:
			if action.Ref.Kind == podKind.Kind && !s.deleting {
				check(mayEvict(s) && drains.AllowsOutage(s.Cluster, s.Machine), "a drain may delete a Pod only after the cordon, and with consent")
				continue
			}
			check(s.deleting, "nothing may be deleted while the Machine is not being deleted")
			for _, object := range []*contract.Object{s.Bootstrap.Object, s.Infrastructure.Object} {
				check(object == nil || object.GetUID() != action.Ref.UID || foreignController(s.Machine, object) == nil, "it belongs to another Machine")
			}
			check(action.Ref.Kind != nodeKind.Kind || !s.hostMayExist && s.needsNodeCleanup, "a Node may be deleted only after its host, and not with its cluster")
			check(action.Ref.Kind != podKind.Kind || !s.hostMayExist, "a Pod may be deleted only after its host")
		case plan.Evict:
			check(mayEvict(s), "Pods may be evicted only from a cordoned Node whose Machine is being deleted, after the hooks and before the host is deleted")
			check(action.Ref.UID != "", "an eviction must have the Pod's UID")
		case plan.Patch:
			removesFinalizer := action.Ref.Kind == kind.Kind && slices.ContainsFunc(action.Operations, func(o plan.PatchOperation) bool {
				return o.Op != "test" && o.Path == "/metadata/finalizers"
			})
			check(!removesFinalizer || !s.hostMayExist, "the Machine must not disappear before its host")
		}
	}
	return violations
}

func mayEvict(s state) bool {
	if drainsForUpdate(s.Machine) {
		return !s.drain.over && !s.blocked && s.Node.Value.Spec.Unschedulable
	}
	_, successorServes := waitForSuccessor(s)
	_, hooksDone := waitForPreDrainHooks(s)
	return s.deleting && !s.awaitsRestore && s.needsNodeCleanup && !s.drain.over && successorServes && hooksDone && s.Node.Value.Spec.Unschedulable
}
