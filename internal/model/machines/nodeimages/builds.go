// SPDX-License-Identifier: Apache-2.0

package nodeimages

import (
	"fmt"
	"time"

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
