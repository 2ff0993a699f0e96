// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/quorum"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// handoverHook stays until the clients and the virtual IP have moved to another control plane.
const handoverHook quorum.Hook = clusterv1.PreTerminateDeleteHookAnnotationPrefix + "/slipway-hosts"

func addHandoverHook(s Snapshot) (hook plan.Action, needed bool) {
	return handoverHook.Add(s.Machine, "so that its clients move to another control plane before its etcd member is removed")
}

// planHandover decides the next actions while the Machine is terminating and the HostMachine is not.
func planHandover(s Snapshot) plan.Decision {
	handover := quorum.Handover{
		Hook: handoverHook, Cluster: s.Cluster, Machine: s.Machine, Others: s.OtherControlPlanes, Operation: operations.HandOver{}, LastFailure: s.LastFailure,
		Bootstrapped: bootstrapped(s.HostMachine),
	}
	if !holdsActiveClaim(s) {
		handover.Impossible = "it has no Host"
	} else if isUnreachable(s.Host) {
		handover.Impossible = "its Host cannot be reached"
	}
	switch hold, phase := handover.Hold(), bootstrapPhase(s); {
	case hold == nil:
		return plan.Act("HandingOver", "",
			operations.Do(operations.HandOver{On: on(s)}, "its Machine is being deleted"), handoverHook.Remove(s.Machine, "its clients have moved"))
	case !handoverHook.On(s.Machine) && !bootstrapped(s.HostMachine) && phase != cloudconfig.NotStarted && phase != cloudconfig.Failed:
		return hold.RecheckAt(s.Now.Add(recheckInterval)) // the control plane waits to learn whether a member has joined
	default:
		return *hold
	}
}
