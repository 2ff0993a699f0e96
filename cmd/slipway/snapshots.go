// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/etcdsnapshot"
)

// partSnapshots is switched off by disableMissingSnapshots only. Without a policy, it costs one watch.
const partSnapshots = "snapshots"

// snapshotControllers are not among the core controllers, because simulations have no store.
func snapshotControllers(jobs etcdsnapshot.Jobs, options cli.ControllerOptions) []registeredController {
	if options.Disabled.Has(cli.PartCore) || options.Disabled.Has(partSnapshots) {
		return nil
	}
	return []registeredController{register(etcdsnapshot.Controller(jobs))}
}

func disableMissingSnapshots(ctx context.Context, known *runtime.Scheme, options *cli.ControllerOptions) error {
	if options.Disabled.Has(cli.PartCore) {
		return nil
	}
	return disableMissing(ctx, known, options, partSnapshots, "the controller for snapshots of etcd", &etcdv1.EtcdSnapshotPolicyList{})
}
