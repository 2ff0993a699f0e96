// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// imagesTimeout is the time after which missing images need action.
	imagesTimeout = 5 * time.Minute
	// imagesRecheck and lateImagesRecheck replace a watch of the workers' infrastructure.
	imagesRecheck, lateImagesRecheck = 2 * time.Second, 15 * time.Second
)

// waitForAddonImages keeps the running add-ons until the workers can start the new ones. The old versions continue to work, so time
// alone never ends the wait.
func waitForAddonImages(s *state) *plan.Decision {
	if len(s.Addons.WithoutImages) == 0 || lacksRunningImage(s) {
		return nil
	}
	message := fmt.Sprintf("kube-proxy and CoreDNS follow when the images of %s are on Machine %s",
		s.ControlPlane.Spec.Version, plan.JoinFirst(s.Addons.WithoutImages, 3, ", "))
	last := conditions.Find(s.ControlPlane.Status.Conditions, addons.UpToDateCondition)
	if last != nil && s.Now.Sub(last.LastTransitionTime.Time) >= imagesTimeout {
		return new(plan.Block("AddonImagesNotDelivered", message).RecheckAt(s.Now.Add(lateImagesRecheck)))
	}
	return new(plan.Wait(addons.WaitingForImagesReason, message).RecheckAt(s.Now.Add(imagesRecheck)))
}

// lacksRunningImage reports whether a node cannot get the present kube-proxy or CoreDNS. Workers that join after the upgrade of the
// control plane have only the new images, and a rollout moves the workloads to them.
func lacksRunningImage(s *state) bool {
	ready := conditions.Find(s.Cluster.Status.Conditions, addons.ReadyCondition)
	return ready != nil && slices.ContainsFunc(strings.Split(ready.Message, "; "), func(part string) bool {
		ofKubeadm := strings.HasPrefix(part, addons.KubeProxy) || strings.HasPrefix(part, addons.CoreDNS)
		return ofKubeadm && strings.HasPrefix(addons.TroubleIn(part).Cause, addons.ImageMissing)
	})
}

// addonsUpToDateCondition is nil unless the add-ons wait or are blocked.
func addonsUpToDateCondition(s *state, outcome plan.Outcome) *metav1.Condition {
	last := conditions.Find(s.ControlPlane.Status.Conditions, addons.UpToDateCondition)
	nothingToReport := last == nil && outcome.Kind != plan.Blocked && len(s.Addons.WithoutImages) == 0
	if nothingToReport || !s.Addons.Observed || rolloutPending(s) {
		return nil
	}
	if decision := updateAddons(s); decision != nil && len(decision.Actions) == 0 {
		return new(conditions.False(addons.UpToDateCondition, decision.Outcome.Reason, decision.Outcome.Message))
	}
	return nil
}
