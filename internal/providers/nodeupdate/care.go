// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// Care implements the engine's operator for hostcare.System, and the reads of its controller.
type Care Operator

// Operate performs one operation.
func (c Care) Operate(ctx context.Context, operation plan.Operation) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	on, err := Operator(c).connect(ctx, operation.Target())
	if err != nil || machines.Deleting(on.machine) { // the deletion has a handover of its own, which must last
		return err
	}
	if !repair.OnHost(on.machine) {
		return fmt.Errorf("Machine %s does not run on a Host", on.machine.Name)
	}
	var call access.Call
	switch operation := operation.(type) {
	case hostcare.Patch:
		// Arguments would appear in the log of sudo. With JSON, the agent notices a command that is cut off.
		text, _ := json.Marshal(operation.Command)
		call.Args, call.Input = []string{"care", "patch", operation.ID}, io.NewSectionReader(bytes.NewReader(text), 0, int64(len(text)))
	case hostcare.Reboot:
		call.Args = []string{"care", "reboot", operation.BootID}
	case hostcare.Withdraw:
		call.Args = []string{"withdraw"}
	case hostcare.Rejoin:
		call.Args = []string{"rejoin"}
	default:
		return fmt.Errorf("perform %T: this is no operation for the maintenance of a host", operation)
	}
	return withBusyReason(c.Agent.Run(ctx, on.node, call))
}

// busyError is the refusal of a reboot that a later request may get.
type busyError struct{ error }

// FailureReason passes the reason to the next plan.
func (busyError) FailureReason() string { return hostcare.BusyReason }

func withBusyReason(err error) error {
	if exit, ok := errors.AsType[*access.ExitError](err); ok && exit.Code == protocol.ExitBusy {
		return busyError{err}
	}
	return err
}

// Report returns the boot of a host, and the state of a patch command. patchID may be empty.
func (c Care) Report(ctx context.Context, machine *clusterv1.Machine, patchID string) (hostcare.Report, error) {
	var found protocol.Care
	if err := Operator(c).ask(ctx, machine, access.Call{Args: []string{"care", "report", patchID}}, &found); err != nil {
		return hostcare.Report{}, err
	}
	return hostcare.Report{
		BootID: fmt.Sprintf("%.100s", found.BootID), RebootRequired: found.RebootRequired, Starting: fmt.Sprintf("%.100s", found.Starting),
		Patch: hostcare.PatchState(found.Patch), Problem: fmt.Sprintf("%.400s", found.Problem), Busy: fmt.Sprintf("%.100s", found.Busy),
	}, nil
}
