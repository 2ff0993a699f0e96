// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// VolumeAdvice returns the way to keep the data of a surplus Machine in a MachineSet. deployment may be nil.
func VolumeAdvice(set *clusterv1.MachineSet, deployment *clusterv1.MachineDeployment, now time.Time) volumes.Advice {
	if deployment == nil || inplace.RolloutOf(set).Delegated || deployment.Spec.Rollout.Strategy.Type == clusterv1.OnDeleteMachineDeploymentStrategyType {
		return volumes.ScaleBack
	}
	strategy, _ := inplace.StrategyOf(deployment)
	switch reasons := OutdatedReasons(set, deployment, now); {
	case len(reasons) == 0:
		return volumes.ScaleBack
	case HasOutdatedAuthorities(set):
		return volumes.MoveData
	case strategy == inplace.Replace && len(reasons) == len(TemplateDifferences(set.Spec.Template, deployment.Spec.Template)):
		return volumes.UpdateInPlace
	}
	return volumes.UndoChange
}
