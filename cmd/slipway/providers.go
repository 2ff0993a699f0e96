// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/internal/management/webhook"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
)

// servesDevKinds reports whether a built-in provider is on. Both serve the kinds that begin with Dev.
func servesDevKinds(disabled cli.Disabled) bool {
	return !disabled.Has(cli.PartDocker) || !disabled.Has(cli.PartMemory)
}

// enabledCRDs leaves out the kinds of disabled providers.
func enabledCRDs(disabled cli.Disabled) ([]*apiextensionsv1.CustomResourceDefinition, error) {
	crds, err := deploy.CRDs()
	return slices.DeleteFunc(crds, func(crd *apiextensionsv1.CustomResourceDefinition) bool {
		if crd.Spec.Group == hostsv1.GroupVersion.Group {
			return disabled.Has(cli.PartHosts)
		}
		if strings.HasPrefix(crd.Spec.Names.Kind, "Dev") {
			return !servesDevKinds(disabled)
		}
		if crd.Spec.Group == infrav1.GroupVersion.Group {
			return disabled.Has(cli.PartDocker)
		}
		return disabled.Has(cli.PartCore) || disabled.Has(cli.PartCharts) && (crd.Name == charts.ChartCRD || crd.Name == charts.ReleaseCRD)
	}), err
}

// protectionObjects keep Cluster API's controllers from being installed over the built-in providers.
func protectionObjects(disabled cli.Disabled) []client.Object {
	policy, binding := components.ProtectionPolicy(roleName+"-built-in", webhook.Name, servesDevKinds(disabled))
	return []client.Object{policy, binding}
}

// addProviders records the built-in providers for clusterctl, and watches the health of the others. It returns nil for
// controllers that are limited to some namespaces, in which no provider runs, and without the core controllers.
func addProviders(ctx context.Context, mgr manager.Manager, options cli.ControllerOptions) (engine.ProviderHealth, error) {
	if options.Disabled.Has(cli.PartCore) {
		return nil, nil
	}
	if !options.DryRun {
		uncached, err := client.New(options.Config, client.Options{Scheme: mgr.GetScheme()})
		if err != nil {
			return nil, fmt.Errorf("connect to record the built-in providers: %w", err)
		}
		recording, cancel := context.WithTimeout(ctx, 30*time.Second)
		defer cancel()
		// Installations of earlier versions have neither the kind nor the right, and work without.
		if err := components.RecordBuiltIn(recording, uncached, servesDevKinds(options.Disabled)); err != nil {
			options.Log.Info("cannot add the built-in providers to clusterctl's inventory; install this version's kinds and rights", "cause", err.Error())
		}
	}
	if len(watchedNamespaces(options)) > 0 {
		return nil, nil
	}
	monitor, err := components.NewMonitor(options.Config)
	if err != nil {
		return nil, err
	}
	monitor.DockerDisabled = !servesDevKinds(options.Disabled)
	return monitor, mgr.Add(monitor)
}
