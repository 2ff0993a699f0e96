// SPDX-License-Identifier: Apache-2.0

package machineupdate

import (
	"time"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// needsBuild reports whether the node lacks programs that the controllers may be building.
func needsBuild(s state) bool {
	if s.record.Step != inplace.Preparing || s.record.Extension || !nodeimages.IsBuilding(s.Cluster) || !s.Objects.OK() || !s.Progress.OK() {
		return false
	}
	return s.Progress.Value.State == inplace.NodeUnprepared && s.Objects.Value.Target.Version != s.Machine.Spec.Version
}

// awaitBuild keeps starting the step again, because a build can take longer than its timeout.
func awaitBuild(s state) plan.Decision {
	if record := s.record; record.Detail == "" || s.age > time.Minute {
		record.Detail, record.Since = "waiting for the build of its binaries", s.record.At(s.record.Step, s.Now).Since
		return s.write(record, inplace.DetailReason)
	}
	return plan.Wait(configv1.BuildingReason, s.record.Message(s.Machine)).AsPlanned()
}
