// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"testing"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// fakeSharding assigns all objects to this process, or none.
type fakeSharding struct {
	owned      bool
	cancel     context.CancelFunc
	running    int
	onAcquired func()
}

func (o *fakeSharding) Begin(ctx context.Context, _ client.Object) (context.Context, func(), bool) {
	if !o.owned {
		return nil, nil, false
	}
	reconcile, end := context.WithCancel(ctx)
	o.cancel = end
	o.running++
	return reconcile, func() { end(); o.running-- }, true
}

func (o *fakeSharding) StillOwns(reconcile context.Context) bool { return reconcile.Err() == nil }

func (o *fakeSharding) OnAcquired(call func()) { o.onAcquired = call }

func TestObjectsOfOtherProcesses(t *testing.T) {
	o := &fakeSharding{}
	env := newTestEnv(t, Options{Sharding: o}, writesConfigMaps(), createConfigMap, testMachine())
	if result, writes := env.reconcile(); len(writes) > 0 || len(env.snapshots) > 0 || result.RequeueAfter != 0 || len(env.reconciler.states) > 0 {
		t.Errorf("for an object of another process there are %d plans, the writes %v and the state %v", len(env.snapshots), writes, env.reconciler.states)
	}
	o.owned = true
	if _, writes := env.reconcile(); len(writes) == 0 || o.running != 0 {
		t.Errorf("for an own object the writes are %v, and %d reconciles did not end", writes, o.running)
	}
}

func TestObjectLostDuringReconcile(t *testing.T) {
	o := &fakeSharding{owned: true}
	env := newTestEnv(t, Options{Sharding: o}, writesConfigMaps(), createConfigMap, testMachine())
	env.refuse = func(write string) error {
		if write != "create ConfigMap" {
			return nil
		}
		o.cancel()
		return context.Canceled
	}
	env.reconcile()
	if failure := env.reconciler.state(subjectKey).failure; failure != nil || env.countLogs("action failed") > 0 || env.countEvents("Warning") > 0 {
		t.Errorf("a lost object must not cause a failure: %+v", failure)
	}
}

func TestProcessStopsDuringReconcile(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	ctx, stop := context.WithCancel(t.Context())
	env.refuse = func(write string) error {
		if write != "create ConfigMap" {
			return nil
		}
		stop()
		return context.Canceled
	}
	_, err := env.reconciler.reconcile(ctx, reconcile.Request{NamespacedName: subjectKey})
	if ctx.Err() == nil || err != nil || env.countLogs("action failed") > 0 || env.countEvents("Warning") > 0 {
		t.Errorf("the end of the process must not cause a failure: %v, context %v", err, ctx.Err())
	}
}

func TestAcquiredObjectsAreEnqueued(t *testing.T) {
	o := &fakeSharding{}
	env := newTestEnv(t, Options{Sharding: o}, writesConfigMaps(), createConfigMap, testMachine())
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
	if err := env.reconciler.acquiredObjects().Start(t.Context(), queue); err != nil {
		t.Fatal(err)
	}
	if queue.Len() != 0 {
		t.Error("objects were enqueued before any was acquired")
	}
	o.onAcquired()
	if request, _ := queue.Get(); queue.Len() != 0 || request.NamespacedName != subjectKey {
		t.Errorf("the queue has %v and %d more, want only the subject", request, queue.Len())
	}
}
