// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// Options describe a pivot.
type Options struct {
	// Source is the management cluster, and Target the workload cluster of the Cluster with this Key. Neither has a cache.
	Source, Target client.Client
	Key            types.NamespacedName
	// The watches and TargetName are as for a move.
	WatchSource, WatchTarget move.Watch
	TargetName               string
	// Update means that both are the same cluster, which manages itself already.
	Update bool
	// Image is in a registry. If it is empty, the image is made from Program, which has this Version.
	Image, Program, Version string
	// Engine connects to the container engine of the source.
	Engine containers.Options
	// DryRun stops after the checks.
	DryRun bool
	// AcceptChanges is as for a move.
	AcceptChanges bool
	// Patience limits each wait.
	Patience time.Duration

	// ReadTree reads the Cluster's objects in the source.
	ReadTree func(context.Context) (clustertree.Tree, error)
	// CheckTarget returns an error if Slipway's kinds cannot be installed in the target.
	CheckTarget func(context.Context) error
	// SaveKubeconfig keeps the target's kubeconfig, because the move takes its Secret from the source.
	SaveKubeconfig func() error
	// Install applies Slipway's kinds and rights, without the disabled built-in providers, and then further objects.
	Install func(ctx context.Context, disabled []string, further []client.Object) error
	// InstallProviders gives the target the other providers of the source.
	InstallProviders func(context.Context) error
	// ConfirmRollout returns an error unless the user accepts a replacement of machines.
	ConfirmRollout func(ctx context.Context, reason string) error
	// Begin receives the title of each step, Detail its progress, and Note other lines for the user.
	Begin, Detail, Note func(string)
}

// statusDelay is the wait of a dry run. The status of a control plane follows its Nodes by some seconds.
const statusDelay = 30 * time.Second

// await repeats a check until it names nothing that is pending.
func (o Options) await(ctx context.Context, check func(context.Context) (pending string, err error)) error {
	if o.DryRun {
		o.Patience = min(o.Patience, statusDelay)
	}
	return operations.Wait{
		Limit: o.Patience, Interval: time.Second, Report: o.Detail,
		Late: func(pending string) error { return fmt.Errorf("%s; repeat the command when that is resolved", pending) },
	}.Until(ctx, check)
}
