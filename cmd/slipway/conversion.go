// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/management/webhook"
)

// addConversion serves the webhooks of v1beta1, if the options have a listener for them.
func addConversion(mgr manager.Manager, options cli.ControllerOptions) error {
	if options.ConversionListener == nil {
		return nil
	}
	crds, err := deploy.CRDs()
	if err != nil {
		return err
	}
	webhooks := &webhook.Server{Config: options.Config, Listener: options.ConversionListener, URL: options.ConversionURL, CRDs: crds, Log: options.Log.WithName("conversion")}
	if err := errors.Join(mgr.Add(webhooks), mgr.AddReadyzCheck("conversion", webhooks.Ready)); err != nil {
		return fmt.Errorf("add the conversion webhook: %w", err)
	}
	return nil
}
