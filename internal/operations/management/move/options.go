// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/providers/probe/needs"
)

const (
	// FieldManager writes for a move. The fence lets only its requests pass.
	FieldManager = "slipway-move"
	// DefaultPatience is the default of Options.Patience.
	DefaultPatience = 2 * time.Minute

	defaultWorkers = 8
	asMover        = client.FieldOwner(FieldManager)
)

// Selection names one Cluster, a namespace, or, if it is empty, all namespaces.
type Selection struct{ Namespace, Name string }

// Destination is a Cluster and its infrastructure cluster, which may be nil, as they will be in the target.
type Destination struct {
	Cluster, Infrastructure *unstructured.Unstructured
	// Needs is nil if the user accepts their loss.
	Needs *needs.Needs
	// Unmanaged means that it comes from a file, so that no management cluster may have it.
	Unmanaged bool
	// SafeDefaults means that its new control planes work only if the controllers add these.
	SafeDefaults bool
	// Volumes means that local volumes hold one of its Machines.
	Volumes bool
}

// Options describe a move.
type Options struct {
	// Source and Target have no cache. One of them is nil for a file.
	Source, Target client.Client
	Selection      Selection
	// WatchSource and WatchTarget may be nil. Each batch then lists all objects again.
	WatchSource, WatchTarget Watch
	// TargetName is the URL of the target's server or the path of the file, for users who look for a Cluster in the source.
	TargetName string
	// DryRun stops after the checks.
	DryRun bool
	// Force is for a move whose other side is lost. Rollback then resumes a cluster after the commit, or removes the copy of a move to this
	// side. Run deletes the originals of a committed cluster that the target no longer has. Import takes clusters that another
	// management cluster may have, and leaves them paused.
	Force bool
	// AcceptChanges skips the checks that all clusters keep their add-ons, policies and rules, and that the target can serve their Needs.
	AcceptChanges bool
	// HostsFollow means that this is one of several moves, which together take all free Hosts along.
	HostsFollow bool
	// ExportedBy is the id of the management cluster that wrote the file of an Import; may be empty.
	ExportedBy string
	// Saved are the objects in the file of an interrupted Export, which then continues without writing another file.
	Saved []*unstructured.Unstructured
	// Discard deletes the file of an Export that is rolled back after it was written. It may be nil.
	Discard func() error
	// Probe returns the clusters that the target's controllers do not reach. It may be nil.
	Probe func(ctx context.Context, target client.Client, clusters []Destination) (map[types.NamespacedName]error, error)
	// Patience limits a wait for controllers while it makes no progress.
	Patience time.Duration
	// Progress receives a line for each step. It may be nil.
	Progress func(string)

	// The rest is for simulations.

	// Kinds defaults to the kinds of the CRDs.
	Kinds []Kind
	// Fence and TargetFence default to admission policies.
	Fence, TargetFence Fence
	// Workers is the number of units that move at a time. With 1, no goroutine starts.
	Workers int
	Sleep   func(context.Context, time.Duration) error
}

func (o *Options) setDefaults() {
	if o.Patience == 0 {
		o.Patience = DefaultPatience
	}
	if o.Workers == 0 {
		o.Workers = defaultWorkers
	}
	if o.Sleep == nil {
		o.Sleep = sleep
	}
	if o.Progress == nil {
		o.Progress = func(string) {}
	}
	if o.Discard == nil {
		o.Discard = func() error { return nil }
	}
	if o.Fence == nil {
		o.Fence = policyFence{o.Source, o.Sleep}
	}
	if o.TargetFence == nil {
		o.TargetFence = policyFence{o.Target, o.Sleep}
	}
}

func sleep(ctx context.Context, duration time.Duration) error {
	operations.Sleep(ctx, duration)
	return ctx.Err()
}
