// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	appsclient "k8s.io/client-go/kubernetes/typed/apps/v1"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Monitor watches the Deployments of providers. It is an engine.ProviderHealth.
type Monitor struct {
	informer toolscache.SharedIndexInformer

	mu          sync.Mutex
	problems    map[string]string
	subscribers []func(string)
}

// NewMonitor returns a monitor that reports no problems before Start, or without the right to watch Deployments.
func NewMonitor(config *rest.Config) (*Monitor, error) {
	apps, err := appsclient.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("connect to watch providers: %w", err)
	}
	watch := toolscache.NewFilteredListWatchFromClient(apps.RESTClient(), "deployments", "", func(options *metav1.ListOptions) {
		options.LabelSelector = clusterv1.ProviderNameLabel
	})
	m := &Monitor{informer: toolscache.NewSharedIndexInformer(watch, &appsv1.Deployment{}, 0, nil)}
	err = m.informer.SetWatchErrorHandlerWithContext(func(ctx context.Context, reflector *toolscache.Reflector, err error) {
		if !apierrors.IsForbidden(err) {
			toolscache.DefaultWatchErrorHandler(ctx, reflector, err)
		}
	})
	if err != nil {
		return nil, err
	}
	changed := func(any) { m.update() }
	_, err = m.informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{AddFunc: changed, UpdateFunc: func(_, _ any) { m.update() }, DeleteFunc: changed})
	return m, err
}

// Start watches until the context ends.
func (m *Monitor) Start(ctx context.Context) error {
	m.informer.RunWithContext(ctx)
	return nil
}

// Deployments returns shared objects, in the order of their names.
func (m *Monitor) Deployments() []*appsv1.Deployment {
	var all []*appsv1.Deployment
	for _, key := range slices.Sorted(slices.Values(m.informer.GetStore().ListKeys())) {
		if item, found, _ := m.informer.GetStore().GetByKey(key); found {
			all = append(all, item.(*appsv1.Deployment))
		}
	}
	return all
}

func (m *Monitor) update() {
	problems := map[string]string{}
	for _, d := range m.Deployments() {
		name := d.Labels[clusterv1.ProviderNameLabel]
		// Slipway may have replaced controllers of Cluster API that are scaled to 0.
		if problem := deploymentProblem(d); problem != "" && problems[name] == "" && !slices.Contains(CoreProviders, name) {
			problems[name] = fmt.Sprintf("provider %s is not available: %s", name, problem)
		}
	}
	m.mu.Lock()
	before, subscribers := m.problems, m.subscribers
	m.problems = problems
	m.mu.Unlock()
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(problems))))) {
		for _, changed := range subscribers {
			if before[name] != problems[name] {
				changed(name)
			}
		}
	}
}

// Problem describes why a provider does not run; empty if it runs or has no Deployment.
func (m *Monitor) Problem(provider string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.problems[provider]
}

// Subscribe registers a function that is called with a provider after its problem has changed.
func (m *Monitor) Subscribe(changed func(provider string)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.subscribers = append(slices.Clip(m.subscribers), changed)
}
