// SPDX-License-Identifier: Apache-2.0

package capacity

import (
	"cmp"
	"maps"
	"time"

	"github.com/slipway-project/slipway/internal/model/plan"
)

const retryInterval = time.Minute

// Plan returns the plan for a template. Values that a user has written stay, such as a smaller share of the host.
func Plan(s Snapshot) plan.Plan[Status] {
	if !s.Machine.OK() {
		return plan.New(plan.Wait(cmp.Or(s.UnknownReason, "ContainerEngineUnavailable"), s.Machine.Err).RecheckAt(s.Now.Add(retryInterval)), s.Current)
	}
	status := *s.Machine.Value.DeepCopy()
	if s.Edited {
		maps.Copy(status.Capacity, s.Current.Capacity)
		status.NodeInfo.Architecture = cmp.Or(s.Current.NodeInfo.Architecture, status.NodeInfo.Architecture)
		status.NodeInfo.OperatingSystem = cmp.Or(s.Current.NodeInfo.OperatingSystem, status.NodeInfo.OperatingSystem)
	}
	return plan.New(plan.Converge("CapacityReported"), status)
}
