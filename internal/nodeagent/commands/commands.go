// SPDX-License-Identifier: Apache-2.0

// Package commands is the command line of the agent, for the program slipway-host and for slipway under that name.
package commands

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/slipway-project/slipway/internal/nodeagent/care"
	"github.com/slipway-project/slipway/internal/nodeagent/failover"
	"github.com/slipway-project/slipway/internal/nodeagent/firewall"
	"github.com/slipway-project/slipway/internal/nodeagent/heal"
	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/jobs"
	"github.com/slipway-project/slipway/internal/nodeagent/kernel"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/restore"
	"github.com/slipway-project/slipway/internal/nodeagent/update"
	"github.com/slipway-project/slipway/internal/nodeagent/volume"
)

const usage = "usage: slipway-host install | import SHA256 VERSION | handover | stop | clean | record | stage | endpoint |\n" +
	"  install-failover | failover | reinstall ADDON | volume | firewall COMMAND | api COMMAND | relay ADDRESS | ports ADDRESS |\n" +
	"  installed COMMAND PATH... | address COMMAND | kernel COMMAND | present |\n" +
	"  stop-apiserver | update COMMAND ID ... | update-unit | restore COMMAND ID ... | care COMMAND ID | heal COMMAND ... | withdraw | rejoin"

// Main runs the command of the process, and ends it.
func Main() {
	log.SetFlags(0) // the journal adds the time
	syscall.Umask(0o022)
	err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "slipway-host:", err)
	}
	os.Exit(exitCode(err))
}

func exitCode(err error) int {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, protocol.ErrBusy):
		return protocol.ExitBusy
	}
	return 1
}

func run(args []string) error {
	host, n := jobs.Local(), &node.Node{System: node.Linux{}}
	if len(args) >= 3 && (args[0] == "update" || args[0] == "restore") {
		group := update.Run
		if args[0] == "restore" {
			group = restore.Run
		}
		if args[1] == "fence" { // the restore may need the API server of a host in maintenance
			n.Fail(host.Rejoin())
		}
		group(n, args[1], args[2], args[3:], os.Stdin, os.Stdout)
		return n.Err
	}
	if len(args) == 3 && args[0] == "care" {
		care.Run(n, host, args[1], args[2], os.Stdin, os.Stdout)
		return n.Err
	}
	if len(args) >= 2 && args[0] == "heal" {
		heal.Run(n, args[1], args[2:], os.Stdout)
		return n.Err
	}
	if len(args) >= 2 && args[0] == "installed" {
		installed.Run(n, args[1], args[2:])
		return n.Err
	}
	if len(args) == 3 && args[0] == "import" {
		return host.Import(args[1], args[2])
	}
	if len(args) == 2 {
		return runWithArgument(n, args[0], args[1])
	}
	if len(args) != 1 {
		return errors.New(usage)
	}
	return runWithoutArguments(host, n, args[0])
}

func runWithArgument(n *node.Node, command, argument string) error {
	switch command {
	case "reinstall":
		heal.ReinstallAddon(n, argument)
	case "firewall":
		firewall.Run(n, argument, os.Stdin)
	case "kernel":
		kernel.Run(n, argument, os.Stdin)
	case "api":
		failover.RunAPI(n, argument, os.Stdin)
	case "ports":
		return tryPorts(argument, os.Stdin, os.Stdout)
	case "address":
		signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP) // a lost connection must not leave the kubelet stopped
		heal.RunAddress(n, argument, os.Stdin)
	case "relay":
		return relay(argument)
	default:
		return errors.New(usage)
	}
	return n.Err
}

func runWithoutArguments(host *jobs.Host, n *node.Node, command string) error {
	switch command {
	case "install-failover":
		n.Fail(host.Own(failover.Paths...))
		failover.Install(n)
		return n.Err
	case "failover":
		failover.Run(n)
	case "present": // the call has sent the agent
		return nil
	case "volume":
		return volume.Main()
	case "install":
		return host.Install()
	case "handover":
		return host.Handover()
	case "withdraw":
		signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP) // a lost connection must not end the handover in its middle
		return host.Withdraw()
	case "rejoin":
		return host.Rejoin()
	case "stop-apiserver":
		return host.StopAPIServer()
	case "update-unit":
		update.RunUnit(n)
		return n.Err
	case "stop":
		return host.Stop()
	case "clean":
		return host.Clean()
	case "record":
		return host.Record(os.Stdin, os.Stdout)
	case "stage":
		return host.Stage(os.Stdin)
	case "endpoint":
		ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
		defer cancel()
		return host.Endpoint(ctx)
	}
	return errors.New(usage)
}
