// SPDX-License-Identifier: Apache-2.0

package main

import (
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/hostreboot"
	"github.com/slipway-project/slipway/internal/controllers/machineheal"
	"github.com/slipway-project/slipway/internal/controllers/machineupdate"
	"github.com/slipway-project/slipway/internal/providers/nodeupdate"
)

var _ machineupdate.Stager = nodeupdate.Operator{}

// updateControllers are not among the core controllers, because they need the nodes of the providers.
func updateControllers(nodes machineupdate.Nodes, care hostreboot.Nodes, parts machineheal.Nodes, options cli.ControllerOptions) []registeredController {
	if options.Disabled.Has(cli.PartCore) {
		return nil
	}
	all := []registeredController{register(machineupdate.Controller(nodes)), register(machineheal.Controller(parts, !options.Disabled.Has(cli.PartHosts)))}
	if !options.Disabled.Has(cli.PartHosts) {
		all = append(all, register(hostreboot.Controller(care)))
	}
	return all
}
