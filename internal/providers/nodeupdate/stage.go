// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// HasStaged reports whether inplace.Stage is known to be complete.
func (o Operator) HasStaged(ctx context.Context, machine *clusterv1.Machine) bool {
	report, err := o.report(ctx, machine, protocol.Ahead)
	return err == nil && report.Staged
}

func (o Operator) stage(ctx context.Context, on target, stage inplace.Stage) error {
	if inplace.RecordOf(on.machine).Step != "" {
		return nil // from a stale cache
	}
	if err := o.Agent.Run(ctx, on.node, command("begin", protocol.Ahead, spaceForPrograms)); err != nil {
		return err
	}
	staging := access.Staging{Version: stage.Version, Image: stage.Image, Programs: true}
	source := sourceOf(ctx, on, staging)
	// If the image was pulled or built meanwhile, the node may have the earlier one, so the next call repeats the work.
	if done, err := on.node.Updater.Stage(ctx, staging); !done || source == "" || source != sourceOf(ctx, on, staging) {
		return err
	}
	return o.Agent.Run(ctx, on.node, command("finish", protocol.Ahead, source))
}

// sourceOf includes the names, because the provider has checked these.
func sourceOf(ctx context.Context, on target, staging access.Staging) string {
	if content := on.node.Updater.Source(ctx, staging.Version, staging.Image); content != "" {
		return staging.Version + " " + staging.Image + " " + content
	}
	return ""
}
