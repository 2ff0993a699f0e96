// SPDX-License-Identifier: Apache-2.0

// Command slipway operates Kubernetes clusters with Kubernetes: it runs a management cluster, its controllers, and the
// commands to use them.
package main

import (
	"context"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/charts/helmchild"
	"github.com/slipway-project/slipway/internal/charts/runner"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/helmchartproxy"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/forecast"
)

// version is set by builds in a checkout. Programs of go install know the version of their module.
var version = "dev"

func programVersion() string {
	if build, ok := debug.ReadBuildInfo(); ok && version == "dev" && strings.HasPrefix(build.Main.Version, "v") {
		return build.Main.Version
	}
	return version
}

// repeatedSignalWindow is the time in which a second signal counts as the same: timeout(1), for example, signals the
// process and its group.
const repeatedSignalWindow = 500 * time.Millisecond

// signalContext ends the context at Ctrl-C or SIGTERM, for a graceful stop. A later Ctrl-C ends the process at once. A
// later SIGTERM does not: slipway down sends one, perhaps to a process that is already stopping.
func signalContext(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(parent, os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, func() {
		time.Sleep(repeatedSignalWindow)
		signal.Reset(os.Interrupt)
	})
	return ctx, stop
}

// runAsAgent does not return on a node.
var runAsAgent = func() {}

func main() {
	helmchild.RunIfChild()
	runAsAgent()
	ctx, stop := signalContext(context.Background())
	defer stop()
	os.Exit(cli.Main(ctx, cli.Wiring{
		RunControllers: runControllers, InstalledObjects: objectsFor, SharingObjects: sharingObjects, Version: programVersion(),
		SimulatedControllers: simulatedControllers, ConnectWorkloads: connectWorkloads, WorkloadConfig: workload.RESTConfig,
		Charts: forecast.ChartTools{Controller: register(helmchartproxy.Controller(nil)).newStepper, Helm: runner.New()},
	}))
}
