// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// This file is for objects without outcomes: those of other providers, and of older controllers.

// outcomesOf makes up for the outcomes with the events of older controllers. An event counts while a condition repeats it.
func outcomesOf(tree clustertree.Tree, object clustertree.Object) []outcomes.Outcome {
	if len(object.Outcomes) > 0 {
		return object.Outcomes
	}
	var found []outcomes.Outcome
	add := func(events []eventsv1.Event, state outcomes.State) {
		for _, event := range events {
			if event.Regarding.UID != object.GetUID() {
				continue
			}
			repeats := func(c metav1.Condition) bool {
				return foreign.RepeatsEvent(c.Message, event.Note, state == outcomes.Failing)
			}
			if c := findCondition(object.Conditions, repeats); c != nil {
				o := outcomes.Outcome{Condition: *c, State: state}
				o.Reason, o.LastTransitionTime = event.Reason, metav1.NewTime(tree.Now) // the age of the condition is not that of a failure
				found = append(found, o)
			}
		}
	}
	add(tree.BlockedEvents, outcomes.Blocked)
	add(tree.FailureEvents, outcomes.Failing)
	return found
}

// providerReasons need action. Slipway's controllers give them to conditions that otherwise summarize the objects of a provider.
var providerReasons = []string{"NoProvider", clusterv1.ProviderUnavailableReason, clusterv1.TerminalFailureReason, clusterv1.WebhookUnavailableReason}

// blockedReasons outlast the events.
var blockedReasons = []string{
	"ImageNotAvailable", "NameTaken", "ContainerEngineUnavailable", "BootstrapFailed", containerDeletedReason, "KubeletRestarting",
	clusterv1.ReconcileFailedReason, clusterv1.RotationBlockedReason, clusterv1.RestoreBlockedReason, addonsv1.WrongSecretTypeReason, "InvalidManifest",
	hostsv1.NoHostFitsReason, hostsv1.HostLostReason, hostsv1.BundleNotAvailableReason, hostsv1.FilesNotAllowedReason,
	configv1.SettingsRefusedReason, helmv1.WaveStoppedReason, helmv1.HelmInstallOrUpgradeFailedReason,
}

func isKnownBlock(c metav1.Condition) bool {
	return IsAbnormal(c) && (slices.Contains(blockedReasons, c.Reason) || slices.Contains(providerReasons, c.Reason) || bootstrapFailed(c))
}

func bootstrapFailed(c metav1.Condition) bool {
	return c.Type == infrav1.BootstrapCompletedCondition && c.Reason == infrav1.FailedReason
}
