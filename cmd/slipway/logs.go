// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
)

// addLogs answers slipway logs for the machines that this process reaches.
func addLogs(mgr manager.Manager, machines access.Provider, options cli.ControllerOptions) error {
	kinds, namespaces := kindsWithAccess(options), watchedNamespaces(options)
	if options.DryRun || len(kinds) == 0 {
		return nil
	}
	uncached, err := client.NewWithWatch(mgr.GetConfig(), client.Options{Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper(), HTTPClient: mgr.GetHTTPClient()})
	if err != nil {
		return fmt.Errorf("connect to answer slipway logs: %w", err)
	}
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	for _, namespace := range namespaces {
		err = errors.Join(err, mgr.Add(&nodelogs.Responder{
			Client: uncached, Namespace: namespace, Machines: machines, Kinds: kinds, Version: programVersion(), Log: options.Log.WithName("logs"),
		}))
	}
	return err
}
