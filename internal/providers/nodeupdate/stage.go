// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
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
	work, _ := o.guessWork(ctx, on, stage) // without it, the machine has its trial at its turn
	return o.Agent.Run(ctx, on.node, withWork(command("finish", protocol.Ahead, source), work))
}

// guessWork returns the work of an update that changes only the version, so that the node can try it ahead.
func (o Operator) guessWork(ctx context.Context, on target, stage inplace.Stage) (protocol.Work, error) {
	config, key := &bootstrapv1.KubeadmConfig{}, client.ObjectKey{Namespace: on.machine.Namespace, Name: on.machine.Spec.Bootstrap.ConfigRef.Name}
	if err := o.Objects.Get(ctx, key, config); err != nil {
		return protocol.Work{}, err
	}
	prepare := inplace.Prepare{From: on.machine.Spec.Version, To: stage.Version, Image: stage.Image, Old: config.Spec, New: config.Spec}
	in, err := o.readInput(ctx, on.machine, prepare)
	if err != nil {
		return protocol.Work{}, err
	}
	if !machines.IsControlPlane(on.machine) {
		in.ControlPlaneVersion = stage.Version // by the worker's turn
	}
	var facts protocol.Facts
	if err := o.Agent.Ask(ctx, on.node, command("facts", protocol.Ahead), &facts); err != nil {
		return protocol.Work{}, err
	}
	work, err := render(on, prepare, in, facts)
	work.Programs, work.Staged = err == nil, err == nil
	return work, err
}

// sourceOf includes the names, because the provider has checked these.
func sourceOf(ctx context.Context, on target, staging access.Staging) string {
	if content := on.node.Updater.Source(ctx, staging.Version, staging.Image); content != "" {
		return staging.Version + " " + staging.Image + " " + content
	}
	return ""
}
