// SPDX-License-Identifier: Apache-2.0

package governor

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

// LimitAnnotation on a Cluster multiplies its limits; 0 removes them.
const LimitAnnotation = "slipway.dev/runaway-limit"

const (
	// HeldReason reports that actions exceed the limit of a cluster, FleetHeldReason the limit of all
	// clusters together.
	HeldReason      = "RunawayHeld"
	FleetHeldReason = "FleetRunawayHeld"

	// Window is the time for which deviations count.
	Window = 10 * time.Minute

	// Within one Window a cluster may have clusterLimitBase deviations, and clusterLimitPerMachine for each
	// desired machine. That allows two replacements of all machines, and thirty failed machines in a small
	// cluster.
	clusterLimitBase, clusterLimitPerMachine = 30, 2
	// All clusters together may have fleetLimitBase deviations, and fleetLimitPerMachine for each desired
	// machine, but never fewer than one of the clusters.
	fleetLimitBase, fleetLimitPerMachine = 500, 2
	// rotationScale multiplies the limits during a rotation of the authorities, which replaces machines up to three times.
	rotationScale = 2.5
)

// Deviations are writes that increase the difference between a cluster and its specs: created objects that
// are too many, and deleted objects that are missing afterwards.
type Deviations struct {
	Surplus int `json:"surplus,omitempty"`
	Missing int `json:"missing,omitempty"`
}

// deviationsOf returns the deviations among some writes. Creates and deletes that lead to the desired number
// are none, however many there are.
func deviationsOf(desired, existing, creates, deletes int) Deviations {
	return Deviations{
		Surplus: min(creates, max(existing+creates-desired, 0)),
		Missing: min(deletes, max(desired-(existing+creates-deletes), 0)),
	}
}

// LimitInput is the input of Decide, for one kind of objects in one cluster.
type LimitInput struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Cluster   string `json:"cluster"`
	// Desired is the number of objects in the specs, Existing the number of objects that are not being deleted.
	Desired  int `json:"desired"`
	Existing int `json:"existing"`
	// Planned are the deviations to decide on, Recent the ones of the last Window.
	Planned Deviations `json:"planned"`
	Recent  Deviations `json:"recent"`
	// FleetDesired and FleetRecent are the numbers of all clusters together.
	FleetDesired int        `json:"fleetDesired"`
	FleetRecent  Deviations `json:"fleetRecent"`
	// Scale multiplies the limits; 0 removes them. ClusterScale is the value of the Cluster's annotation.
	Scale        float64 `json:"scale"`
	ClusterScale string  `json:"clusterScale,omitempty"`
}

// Decision explains why actions are rejected. The zero Decision admits them.
type Decision struct {
	Reason, Message string
}

// Decide rejects deviations beyond a limit.
func Decide(c LimitInput) Decision {
	scale, note := parseScale(c.ClusterScale)
	scale *= c.Scale
	if scale == 0 {
		return Decision{}
	}
	own := limit(clusterLimitBase+clusterLimitPerMachine*c.Desired, scale)
	// The whole surplus counts, however old it is. This stops a slow runaway.
	surplus := c.Existing + c.Planned.Surplus - c.Desired
	switch {
	case c.Planned.Surplus > 0 && max(c.Recent.Surplus+c.Planned.Surplus, surplus) > own:
		return Decision{HeldReason, fmt.Sprintf("Cluster %s/%s would get over %d more objects of kind %s than the %d in its specs, or has created that many within %s. "+
			"A controller keeps creating them: check why existing ones do not count or do not last%s",
			c.Namespace, c.Cluster, own, c.Kind, c.Desired, minutes(Window), c.nextStep(note))}
	case c.Planned.Missing > 0 && c.Recent.Missing+c.Planned.Missing > own:
		return Decision{HeldReason, fmt.Sprintf("Cluster %s/%s would lose over %d objects of kind %s that its specs need within %s. "+
			"A controller keeps replacing them: check why they do not last%s",
			c.Namespace, c.Cluster, own, c.Kind, minutes(Window), c.nextStep(note))}
	}
	// One cluster may be most of the fleet, and its own limit must be usable.
	all := max(limit(fleetLimitBase+fleetLimitPerMachine*c.FleetDesired, scale), own)
	tooManySurplus := c.Planned.Surplus > 0 && c.FleetRecent.Surplus+c.Planned.Surplus > all
	tooManyMissing := c.Planned.Missing > 0 && c.FleetRecent.Missing+c.Planned.Missing > all
	if tooManySurplus || tooManyMissing {
		return Decision{FleetHeldReason, fmt.Sprintf("the controllers would replace too many objects of kind %s in all clusters together within %s. "+
			"Check for a common cause, such as a controller, a health check or a template%s. For all clusters, start the controllers with --runaway-limit=3",
			c.Kind, minutes(Window), c.nextStep(note))}
	}
	return Decision{}
}

func limit(deviations int, scale float64) int { return int(float64(deviations) * scale) }

func minutes(d time.Duration) string { return fmt.Sprintf("%.0f minutes", d.Minutes()) }

// nextStep describes how to raise the limit.
func (c LimitInput) nextStep(note string) string {
	return fmt.Sprintf(". If this is intended, raise the limit, for example threefold: kubectl annotate cluster -n %s %s --overwrite %s=3 (0: no limit)%s",
		c.Namespace, c.Cluster, LimitAnnotation, note)
}

// parseScale reads the annotation. It uses 1 for an invalid value, and returns a note about it.
func parseScale(text string) (scale float64, note string) {
	if text == "" {
		return 1, ""
	}
	scale, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(scale) || scale < 0 || scale > 1e6 {
		return 1, fmt.Sprintf("; its current value %q is ignored, because it must be a number from 0 to 1000000", text)
	}
	return scale, ""
}
