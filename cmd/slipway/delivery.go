// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/machinedelivery"
	"github.com/slipway-project/slipway/internal/controllers/machinetasks"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/providers/access"
	dockerops "github.com/slipway-project/slipway/internal/providers/docker/operations"
	hostops "github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/imagestore"
	"github.com/slipway-project/slipway/internal/providers/nodedelivery"
)

// kindsWithAccess returns the infrastructure machines on which this process runs commands.
func kindsWithAccess(options cli.ControllerOptions) []string {
	var kinds []string
	if !options.Disabled.Has(cli.PartDocker) {
		kinds = append(kinds, "DockerMachine", "DevMachine")
	}
	if !options.Disabled.Has(cli.PartHosts) {
		kinds = append(kinds, hostsv1.HostMachineKind)
	}
	return kinds
}

// deliveryControllers belong to the providers whose machines run commands.
func deliveryControllers(options cli.ControllerOptions) []registeredController {
	kinds := kindsWithAccess(options)
	if len(kinds) == 0 {
		return nil
	}
	return []registeredController{register(machinedelivery.Controller(kinds)), register(machinetasks.Controller(kinds, nodeimage.AgentVersion))}
}

// addDelivery adds the operator for images and registry settings, also before the providers' bootstraps, and removes unused stored images.
func addDelivery(mgr manager.Manager, operators map[string]engine.Operator, machines access.Provider, options cli.ControllerOptions) error {
	operator := nodedelivery.Operator{Objects: mgr.GetAPIReader(), Machines: machines, Store: imagestore.Store(options.ImageStore)}
	operators[delivery.System] = operator
	for _, system := range []string{dockerops.System, hostops.System} {
		operators[system] = nodedelivery.BeforeBootstrap{Provider: operators[system], Delivery: operator, Cache: mgr.GetCache()}
	}
	if operator.Store == "" {
		return nil
	}
	return mgr.Add(manager.RunnableFunc(func(ctx context.Context) error {
		wait.UntilWithContext(ctx, func(ctx context.Context) {
			if err := operator.Store.Sweep(ctx, operator.Objects); err != nil && ctx.Err() == nil {
				options.Log.Error(err, "cannot remove the stored images that no cluster needs")
			}
		}, time.Minute)
		return nil
	}))
}
