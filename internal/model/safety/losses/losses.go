// SPDX-License-Identifier: Apache-2.0

// Package losses decides whether an action may take something from a user. The engine enforces the rule; controllers, Helm's process,
// forecasts and commands ask it first (docs/adr/0095-losses.md).
package losses

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// RefusedReason is the reason with which the engine rejects a plan.
const RefusedReason = "LossRefused"

// OfMachine is the loss of a machine's disk. Both objects may be nil.
func OfMachine(cluster *clusterv1.Cluster, machine *clusterv1.Machine) plan.Loss {
	if machine == nil {
		return plan.Nothing
	}
	return plan.Loss{Kind: plan.LossOfData, Object: machine, Owner: cluster}
}

// OfSurplus is OfMachine for a rollout or a scale-down. The Machine's controller declares the loss again, after the moves of its volumes.
func OfSurplus(cluster *clusterv1.Cluster, machine *clusterv1.Machine) plan.Loss {
	if volumes.Movable(machine) {
		return plan.Elsewhere
	}
	return OfMachine(cluster, machine)
}

// OfCopy is the removal of one of the two folders of a VolumeTask. It costs nothing unless the claim's volume, which may be nil, uses it.
func OfCopy(folder string, volume *corev1.PersistentVolume) plan.Loss {
	if volume != nil && volumes.FolderOf(volume) == folder {
		return OfClaim(volume)
	}
	return plan.Nothing
}

// OfClaim is the loss of a volume through the deletion of its claim.
func OfClaim(volume *corev1.PersistentVolume) plan.Loss {
	return plan.Loss{Kind: plan.LossOfData, Object: volume}
}

// OfRelease is an uninstallation. The chart may be nil.
func OfRelease(release *helmv1.HelmReleaseProxy, chart *helmv1.HelmChartProxy) plan.Loss {
	return plan.Loss{Kind: plan.LossOfRelease, Name: charts.PlaceOf(release).String(), Object: release, Owner: chart}
}

// OfAddon is the removal of an add-on that a Cluster does not select.
func OfAddon(cluster metav1.Object, name string) plan.Loss {
	return plan.Loss{Kind: plan.LossOfAddon, Name: name, Object: cluster}
}

// OfCluster is the deletion of a Cluster.
func OfCluster(cluster metav1.Object) plan.Loss {
	return plan.Loss{Kind: plan.LossOfCluster, Object: cluster}
}

// Refusal explains why a loss must not happen; empty if it may.
func Refusal(loss plan.Loss) string {
	switch object := loss.Object.(type) {
	case *clusterv1.Machine:
		if cluster, _ := loss.Owner.(*clusterv1.Cluster); volumes.Applies(cluster) {
			return volumes.Message(volumes.MoveData, object)
		}
	case *corev1.PersistentVolume:
		if volume, hasData := volumes.From(object); hasData && !volume.Foreign {
			return "the claim " + volume.Claim + " stays until you delete it"
		}
	case *helmv1.HelmReleaseProxy:
		if chart, _ := loss.Owner.(*helmv1.HelmChartProxy); charts.Keeps(object, chart) {
			return "the release stays in the cluster"
		}
	}
	switch loss.Kind {
	case plan.LossOfAddon:
		if err := addons.Mistake(loss.Object, loss.Name); err != nil {
			return err.Error()
		}
	case plan.LossOfCluster:
		if protection.Protected(loss.Object) {
			return "Cluster " + loss.Object.GetName() + " is protected from deletion"
		}
	}
	return ""
}

// Allowed reports whether there is no Refusal.
func Allowed(loss plan.Loss) bool { return Refusal(loss) == "" }

// HoldHost is the check of a provider whose object was deleted past its Machine, as in a foreground deletion; nil if the host may be removed.
func HoldHost(loss plan.Loss, now time.Time) *plan.Decision {
	if refusal := Refusal(loss); refusal != "" {
		return new(plan.Block(volumes.AtRiskReason, refusal).For(clusterv1.MachineKind, loss.Object.GetName()).RecheckAt(now.Add(10 * time.Second)))
	}
	return nil
}
