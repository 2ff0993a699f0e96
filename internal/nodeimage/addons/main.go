// SPDX-License-Identifier: Apache-2.0

//go:build imported

// Command slipway-addons is all programs of the add-ons in one binary, so that nodes store their libraries once. The name by
// which it is called selects the program.
//
// Three of them are packages main. Package gobuild makes copies that can be imported, and leaves out unused files of libraries.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	provisioner "github.com/rancher/local-path-provisioner"
	controller "go.universe.tf/metallb/controller"
	speaker "go.universe.tf/metallb/speaker"
	"k8s.io/apiserver/pkg/server"
	"k8s.io/component-base/cli"
	metrics "sigs.k8s.io/metrics-server/cmd/metrics-server/app"
)

func main() {
	switch name := filepath.Base(os.Args[0]); name {
	case "local-path-provisioner":
		provisioner.Main()
	case "metallb-controller":
		controller.Main()
	case "metallb-speaker":
		speaker.Main()
	case "metrics-server":
		os.Exit(cli.Run(metrics.NewMetricsServerCommand(server.SetupSignalHandler())))
	default:
		fmt.Fprintf(os.Stderr, "%s: call this program as local-path-provisioner, metallb-controller, metallb-speaker or metrics-server\n", name)
		os.Exit(2)
	}
}
