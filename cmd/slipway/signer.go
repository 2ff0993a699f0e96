// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/management/signer"
)

// addSigner answers the requests for personal certificates.
func addSigner(mgr manager.Manager, router engine.Router, options cli.ControllerOptions) error {
	if options.DryRun || options.Disabled.Has(cli.PartCore) {
		return nil
	}
	uncached, err := client.NewWithWatch(mgr.GetConfig(), client.Options{Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper(), HTTPClient: mgr.GetHTTPClient()})
	if err != nil {
		return fmt.Errorf("connect to sign personal certificates: %w", err)
	}
	return mgr.Add(&signer.Signer{
		Client: uncached, Namespaces: watchedNamespaces(options), WorkloadConfig: workload.RESTConfig, Route: router.Route,
		Log: options.Log.WithName("signer"),
	})
}
