// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"k8s.io/klog/v2"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

const (
	exitFailed  = 1
	exitUsage   = 2
	exitBlocked = 3
	exitLosses  = 4
)

// Main runs the command line and returns the exit code: 0, 1 for a failure, 2 for a wrong command line, 3 for a
// blocked plan with --fail-if-blocked, or 4 for losses with --fail-on-losses.
func Main(ctx context.Context, wiring Wiring) int {
	t := &tool{wiring: wiring, out: os.Stdout, err: os.Stderr, now: time.Now}
	return t.run(ctx, os.Args[1:])
}

// Commands returns the root command with all subcommands and flags, for programs that inspect them.
func Commands(wiring Wiring) *cobra.Command {
	return (&tool{wiring: wiring, out: io.Discard, err: io.Discard, now: time.Now}).rootCommand()
}

// tool holds the dependencies of all commands.
type tool struct {
	wiring Wiring
	// out and err escape control characters. Output for programs goes to terminal.Unwrap(out).
	out, err io.Writer
	now      func() time.Time
	// windowNotice is the last note about a closed maintenance window.
	windowNotice string
	// build replaces nodeimage.BuildAll in tests.
	build func(context.Context, buildenv.Options, func(buildenv.Image), ...nodeimage.Build) error
	// warnedOf is the last block that a command has warned of.
	warnedOf outcomes.Outcome
}

func (t *tool) run(ctx context.Context, arguments []string) int {
	// Only controllers need the libraries' logs; they set their own loggers.
	klog.SetLogger(logr.Discard())
	ctrllog.SetLogger(logr.Discard())
	// All commands print through these writers, so foreign text is always escaped.
	t.out, t.err = terminal.NewWriter(t.out), terminal.NewWriter(t.err)
	root := t.rootCommand()
	root.SetArgs(Respell(root, arguments))
	root.SetOut(t.out)
	root.SetErr(t.err)
	command, err := root.ExecuteContextC(ctx)
	if err == nil {
		return 0
	}
	return t.reportError(command, err)
}

func (t *tool) reportError(command *cobra.Command, err error) int {
	lines, cause := splitHints(err)
	fmt.Fprintln(t.err, ErrorMark+indentFollowingLines(operations.ErrorText(cause)))
	for _, line := range lines {
		fmt.Fprintln(t.err, terminal.EscapeLine(line))
	}
	if usage := (*operations.UsageError)(nil); errors.As(err, &usage) {
		fmt.Fprintf(t.err, "See '%s --help'.\n", command.CommandPath())
		return exitUsage
	}
	if errors.Is(err, errBlocked) {
		return exitBlocked
	}
	if errors.Is(err, errLosses) {
		return exitLosses
	}
	return exitFailed
}

// ErrorMark separates the final error of a command from its progress, which is also on standard error.
const ErrorMark = "slipway: "
