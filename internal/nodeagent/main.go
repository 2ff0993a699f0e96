// SPDX-License-Identifier: Apache-2.0

// Command slipway-host is the agent on the hosts of the hosts provider. It installs Kubernetes, holds the control plane's virtual IP,
// and returns the host to its earlier state. docs/adr/0044-host-agent.md describes the design.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/slipway-project/slipway/internal/nodeagent/jobs"
)

const usage = "usage: slipway-host install | import SHA256 VERSION | handover | stop | clean | record | stage | endpoint"

func main() {
	log.SetFlags(0) // the journal adds the time
	syscall.Umask(0o022)
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "slipway-host:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	host := jobs.Local()
	if len(args) == 3 && args[0] == "import" {
		return host.Import(args[1], args[2])
	}
	if len(args) != 1 {
		return errors.New(usage)
	}
	switch args[0] {
	case "install":
		return host.Install()
	case "handover":
		return host.Handover()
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
