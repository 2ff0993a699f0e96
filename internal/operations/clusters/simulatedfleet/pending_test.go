// SPDX-License-Identifier: Apache-2.0

package simulatedfleet

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// A cluster makes room by an event, and also if it becomes Available between two watches.
func TestPendingClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, watches := newStore(t), make(chan *watch.FakeWatcher, 2)
		pending := &pendingClusters{Fleet: fleetIn(store), names: map[string]bool{}}
		pending.Watch = func(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
			events := watch.NewFake()
			watches <- events
			return events, nil
		}
		begun := make(chan int, 2*maxPendingClusters)
		go func() {
			for number := range cap(begun) {
				pending.add(t.Context(), strconv.Itoa(number))
				begun <- number
			}
		}()
		expect := func(finished int) {
			t.Helper()
			if time.Sleep(time.Minute); len(begun) != maxPendingClusters+finished {
				t.Fatalf("%d clusters have begun after %d have finished", len(begun), finished)
			}
		}
		events := <-watches
		events.Modify(&clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "0"}})
		expect(0)
		available := clusterv1.ClusterStatus{Conditions: []metav1.Condition{{Type: clusterv1.AvailableCondition, Status: metav1.ConditionTrue}}}
		events.Modify(&clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "0"}, Status: available})
		expect(1)
		missed := newObject("cluster.x-k8s.io/v1beta2", "Cluster", "fleet", "1", nil)
		missed.Object["status"] = map[string]any{"conditions": []any{map[string]any{"type": "Available", "status": "True"}}}
		store.Load(missed)
		events.Stop()
		expect(2)
	})
}
