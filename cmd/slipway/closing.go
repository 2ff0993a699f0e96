// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	volumedata "github.com/slipway-project/slipway/internal/data/volumes"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/shards"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// closer lets the controllers outlive the signal until they have released the Pods that they have stopped.
type closer struct {
	// release is nil during the start, which a signal ends at once.
	release atomic.Pointer[func()]
}

func (c *closer) context(signal context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(signal))
	stop := context.AfterFunc(signal, func() {
		if release := c.release.Load(); release != nil {
			(*release)()
		}
		cancel()
	})
	return ctx, func() { stop(); cancel() }
}

func (c *closer) releaseVolumes(ctx context.Context, mgr manager.Manager, data *volumedata.Operator, sharding engine.Sharding, options cli.ControllerOptions) {
	if options.DryRun || len(volumeControllers(nil, options)) == 0 {
		return
	}
	c.release.Store(new(func() {
		data.Close()
		select {
		case <-mgr.Elected():
		default:
			return // another process has the tasks
		}
		awaitRelease(ctx, mgr.GetCache(), func(cluster client.ObjectKey) bool {
			shared, shares := sharding.(*shards.Manager)
			return !shares || shared.OwnsCluster(cluster)
		}, options.Say)
	}))
}

// awaitRelease may read the controllers' cache: they stop no Pod before that shows the step.
func awaitRelease(ctx context.Context, cache client.Reader, owns func(cluster client.ObjectKey) bool, say func(string)) {
	read := func() []string {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		tasks := &storagev1.VolumeTaskList{}
		_ = cache.List(ctx, tasks) // controllers without their cache can release nothing
		return volumetasks.HeldClaims(slices.DeleteFunc(tasks.Items, func(task storagev1.VolumeTask) bool {
			return !owns(client.ObjectKey{Namespace: task.Namespace, Name: task.Spec.ClusterName})
		}))
	}
	held := read()
	if len(held) > 0 {
		say(volumetasks.Releasing(held))
	}
	for deadline := time.Now().Add(volumetasks.ClosingTimeout); len(held) > 0 && ctx.Err() == nil && time.Now().Before(deadline); held = read() {
		time.Sleep(100 * time.Millisecond)
	}
	if len(held) > 0 {
		say(volumetasks.NotReleased(held))
	}
}
