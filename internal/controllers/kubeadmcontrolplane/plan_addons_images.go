// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// imagesTimeout is the time after which missing images need action.
	imagesTimeout = 5 * time.Minute
	// imagesRecheck and lateImagesRecheck replace a watch of the workers' infrastructure.
	imagesRecheck, lateImagesRecheck = 2 * time.Second, 15 * time.Second
	// namedWithoutImages limits the Machines in the status.
	namedWithoutImages = 3
)

// waitForAddonImages keeps the running add-ons until the workers can start the new ones. The old versions continue to work, so time
// alone never ends the wait.
func waitForAddonImages(s *state) *plan.Decision {
	if len(s.Addons.WithoutImages) == 0 || lacksRunningImage(s) {
		return nil
	}
	message := fmt.Sprintf("kube-proxy and CoreDNS follow when the images of %s are on Machine %s",
		s.ControlPlane.Spec.Version, plan.JoinFirst(s.Addons.WithoutImages, namedWithoutImages, ", "))
	last := conditions.Find(s.ControlPlane.Status.Conditions, addons.UpToDateCondition)
	if last != nil && s.Now.Sub(last.LastTransitionTime.Time) >= imagesTimeout {
		return new(plan.Block(addons.ImagesNotDeliveredReason, message).RecheckAt(s.Now.Add(lateImagesRecheck)))
	}
	return new(plan.Wait(addons.WaitingForImagesReason, message).RecheckAt(s.Now.Add(imagesRecheck)))
}

// lacksRunningImage reports whether a node cannot get the present kube-proxy or CoreDNS. Workers that join after the upgrade of the
// control plane have only the new images, and a rollout moves the workloads to them.
func lacksRunningImage(s *state) bool {
	_, lacks := addons.RunningImageMissing.First(s.Cluster.Status.Conditions)
	return lacks
}

// undeliveredImages returns a fact for each Machine that the condition names, once it needs action.
func undeliveredImages(s *state, upToDate metav1.Condition) (list []metav1.Condition) {
	if upToDate.Reason != addons.ImagesNotDeliveredReason {
		return nil
	}
	for _, name := range s.Addons.WithoutImages[:min(len(s.Addons.WithoutImages), namedWithoutImages)] {
		list = append(list, addons.UndeliveredImages.Condition(facts.Subject{Kind: clusterv1.MachineKind, Name: name}, ""))
	}
	return list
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
