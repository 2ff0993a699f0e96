// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
)

const (
	// The delay of a repeated watch or read doubles between these limits.
	addonRetryMin, addonRetryMax = time.Second, 30 * time.Second
	// addonPause, and addonPausePerPod for each listed Pod, separate two reads.
	addonPause, addonPausePerPod = 100 * time.Millisecond, 5 * time.Millisecond
	// maxAddonFailures is the number of failed reads in a row at which the last view stops counting.
	maxAddonFailures = 4
)

var _ engine.Inspector = (*Connections)(nil)

// addonState is all that a link keeps of the add-ons.
type addonState struct {
	start sync.Once
	view  atomic.Pointer[addons.View]

	makeChanged sync.Once
	changed     chan struct{}
	survey      addonSurvey
}

func (a *addonState) changes() chan struct{} {
	a.makeChanged.Do(func() { a.changed = make(chan struct{}, 1) })
	return a.changed
}

// signal makes followAddons read again.
func (a *addonState) signal() {
	select {
	case a.changes() <- struct{}{}:
	default:
	}
}

// Addons implements engine.Inspector.
func (c *Connections) Addons(cluster engine.Key) addons.View {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return addons.View{}
	}
	link.addons.start.Do(func() {
		go link.followAddons(c.timing.requestTimeout, func(view addons.View) {
			if last := link.addons.view.Swap(&view); !reflect.DeepEqual(last, &view) {
				c.events.publish(engine.WorkloadEvent{Cluster: cluster, Addons: true})
			}
		})
	})
	if view := link.addons.view.Load(); view != nil {
		return *view
	}
	return addons.View{}
}

// followAddons reads the add-ons after each change, until the link is closed. It polls only while one is not complete, because the
// cause can change without an event of the DaemonSet or Deployment.
func (l *link) followAddons(timeout time.Duration, report func(addons.View)) {
	ctx, changed := l.running, l.addons.changes()
	reader, err := newAddonReader(l)
	if err != nil {
		report(addons.View{Read: true, Err: err.Error()})
		return
	}
	named := func(object metav1.Object) bool { return slices.Contains(addons.Names, object.GetName()) }
	go watchAddons(ctx, reader.apps.DaemonSets(metav1.NamespaceSystem).Watch, named, l.addons.signal)
	go watchAddons(ctx, reader.apps.Deployments(metav1.NamespaceSystem).Watch, named, l.addons.signal)
	go watchAddons(ctx, func(ctx context.Context, _ metav1.ListOptions) (watch.Interface, error) {
		events, err := reader.discovery.EndpointSlices(metav1.NamespaceSystem).Watch(ctx, dnsEndpoints)
		if apierrors.IsForbidden(err) || apierrors.IsNotFound(err) {
			sleep(ctx, time.Hour) // each attempt causes a read
		}
		return events, err
	}, func(metav1.Object) bool { return true }, l.addons.signal)
	for failures, delay := 0, addonRetryMin; ctx.Err() == nil; {
		found, err := reader.read(ctx, timeout)
		failures++
		if err == nil {
			failures = 0
			report(found)
		} else if forbidden := apierrors.IsForbidden(err); forbidden || failures >= maxAddonFailures {
			report(addons.View{Read: true, Err: "read the add-ons: " + addons.Excerpt(stableError(err).Error()), Forbidden: forbidden})
		}
		settled, pause := err == nil, addonPause
		for _, addon := range found.Addons {
			if !addon.Complete() {
				settled, pause = false, pause+time.Duration(addon.Desired)*addonPausePerPod
			}
		}
		sleep(ctx, min(pause, addonRetryMax))
		var again <-chan time.Time
		if !settled {
			again = time.After(delay)
		}
		select {
		case <-ctx.Done():
		case <-changed:
			delay = addonRetryMin
		case <-again:
			delay = min(2*delay, addonRetryMax)
		}
	}
}

type watchStarter func(context.Context, metav1.ListOptions) (watch.Interface, error)

// watchAddons signals changes, and stores no object. Each new watch is a signal too, because a deletion may have been missed.
func watchAddons(ctx context.Context, start watchStarter, matters func(metav1.Object) bool, signal func()) {
	for delay := addonRetryMin; ctx.Err() == nil; delay = min(2*delay, addonRetryMax) {
		began := time.Now()
		events, err := start(ctx, metav1.ListOptions{})
		signal()
		if err == nil {
			for event := range events.ResultChan() {
				if object, ok := event.Object.(metav1.Object); ok && matters(object) {
					signal()
				}
			}
			events.Stop()
		}
		if time.Since(began) > addonRetryMax {
			delay = addonRetryMin
		}
		sleep(ctx, delay)
	}
}

func sleep(ctx context.Context, duration time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
}
