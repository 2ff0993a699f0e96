// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"fmt"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// System is the name of the operator for Take.
const System = "snapshots"

// Occasions for a snapshot, as in Info.Reason.
const (
	OnSchedule = "schedule"
	OnRequest  = "request"
	OnUpgrade  = "upgrade"
	OnChange   = "change"
)

// Take starts to save a snapshot in the background, unless one of the Cluster is in progress.
type Take struct {
	Cluster plan.Ref
	// Number is the value of Record.Attempts after this attempt.
	Number int
	Reason string
	Demand Demand
}

// Target implements plan.Operation.
func (t Take) Target() plan.Ref { return t.Cluster }

func (t Take) String() string {
	return fmt.Sprintf("save a snapshot of the etcd of %s (attempt %d)", t.Cluster, t.Number)
}

// Job is a Take that this process has started.
type Job struct {
	Take Take
	// Result is nil until the job ends.
	Result *Attempt
}
