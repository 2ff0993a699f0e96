// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
)

// addReaders adds the memory of Secrets and ConfigMaps, and the connections to workload clusters, which take their credentials from it.
func addReaders(ctx context.Context, mgr manager.Manager, options cli.ControllerOptions) (*engine.KnownObjects, *workload.Connections, error) {
	var secrets engine.Versions
	if options.SecretMetadata != nil {
		server, err := metadata.NewForConfig(options.SecretMetadata)
		if err != nil {
			return nil, nil, fmt.Errorf("watch the metadata of Secrets: %w", err)
		}
		secrets = engine.WatchSecretVersions(ctx, server)
	}
	objects := engine.NewKnownObjects(mgr.GetAPIReader(), secrets, engine.CachedVersions(mgr.GetCache(), "ConfigMap"), time.Now)
	if err := mgr.Add(objects); err != nil {
		return nil, nil, fmt.Errorf("add the memory of Secrets: %w", err)
	}
	var router engine.Router
	if !options.Disabled.Has(cli.PartHosts) {
		router = newTunnels(ctx, mgr.GetCache(), objects.Polled())
	}
	connections := workload.New(workload.Options{Router: router, Secrets: objects.Polled(), Clusters: mgr.GetCache(), Log: options.Log.WithName("workload")})
	if err := mgr.Add(connections); err != nil {
		return nil, nil, fmt.Errorf("add workload connections: %w", err)
	}
	return objects, connections, nil
}

// newCache shares the watches of the kinds that the core controllers read by the contract.
func newCache(options cli.ControllerOptions) cache.NewCacheFunc {
	providers := []schema.GroupVersion{bootstrapv1.GroupVersion, controlplanev1.GroupVersion, infrav1.GroupVersion, hostsv1.GroupVersion}
	return engine.SharingWatches(func(kind schema.GroupVersionKind) bool {
		return !options.Disabled.Has(cli.PartCore) && slices.Contains(providers, kind.GroupVersion()) && kind.Kind != "Host"
	})
}
