// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/management/protector"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

// addProtector needs the core controllers: the policies would refuse the rollouts of Cluster API's own.
func addProtector(mgr manager.Manager, options cli.ControllerOptions) error {
	if options.DryRun || options.Disabled.Has(cli.PartCore) {
		return nil
	}
	uncached, err := client.New(mgr.GetConfig(), client.Options{Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper(), HTTPClient: mgr.GetHTTPClient()})
	if err != nil {
		return fmt.Errorf("connect for the protection from deletion: %w", err)
	}
	return mgr.Add(&protector.Protector{
		Cache: mgr.GetCache(), Client: uncached, Namespaces: watchedNamespaces(options), Policies: protection.Guards(controllerUsers()),
		WithHosts: !options.Disabled.Has(cli.PartHosts), WithSnapshots: !options.Disabled.Has(partSnapshots), WithVolumes: !options.Disabled.Has(partVolumes),
		Log: options.Log.WithName("protection"),
	})
}
