// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"reflect"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
)

// queueMetrics are the metrics workqueue_* of one controller.
type queueMetrics struct {
	depth               depthMetric
	adds, retries       workqueue.CounterMetric
	waited, worked      workqueue.HistogramMetric
	unfinished, longest workqueue.SettableGaugeMetric
}

type depthMetric interface {
	Inc(priority int)
	Dec(priority int)
}

// metricsProvider returns the provider of controller-runtime, which has registered the names. Only the options of its own
// queue expose it.
var metricsProvider = sync.OnceValue(func() workqueue.MetricsProvider {
	var options *priorityqueue.Opts[int]
	priorityqueue.New("", func(given *priorityqueue.Opts[int]) { options = given }).ShutDown()
	return options.MetricProvider
})

func newQueueMetrics(name string) queueMetrics {
	provider := metricsProvider()
	// The result has an internal type, so no interface can name this method.
	depth := reflect.ValueOf(provider).MethodByName("NewDepthMetricWithPriority").Call([]reflect.Value{reflect.ValueOf(name)})
	return queueMetrics{
		depth: depth[0].Interface().(depthMetric), adds: provider.NewAddsMetric(name), retries: provider.NewRetriesMetric(name),
		waited: provider.NewLatencyMetric(name), worked: provider.NewWorkDurationMetric(name),
		unfinished: provider.NewUnfinishedWorkSecondsMetric(name), longest: provider.NewLongestRunningProcessorSecondsMetric(name),
	}
}

// reportRunning updates the metrics of unfinished reconciles until the queue shuts down.
func (q *fairQueue) reportRunning() {
	for ticks := time.Tick(time.Second); ; {
		select {
		case <-q.shutDown:
			return
		case <-ticks:
		}
		var total, longest time.Duration
		q.mu.Lock()
		for _, began := range q.running {
			total, longest = total+time.Since(began), max(longest, time.Since(began))
		}
		q.mu.Unlock()
		q.metrics.unfinished.Set(total.Seconds())
		q.metrics.longest.Set(longest.Seconds())
	}
}
