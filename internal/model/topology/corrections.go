// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// mayCorrect reports whether an upgrade in place can get another version before it ends, which it never does after a failure. The
// controller then calls the hooks for that version.
func mayCorrect(cluster *clusterv1.Cluster) bool {
	for name := range cluster.Annotations {
		if strings.HasPrefix(name, runtimev1.BeforeUpgradeAnnotationPrefix) {
			return false
		}
	}
	return true
}

func updatesInPlace(owner metav1.Object) bool {
	strategy, _ := inplace.StrategyOf(owner)
	return strategy != inplace.Replace
}

// WaitsForVolumes reports whether the rollout of a control plane needs consent to the loss of local volumes.
func WaitsForVolumes(controlPlane *contract.Object) bool {
	all := controlPlane.Conditions()
	return conditions.HasStatus(all, clusterv1.RollingOutCondition, metav1.ConditionTrue) && volumes.AskedFor(all) != ""
}

// correctsControlPlane reports whether a version can replace that of an upgrade that is in place or waits for volumes. It adds no minor version, and
// downgrades no machine.
func correctsControlPlane(controlPlane *contract.Object, current, target string) bool {
	if current == target || !updatesInPlace(controlPlane) && !WaitsForVolumes(controlPlane) {
		return false
	}
	unfinished, knownMinor := false, !route.OtherMinor(current, target)
	for _, running := range controlPlane.RunningVersions() {
		if versions.IsOlder(target, running) {
			return false
		}
		unfinished, knownMinor = unfinished || !versions.Same(running, current), knownMinor || !route.OtherMinor(running, target)
	}
	return unfinished && knownMinor
}

// correctsWorkers reports whether a group can take another patch version during its upgrade in place.
func (n nextStep) correctsWorkers(workers ExistingWorkers, version string) bool {
	return n.mayCorrect && workers.Pool == nil && updatesInPlace(workers.Deployment) && workers.IsUpgrading() &&
		!route.OtherMinor(workers.MachineSpec().Version, version)
}

// UpgradesInPlace reports whether a control plane is on its way to its present version in place. After a failure, only a corrected spec gets it there.
func UpgradesInPlace(controlPlane *contract.Object) bool {
	return updatesInPlace(controlPlane) && slices.ContainsFunc(controlPlane.RunningVersions(), func(running string) bool {
		return !versions.Same(running, controlPlane.DesiredVersion())
	})
}
