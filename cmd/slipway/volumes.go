// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"

	"k8s.io/apimachinery/pkg/runtime"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/volumepolicy"
	"github.com/slipway-project/slipway/internal/controllers/volumetask"
	volumedata "github.com/slipway-project/slipway/internal/data/volumes"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/providers/nodeupdate"
)

// partVolumes is switched off by disableMissingVolumes only.
const partVolumes = "volumes"

// volumeControllers are not among the core controllers, because a forecast reaches no machine.
func volumeControllers(jobs volumetasks.Jobs, options cli.ControllerOptions) []registeredController {
	if options.Disabled.Has(cli.PartCore) || options.Disabled.Has(partVolumes) {
		return nil
	}
	return []registeredController{register(volumepolicy.Controller(jobs)), register(volumetask.Controller(jobs))}
}

func newVolumeOperator(ctx context.Context, nodes nodeupdate.Operator, workloads engine.Workloads) *volumedata.Operator {
	operator := &volumedata.Operator{Objects: nodes.Objects, Workloads: workloads, Machines: nodes.Machines, Agent: nodes.Agent, FindRestic: nodeimage.FindRestic}
	return operator.Start(ctx)
}

func disableMissingVolumes(ctx context.Context, known *runtime.Scheme, options *cli.ControllerOptions) error {
	const title = "the controller for moves and backups of volumes"
	if options.Disabled.Has(cli.PartCore) {
		return nil
	}
	return cmp.Or(disableMissing(ctx, known, options, partVolumes, title, &storagev1.VolumePolicyList{}),
		disableMissing(ctx, known, options, partVolumes, title, &storagev1.VolumeTaskList{}))
}
