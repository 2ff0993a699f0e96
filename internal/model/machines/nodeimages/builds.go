// SPDX-License-Identifier: Apache-2.0

package nodeimages

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// System is the operator that builds bundles and images.
const System = "builds"

// Need is a bundle for hosts, or else an image.
type Need struct{ Version, Architecture, Image string }

func (n Need) String() string {
	if n.Image != "" {
		return "image " + n.Image
	}
	return fmt.Sprintf("the bundle of %s for %s hosts", n.Version, n.Architecture)
}

// Build is the state of a missing Need, which all Clusters share. As an operation, it starts the build.
type Build struct {
	Need
	Cluster plan.Ref
	Running bool
	// Ended is the time of the last attempt. Output is its cause and remedy, or the progress of the running one.
	Ended  time.Time
	Output string
	// Supplied is true if a package for the architecture was added after the last attempt, so the next one is due.
	Supplied bool
}

// Target implements plan.Operation.
func (b Build) Target() plan.Ref { return b.Cluster }

func (b Build) String() string { return "build " + b.Need.String() }

// buildDelay is the time in which the controllers report the build of a missing bundle or image, if they make one.
const buildDelay = 20 * time.Second

// IsBuilding reports whether the controllers are getting programs for a Cluster by themselves. The Cluster may be nil.
func IsBuilding(cluster *clusterv1.Cluster) bool {
	return buildReason(cluster) == configv1.BuildingReason
}

func buildReason(cluster *clusterv1.Cluster) string {
	if cluster == nil {
		return ""
	}
	return ptr.Deref(conditions.Find(cluster.Status.Conditions, configv1.ProgramsAvailableCondition), metav1.Condition{}).Reason
}

// IsMissing reports whether a reason is that of a missing bundle or image.
func IsMissing(reason string) bool {
	return reason == UnavailableReason || reason == hostsv1.BundleNotAvailableReason
}

// UnlessBuilt turns a block for a bundle or an image, which is needed since a time, into a wait while a build can end it. Other blocks stay.
func UnlessBuilt(blocked plan.Decision, cluster *clusterv1.Cluster, since, now time.Time) plan.Decision {
	waiting := blocked
	waiting.Outcome.Kind = plan.Waiting
	switch due := since.Add(buildDelay); {
	case !IsMissing(blocked.Outcome.Reason):
		return blocked
	case IsBuilding(cluster):
		return waiting.AsPlanned()
	case buildReason(cluster) != "":
		return blocked.For(clusterv1.ClusterKind, cluster.Name)
	case now.Before(due):
		return waiting.RecheckAt(plan.Earliest(blocked.Recheck, due))
	}
	return blocked
}

// NeededSince is for an object whose need begins at any age. It returns the time of its outcome for a missing bundle or image; now without one.
func NeededSince(status []metav1.Condition, now time.Time) time.Time {
	for _, outcome := range outcomes.In(status) {
		if IsMissing(outcome.Reason) && outcome.State == outcomes.Blocked {
			return time.Time{}
		} else if IsMissing(outcome.Reason) {
			return outcome.LastTransitionTime.Time
		}
	}
	return now
}
