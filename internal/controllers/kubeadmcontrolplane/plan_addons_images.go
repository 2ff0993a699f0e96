// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// imagesTimeout ends the wait for a provider that delivers no images. The nodes may still reach a registry.
	imagesTimeout = 5 * time.Minute
	// imagesRecheck replaces a watch of the workers' infrastructure.
	imagesRecheck = 2 * time.Second
)

// waitForAddonImages keeps the running add-ons until the workers can start the new ones.
func waitForAddonImages(s *state) *plan.Decision {
	last := conditions.Find(s.ControlPlane.Status.Conditions, addons.UpToDateCondition)
	expired := last != nil && last.Reason == addons.WaitingForImagesReason && s.Now.Sub(last.LastTransitionTime.Time) >= imagesTimeout
	if len(s.Addons.WithoutImages) == 0 || expired {
		return nil
	}
	return new(plan.Wait(addons.WaitingForImagesReason, imagesMessage(s)).RecheckAt(s.Now.Add(imagesRecheck)))
}

func imagesMessage(s *state) string {
	return fmt.Sprintf("kube-proxy and CoreDNS follow when the images of %s are on Machine %s",
		s.ControlPlane.Spec.Version, plan.JoinFirst(s.Addons.WithoutImages, 3, ", "))
}

// addonsUpToDateCondition is nil unless the add-ons wait or are blocked. It outlasts imagesTimeout, which then covers all steps of CoreDNS.
func addonsUpToDateCondition(s *state, outcome plan.Outcome) *metav1.Condition {
	last := conditions.Find(s.ControlPlane.Status.Conditions, addons.UpToDateCondition)
	if last == nil && outcome.Kind != plan.Blocked && len(s.Addons.WithoutImages) == 0 || !s.Addons.Observed || rolloutPending(s) {
		return nil
	}
	switch decision := updateAddons(s); {
	case decision == nil:
	case decision.Outcome.Kind == plan.Blocked:
		return new(conditions.False(addons.UpToDateCondition, decision.Outcome.Reason, decision.Outcome.Message))
	case len(s.Addons.WithoutImages) > 0:
		return new(conditions.False(addons.UpToDateCondition, addons.WaitingForImagesReason, imagesMessage(s)))
	}
	return nil
}
