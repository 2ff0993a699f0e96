// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"
	"fmt"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

func (o Operator) report(ctx context.Context, machine *clusterv1.Machine, id string) (report protocol.Progress, err error) {
	err = o.ask(ctx, machine, command("progress", id), &report)
	return report, err
}

func (o Operator) ask(ctx context.Context, machine *clusterv1.Machine, call access.Call, answer any) error {
	connecting, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	node, err := o.Machines.Connect(connecting, machine)
	if err != nil {
		return err
	}
	call.Limit = progressTimeout
	return o.Agent.Ask(ctx, node, call, answer)
}

// Progress returns the state of an attempt on its node. The error is access.ErrGone if the machine does not exist.
func (o Operator) Progress(ctx context.Context, machine *clusterv1.Machine, id string) (inplace.Progress, error) {
	report, err := o.report(ctx, machine, id)
	if err != nil {
		return inplace.Progress{}, err
	}
	progress := inplace.Progress{State: inplace.NodeState(report.State), Problem: describeFailure(report.Forward)}
	switch progress.State {
	case inplace.NodeRunning, inplace.NodeRollingBack:
		progress.Detail = shorten(report.Detail, 100)
	case inplace.NodeFailed:
		if cause := describeFailure(report.Backward); cause != "" {
			progress.Problem = strings.TrimPrefix(progress.Problem+"; no rollback: "+cause, "; ")
		}
	case inplace.NodeUnprepared, inplace.NodePrepared, inplace.NodeSucceeded, inplace.NodeRolledBack:
	default:
		return inplace.Progress{}, fmt.Errorf("the machine reports the unknown state %.40q", progress.State)
	}
	return progress, nil
}

// describeFailure reads a problem, followed by the lines of a log. It adds the last error in those, or else the last line.
func describeFailure(report string) string {
	problem, log, _ := strings.Cut(strings.TrimSpace(report), "\n")
	if cause := foreign.LastLoggedError(log); cause != "" {
		problem += ": " + cause
	}
	return shorten(problem, 400)
}

func shorten(text string, longest int) string {
	runes := []rune(strings.Join(strings.Fields(cloudconfig.Redact(text)), " "))
	if len(runes) > longest {
		return string(runes[:longest]) + " ..."
	}
	return string(runes)
}
