// SPDX-License-Identifier: Apache-2.0

package hostcare

import (
	"fmt"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// System names the operator of these operations. Each can be repeated.
const System = "hostcare"

// On names the Machine on whose host an operation runs.
type On struct{ Machine plan.Ref }

// Target implements plan.Operation.
func (o On) Target() plan.Ref { return o.Machine }

// Patch starts a script for sh as root, once for each ID, and does not wait for it. It fails while the script of another ID runs.
type Patch struct {
	On
	ID      string
	Command string `json:"-"`
}

func (o Patch) String() string { return fmt.Sprintf("run the patch command on %s", o.Machine) }

// Reboot hands the clients and the virtual IP of a control plane over, and reboots. It does nothing if the host has another boot ID.
type Reboot struct {
	On
	BootID string
}

func (o Reboot) String() string { return fmt.Sprintf("reboot the host of %s", o.Machine) }

// Withdraw returns when a control plane has handed its clients and the virtual IP over. It takes neither again before Rejoin.
type Withdraw struct{ On }

func (o Withdraw) String() string { return fmt.Sprintf("take %s out of the endpoint", o.Machine) }

// Rejoin ends the effect of Withdraw, if there is any.
type Rejoin struct{ On }

func (o Rejoin) String() string { return fmt.Sprintf("return %s to the endpoint", o.Machine) }

// PatchState is the state of the Patch with one ID.
type PatchState string

// The states of a Patch. One that a reboot has interrupted has failed.
const (
	PatchNotStarted PatchState = ""
	PatchRunning    PatchState = "Running"
	PatchSucceeded  PatchState = "Succeeded"
	PatchFailed     PatchState = "Failed"
)

// Report is the answer of a host.
type Report struct {
	// BootID is never empty, and changes with each reboot, also of a container.
	BootID         string
	RebootRequired bool
	// Starting names a service of the node that does not answer; empty if all do. After a fast reboot, the Node still has its old status.
	Starting string
	// Busy names a package manager or another program that a reboot must wait for; empty for none.
	Busy  string
	Patch PatchState
	// Problem has the exit code of a failed Patch and the place of its output, which may be secret like the command.
	Problem string
}
