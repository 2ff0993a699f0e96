// SPDX-License-Identifier: Apache-2.0

// Package access is the interface through which controllers run commands on the machines of built-in providers.
package access

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

var (
	// ErrUnsupported reports a Machine of another provider.
	ErrUnsupported = errors.New("its provider runs no commands on machines")
	// ErrGone proves that a machine has existed and will never run again. Other errors prove nothing.
	ErrGone = errors.New("the machine does not exist any more")
	// ErrReinstalled reports a host that answers without any trace of its machine.
	ErrReinstalled = errors.New("its host was installed again")
)

// Provider finds the machines of Machines.
type Provider interface {
	Connect(ctx context.Context, machine *clusterv1.Machine) (Node, error)
}

// Providers asks one provider after the other.
type Providers []Provider

// Connect implements Provider.
func (all Providers) Connect(ctx context.Context, machine *clusterv1.Machine) (Node, error) {
	for _, provider := range all {
		if node, err := provider.Connect(ctx, machine); !errors.Is(err, ErrUnsupported) {
			return node, err
		}
	}
	return Node{}, ErrUnsupported
}

// Node is a machine with the programs of Kubernetes. Its bootstrap may not have begun.
type Node struct {
	// Name and Address are the defaults of kubeadm there.
	Name, Address string
	// Stream runs a program as root. stdin may be nil. The program may continue after an error.
	Stream func(ctx context.Context, argv []string, stdin io.Reader, stdout io.Writer) (stderr []byte, exitCode int, err error)
	// Inspect is Stream for programs that change nothing, and also works before the installation has ended. They get the Unix time at which
	// the host became this machine in SLIPWAY_SINCE. It is nil if Stream serves for that.
	Inspect func(ctx context.Context, argv []string, stdin io.Reader, stdout io.Writer) (stderr []byte, exitCode int, err error)
	// Console returns the last lines of the console, also of a machine that has stopped; may be nil.
	Console func(context.Context) (string, error)
	// Updater serves updates in place.
	Updater Updater
}

// Run runs a script for sh. If it fails, the error has the end of its messages.
func (n Node) Run(ctx context.Context, script string, stdin io.Reader, stdout io.Writer, arguments ...string) error {
	stderr, code, err := n.Stream(ctx, append([]string{"/bin/sh", "-c", script, "sh"}, arguments...), stdin, stdout)
	if err != nil || code == 0 {
		return err
	}
	const longest, killedCode = 500, 128 + 9
	text := strings.Join(strings.Fields(cloudconfig.Redact(string(stderr))), " ")
	if text == "" && code == killedCode {
		text = "the program was killed; if nobody did that, check the machine's memory"
	} else if text == "" {
		text = "the program has given no reason"
	}
	return &ExitError{Node: n.Name, Code: code, Output: strings.ToValidUTF8(text[max(0, len(text)-longest):], "")}
}

// ExitError is the failure of a script.
type ExitError struct {
	Node string
	Code int
	// Output is the end of its standard error, on one line.
	Output string
}

func (e *ExitError) Error() string {
	return fmt.Sprintf("exit code %d on %s: %s", e.Code, e.Node, e.Output)
}
