// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/operations/management/moveprobe"
)

// Run pivots, or continues a pivot. The report is that of the moves, and is valid with an error too.
func Run(ctx context.Context, o Options) (report move.Report, err error) {
	cluster := &clusterv1.Cluster{}
	err = o.Source.Get(ctx, o.Key, cluster)
	_, moving := cluster.Annotations[clusterv1.MoveAnnotation]
	moved := apierrors.IsNotFound(err) && !o.Update
	switch {
	case err != nil && !moved:
		return report, fmt.Errorf("read Cluster %s: %w", o.Key, err)
	case moving && o.Update:
		err = fmt.Errorf("Cluster %s is moving; complete that first, with the kubeconfig of the management cluster that it leaves", o.Key)
	case moved || moving:
		err = o.checkPrepared(ctx)
	default:
		err = o.prepare(ctx, cluster)
	}
	if err != nil || o.Update || o.DryRun {
		return report, err
	}
	options := o.moveOptions()
	// No other cluster may move to a management cluster that cannot manage its own machines.
	if !moved {
		o.Begin("Moving Cluster " + o.Key.Name)
		options.Selection = move.Selection(o.Key)
		if report, err = move.Run(ctx, options); err != nil || !Complete(report) {
			return report, err
		}
	}
	o.Begin("Moving the other objects")
	options.Selection = move.Selection{}
	rest, err := move.Run(ctx, options)
	isCopied := func(ref move.Ref) bool { return slices.Contains(rest.Shared, ref) }
	rest.Results, rest.Shared = append(report.Results, rest.Results...), append(rest.Shared, slices.DeleteFunc(report.Shared, isCopied)...)
	// The second move lists nothing for a namespace that no longer has a cluster.
	for _, ref := range report.Left {
		hasMoved := func(result move.Result) bool { return slices.Contains(result.Objects, ref) }
		if !isCopied(ref) && !slices.Contains(rest.Left, ref) && !slices.ContainsFunc(rest.Results, hasMoved) {
			rest.Left = append(rest.Left, ref)
		}
	}
	return rest, err
}

func (o Options) moveOptions() move.Options {
	return move.Options{
		Source: moveprobe.ForEarlierRoles(o.Source), Target: o.Target, WatchSource: o.WatchSource, WatchTarget: o.WatchTarget,
		Probe: moveprobe.Check, Progress: o.Detail, Patience: o.Patience, AcceptChanges: o.AcceptChanges, HostsFollow: true,
		TargetName: o.TargetName,
	}
}

// Complete reports whether everything in a report has moved.
func Complete(report move.Report) bool {
	return !slices.ContainsFunc(report.Results, func(result move.Result) bool { return result.State != move.Moved || result.Problem != nil })
}

// checkPrepared refuses to continue a move that is no pivot.
func (o Options) checkPrepared(ctx context.Context) error {
	own, err := FindOwn(ctx, o.Target)
	if err == nil && own.Key != o.Key {
		err = fmt.Errorf("Cluster %s has moved or is moving, and no pivot has prepared that; complete its move, or roll it back", o.Key)
	}
	if err != nil || o.DryRun {
		return err
	}
	return o.SaveKubeconfig()
}

// prepare does everything before the move.
func (o Options) prepare(ctx context.Context, cluster *clusterv1.Cluster) error {
	o.Begin("Checking Cluster " + o.Key.Name)
	p, err := o.check(ctx, cluster)
	if err != nil {
		return err
	}
	defer p.close()
	if err := o.checkMoves(ctx, p); err != nil {
		return err
	}
	if err := p.prepare(ctx); err != nil || o.DryRun {
		return err
	}
	if err := o.SaveKubeconfig(); err != nil {
		return err
	}
	o.Begin("Starting the controllers")
	if err := o.startControllers(ctx, p); err != nil {
		return err
	}
	if !o.Update {
		if err := o.InstallProviders(ctx); err != nil {
			return err
		}
	}
	if protection.Protected(cluster) {
		return nil
	}
	// The move takes the annotation along.
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"true"}}}`, clusterv1.DeletionProtectionAnnotation))
	if err := o.Source.Patch(ctx, cluster, patch, operations.FieldOwner); err != nil {
		return fmt.Errorf("protect Cluster %s from deletion: %w", o.Key, err)
	}
	return nil
}
