// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestPendingWriteIsVisible(t *testing.T) {
	now := metav1.Now()
	object := func(uid, version string, deleted bool) *metav1.ObjectMeta {
		meta := &metav1.ObjectMeta{UID: types.UID(uid), ResourceVersion: version}
		if deleted {
			meta.DeletionTimestamp = &now
		}
		return meta
	}
	for _, test := range []struct {
		name  string
		write pendingWrite
		cache *metav1.ObjectMeta
		want  bool
	}{
		{"same version", pendingWrite{uid: "a", resourceVersion: "10"}, object("a", "10", false), true},
		{"newer version", pendingWrite{uid: "a", resourceVersion: "9"}, object("a", "10", false), true},
		{"older version", pendingWrite{uid: "a", resourceVersion: "10"}, object("a", "9", false), false},
		{"numeric comparison", pendingWrite{uid: "a", resourceVersion: "100"}, object("a", "99", false), false},
		{"newer object with the same name", pendingWrite{uid: "a", resourceVersion: "10"}, object("b", "12", false), true},
		{"older object with the same name", pendingWrite{uid: "b", resourceVersion: "12"}, object("a", "10", false), false},
		{"deletion visible", pendingWrite{uid: "a", deleted: true}, object("a", "10", true), true},
		{"deletion not visible", pendingWrite{uid: "a", deleted: true}, object("a", "10", false), false},
		{"deleted and created again", pendingWrite{uid: "a", deleted: true}, object("b", "11", false), true},
		{"unknown version", pendingWrite{uid: "a", resourceVersion: ""}, object("a", "10", false), false},
		{"last finalizer removed", pendingWrite{uid: "a", resourceVersion: "10", finalized: true}, object("a", "10", true), false},
		{"last finalizer removed, and created again", pendingWrite{uid: "a", resourceVersion: "10", finalized: true}, object("b", "12", false), true},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := test.write.visibleAs(test.cache); got != test.want {
				t.Errorf("visible is %t, want %t", got, test.want)
			}
		})
	}
}

// A plan from a cache without the last writes would repeat them.
func TestBarrier(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	env.cache.freezeAt(testMachine())
	if _, writes := env.reconcile(); !slices.Contains(writes, "create ConfigMap") {
		t.Fatalf("the first reconcile wrote %v, want a create", writes)
	}
	planned := len(env.snapshots)
	for range 5 {
		result, writes := env.reconcile()
		if len(writes) > 0 || len(env.snapshots) != planned {
			t.Fatalf("before the cache shows the write, there are the writes %v and %d plans", writes, len(env.snapshots)-planned)
		}
		if result.RequeueAfter == 0 {
			t.Fatal("a postponed reconcile must be repeated")
		}
	}
	env.cache.catchUp()
	env.reconcile()
	if len(env.snapshots) != planned+1 {
		t.Errorf("with a current cache there are %d plans, want one", len(env.snapshots)-planned)
	}
}

// An object that is deleted soon after its creation may never be in the cache.
func TestBarrierAsksServer(t *testing.T) {
	silent := func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		decided := createConfigMap(s)
		decided.Status = clusterv1.MachineStatus{}
		return decided
	}
	env := newTestEnv(t, Options{}, writesConfigMaps(), silent, testMachine())
	env.reconcile()
	env.reconcile()
	created := testConfigMap("subject")
	if err := env.server.Delete(t.Context(), created); err != nil {
		t.Fatal(err)
	}
	machine := &clusterv1.Machine{}
	if err := env.server.Get(t.Context(), subjectKey, machine); err != nil {
		t.Fatal(err)
	}
	env.cache.freezeAt(machine)
	env.reconcile() // creates it again
	if err := env.server.Delete(t.Context(), created); err != nil {
		t.Fatal(err)
	}
	planned := len(env.snapshots)
	env.reconcile()
	if len(env.snapshots) != planned {
		t.Fatal("the engine planned before the barrier timeout")
	}
	env.now = env.now.Add(barrierTimeout + 1)
	env.reconcile()
	if len(env.snapshots) != planned+1 {
		t.Error("the barrier still waits for a deleted object")
	}
}

// An object that existed before a patch, and is missing in the cache afterwards, is deleted.
func TestBarrierIgnoresDeletedObjects(t *testing.T) {
	machine := testMachine()
	env := newTestEnv(t, Options{}, writesConfigMaps(), func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Converge("Seen"), clusterv1.MachineStatus{})
	}, machine)
	env.reconcile()
	state := env.reconciler.state(subjectKey)
	state.pendingWrites = []pendingWrite{{kind: machineKind, key: subjectKey, uid: machine.UID, resourceVersion: "1000", sentAt: env.now}}
	if err := env.server.Delete(t.Context(), machine); err != nil {
		t.Fatal(err)
	}
	if result, _ := env.reconcile(); result.RequeueAfter != 0 || len(env.reconciler.states) != 0 {
		t.Errorf("the barrier waits for %+v, next reconcile after %s", state.pendingWrites, result.RequeueAfter)
	}
}

// Writes to kinds that the controller does not read from the cache are never visible there.
func TestBarrierIgnoresUnreadKinds(t *testing.T) {
	env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine())
	left, err := env.reconciler.notYetCached(t.Context(), []pendingWrite{{kind: machineKind, key: Key{Name: "never-read"}, resourceVersion: "7", mayCreate: true, sentAt: env.now}})
	if err != nil || len(left) > 0 {
		t.Errorf("the barrier waits for %v, %v", left, err)
	}
}

func TestBarrierAsksRarelyWhileTheCacheIsLate(t *testing.T) {
	machine := testMachine()
	env := newTestEnv(t, Options{}, nil, func(snapshot) plan.Plan[clusterv1.MachineStatus] {
		return plan.New(plan.Converge("Seen"), clusterv1.MachineStatus{})
	}, machine)
	env.reconcile()
	sent := env.now
	var asked []float64
	env.reconciler.engine.apiReader = interceptor.NewClient(env.server, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
			asked = append(asked, env.now.Sub(sent).Seconds())
			return c.Get(ctx, key, object)
		},
	})
	env.reconciler.state(subjectKey).pendingWrites = []pendingWrite{{kind: machineKind, key: subjectKey, uid: machine.UID, resourceVersion: "99999", sentAt: sent}}
	for range 180 {
		env.now = env.now.Add(time.Second)
		env.reconcile()
	}
	if want := []float64{6, 13, 27, 55, 111, 172}; !slices.Equal(asked, want) {
		t.Errorf("asked the API server after %v seconds, want %v", asked, want)
	}
}
