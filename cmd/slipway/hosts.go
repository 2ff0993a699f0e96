// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/providers/capacity"
	"github.com/slipway-project/slipway/internal/providers/hosts/host"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostcluster"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostmachine"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// hostsControllers returns the controllers of the provider for hosts.
func hostsControllers(remote operations.Reader) []registeredController {
	return []registeredController{
		register(host.Controller(remote)), register(hostcluster.Controller()), register(hostmachine.Controller(remote)), register(capacity.HostsController()),
	}
}

// disableMissingHosts lets the other controllers start on an installation of an earlier version, which has neither the kinds for hosts
// nor the rights to them.
func disableMissingHosts(ctx context.Context, known *runtime.Scheme, options *cli.ControllerOptions) error {
	return disableMissing(ctx, known, options, cli.PartHosts, "the provider for hosts", &hostsv1.HostList{})
}

// disableMissing switches a part off if its kind cannot be listed.
func disableMissing(ctx context.Context, known *runtime.Scheme, options *cli.ControllerOptions, part, title string, list client.ObjectList) error {
	if options.Disabled.Has(part) {
		return nil
	}
	c, err := client.New(options.Config, client.Options{Scheme: known})
	if err != nil {
		return fmt.Errorf("connect to look for the kinds of %s: %w", title, err)
	}
	namespaces := watchedNamespaces(*options)
	if len(namespaces) == 0 {
		namespaces = []string{""}
	}
	for _, namespace := range namespaces {
		err = c.List(ctx, list, client.InNamespace(namespace), client.Limit(1))
		if !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err) {
			return nil
		}
	}
	options.Log.Info(title+" is off; to use it, install this version's kinds and rights, and start the controllers again", "cause", err.Error())
	options.Disabled = append(slices.Clone(options.Disabled), part)
	return nil
}
