// SPDX-License-Identifier: Apache-2.0

package windows

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Override returns the end of a Cluster's override, which may have passed; zero if there is none or it cannot be read.
func Override(cluster metav1.Object) (time.Time, error) {
	text := cluster.GetAnnotations()[maintenancev1.OpenUntilAnnotation]
	if text == "" {
		return time.Time{}, nil
	}
	until, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return time.Time{}, fmt.Errorf("the annotation %s has no effect: set a time such as 2027-01-31T18:00:00Z", maintenancev1.OpenUntilAnnotation)
	}
	return until.UTC(), nil
}

// urgency is the time before the expiry of an authority from which its rotation waits for no window.
const urgency = 30 * day

// ForRotation returns the gate for the machines of a cluster whose authorities are being rotated, and expire at a time; zero if that is
// unknown. A rotation needs five rollouts, for which the remaining windows may be too short.
func (g Gate) ForRotation(expires, now time.Time) Gate {
	if !g.Closed || expires.IsZero() {
		return g
	}
	if from := expires.Add(-urgency); now.Before(from) {
		g.Recheck = plan.Earliest(g.Recheck, from)
		return g
	}
	return Gate{Policies: g.Policies, Recheck: g.Recheck}
}
