// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

func requestFor(namespace string, name any) reconcile.Request {
	return reconcile.Request{NamespacedName: Key{Namespace: namespace, Name: fmt.Sprint(name)}}
}

// withQueue runs a test with a simulated clock, and a queue whose workers call work.
func withQueue(t *testing.T, concurrency int, work func(reconcile.Request), test func(*testing.T, *fairQueue)) {
	metricsProvider() // its goroutines must not belong to the simulation
	synctest.Test(t, func(t *testing.T) {
		q := newFairQueue(t.Name(), concurrency, workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](time.Second, time.Minute))
		var workers sync.WaitGroup
		for range workersFor(concurrency) {
			workers.Go(func() {
				for key, shutDown := q.Get(); !shutDown; key, shutDown = q.Get() {
					work(key)
					q.Done(key)
				}
			})
		}
		defer workers.Wait()
		defer q.ShutDown()
		test(t, q)
	})
}

func runningByNamespace(q *fairQueue) map[string]int {
	synctest.Wait()
	q.mu.Lock()
	defer q.mu.Unlock()
	counts := map[string]int{}
	for key := range q.running {
		counts[key.Namespace]++
	}
	return counts
}

func TestNamespacesShareWorkers(t *testing.T) {
	withQueue(t, 10, func(reconcile.Request) { time.Sleep(time.Minute) }, func(t *testing.T, q *fairQueue) {
		want := map[string]int{}
		// One namespace gets the whole concurrency, and no later one waits for it.
		for i, workers := range []int{10, 5, 1, 1, 1} {
			namespace := fmt.Sprint("n", i)
			for name := range 100 {
				addKey(q, requestFor(namespace, name).NamespacedName, priorityRequested-i)
			}
			if want[namespace] = workers; !maps.Equal(runningByNamespace(q), want) {
				t.Fatalf("workers are %v, want %v", runningByNamespace(q), want)
			}
		}
		time.Sleep(150 * time.Second)
		for namespace, workers := range runningByNamespace(q) {
			if workers != 2 {
				t.Errorf("after the first reconciles, %s has %d workers, want 2", namespace, workers)
			}
		}
	})
}

func TestPrioritiesAndDelays(t *testing.T) {
	var got []string
	var began time.Time
	withQueue(t, 1, func(key reconcile.Request) {
		got = append(got, fmt.Sprint(key.Name, "@", time.Since(began)))
		time.Sleep(time.Second)
	}, func(t *testing.T, q *fairQueue) {
		began = time.Now()
		add := func(name string, priority int, delay time.Duration) {
			q.AddWithOpts(priorityqueue.AddOpts{Priority: &priority, After: delay}, requestFor("n", name))
			synctest.Wait()
		}
		add("running", 0, 0)
		add("raised", priorityInitialList, 0)
		add("old", priorityInitialList, 0)
		add("running", 0, 0)
		add("raised", priorityRequested, time.Hour)
		add("sooner", 0, time.Hour)
		add("sooner", 0, time.Minute)
		add("sooner", 0, 2*time.Minute)
		add("event", 0, time.Hour)
		add("event", 0, 0)
		if depth := depthOf(t); depth != 4 {
			t.Errorf("workqueue_depth is %v, want 4", depth)
		}
		time.Sleep(2 * time.Hour)
		q.AddRateLimited(requestFor("n", "failed"))
		time.Sleep(time.Hour)
	})
	if want := []string{"running@0s", "raised@1s", "running@2s", "event@3s", "old@4s", "sooner@1m0s", "failed@2h0m1s"}; !slices.Equal(got, want) {
		t.Errorf("reconciles are %v, want %v", got, want)
	}
}

func depthOf(t *testing.T) (depth float64) {
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			if family.GetName() == "workqueue_depth" && metric.GetLabel()[0].GetValue() == t.Name() {
				depth += metric.GetGauge().GetValue()
			}
		}
	}
	return depth
}

// Each added key is reconciled afterwards, by one worker at a time, and the queue keeps nothing.
func TestQueueLosesNoKey(t *testing.T) {
	var mu sync.Mutex
	owed, active := map[reconcile.Request]bool{}, map[reconcile.Request]bool{}
	withQueue(t, 3, func(key reconcile.Request) {
		mu.Lock()
		if active[key] {
			t.Errorf("%s has two workers", key)
		}
		active[key] = true
		delete(owed, key)
		mu.Unlock()
		time.Sleep(time.Duration(len(key.Name)) * 20 * time.Millisecond)
		mu.Lock()
		delete(active, key)
		mu.Unlock()
	}, func(t *testing.T, q *fairQueue) {
		random := rand.New(rand.NewPCG(1, 2))
		for range 5000 {
			key := requestFor(fmt.Sprint(random.IntN(8)), random.IntN(15))
			mu.Lock()
			owed[key] = true
			q.AddWithOpts(priorityqueue.AddOpts{Priority: new(random.IntN(3)), After: time.Duration(random.IntN(3)) * 50 * time.Millisecond}, key)
			mu.Unlock()
			time.Sleep(time.Duration(random.IntN(10)) * time.Millisecond)
		}
		time.Sleep(time.Hour)
		if left := len(runningByNamespace(q)) + len(owed) + len(q.pending) + len(q.namespaces) + q.Len(); left > 0 || depthOf(t) != 0 {
			t.Errorf("%d entries are left, workqueue_depth is %v", left, depthOf(t))
		}
	})
}
