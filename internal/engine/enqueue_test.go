// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// priorityRecorder records the priorities of added keys.
type priorityRecorder struct {
	priorityqueue.PriorityQueue[reconcile.Request]
	added []int
}

func (p *priorityRecorder) AddWithOpts(options priorityqueue.AddOpts, _ ...reconcile.Request) {
	p.added = append(p.added, *options.Priority)
}

// A user may have deleted an object while no process was running.
func TestInitialPriorities(t *testing.T) {
	env := newTestEnv(t, Options{}, nil, createConfigMap)
	deleted := testMachine()
	deleted.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)}
	for _, test := range []struct {
		name    string
		object  *clusterv1.Machine
		initial bool
		want    int
	}{
		{"found", testMachine(), true, priorityInitialList},
		{"found during deletion", deleted, true, priorityRequested},
		{"made", testMachine(), false, priorityDefault},
	} {
		to := &priorityRecorder{}
		env.reconciler.eventHandler(For(&clusterv1.Machine{})).Create(t.Context(), event.CreateEvent{Object: test.object, IsInInitialList: test.initial}, to)
		if len(to.added) != 1 || to.added[0] != test.want {
			t.Errorf("%s: priorities %v, want %d", test.name, to.added, test.want)
		}
	}
}

// An object that maps to other keys after an update enqueues the previous keys too.
func TestWhenChanged(t *testing.T) {
	env := newTestEnv(t, Options{}, nil, createConfigMap)
	concerns := func(_ context.Context, _ Reader, object client.Object) []Key {
		return []Key{{Name: object.(*corev1.ConfigMap).Data["concerns"]}}
	}
	input := Watches(&corev1.ConfigMap{}, concerns).WhenChanged(func(object client.Object) string { return fmt.Sprint(object.(*corev1.ConfigMap).Data) })
	state := func(uid types.UID, concerned, label string) *corev1.ConfigMap {
		return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "it", UID: uid, Labels: map[string]string{"other": label}}, Data: map[string]string{"concerns": concerned}}
	}
	for _, test := range []struct {
		name          string
		before, after *corev1.ConfigMap
		want          []Key
	}{
		{"new", nil, state("1", "a", ""), []Key{{Name: "a"}}},
		{"gone", state("1", "a", ""), nil, []Key{{Name: "a"}}},
		{"ignored field changed", state("1", "a", ""), state("1", "a", "x"), nil},
		{"mapped key changed", state("1", "a", ""), state("1", "b", ""), []Key{{Name: "a"}, {Name: "b"}}},
		{"replaced by an object with the same name", state("1", "a", ""), state("2", "a", ""), []Key{{Name: "a"}, {Name: "a"}}},
	} {
		to, handler := &recordingQueue{}, env.reconciler.eventHandler(input)
		switch {
		case test.before == nil:
			handler.Create(t.Context(), event.CreateEvent{Object: test.after}, to)
		case test.after == nil:
			handler.Delete(t.Context(), event.DeleteEvent{Object: test.before}, to)
		default:
			handler.Update(t.Context(), event.UpdateEvent{ObjectOld: test.before, ObjectNew: test.after}, to)
		}
		if !slices.Equal(to.keys, test.want) {
			t.Errorf("%s: enqueued keys %v, want %v", test.name, to.keys, test.want)
		}
	}
}
