// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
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

var (
	// errorLine matches the errors of klog, zap, logrus, command lines and Go, without time and process.
	errorLine = regexp.MustCompile(`^[EF]\d{4} [^\]]*\] (.*)|^\{.*?("msg":.*"err(?:or)?":".*?")[,}]|level=(?:error|fatal) (.*)|` +
		`^((?:[Ee]rror|panic|fatal error|containerd|flag provided but not defined|invalid (?:boolean )?value)[: ].*)`)
	// refusedValue matches the refusal of a flag's value, which may be a secret, and the name of a feature gate in it.
	refusedValue = regexp.MustCompile(`invalid (?:argument|(?:boolean )?value) .* for (?:flag |\\?"(?:-\w, )?)?(--?[\w-]+)` +
		`(?:.*(: (?:unrecognized feature gate: \w+|cannot set feature gate [\w ,]+)))?.*`)
	// dumpedConfiguration matches the structures and files that programs print with a refusal. They can have keys.
	dumpedConfiguration = regexp.MustCompile(`, path: &TypeMeta.*|(is missing) in '.*|(Invalid value): [\w.*&]*[{\[].*[}\]]`)
)

// describeFailure reads a problem, followed by the lines of a log. It adds the last error in those, or else the last line.
func describeFailure(report string) string {
	problem, log, _ := strings.Cut(strings.TrimSpace(report), "\n")
	log = strings.ReplaceAll(log, "\n\t", " ") // klog continues a long error like this
	cause := log[strings.LastIndex(log, "\n")+1:]
	for line := range strings.Lines(log) {
		if found := errorLine.FindStringSubmatch(line); found != nil {
			cause = strings.Join(found[1:], "")
		}
	}
	if cause != "" {
		problem += ": " + refusedValue.ReplaceAllString(dumpedConfiguration.ReplaceAllString(cause, "$1$2"), "invalid value for $1$2")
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
