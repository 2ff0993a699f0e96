// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	appsclient "k8s.io/client-go/kubernetes/typed/apps/v1"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Monitor watches the Deployments of providers. It is an engine.ProviderHealth.
type Monitor struct {
	// DockerDisabled is true if both built-in infrastructure providers are switched off. Their CRDs stay.
	DockerDisabled bool

	deployments, inventory toolscache.SharedIndexInformer

	mu          sync.Mutex
	problems    map[string]string
	subscribers []func(string)
}

// MonitorRules are the rights of a Monitor in all namespaces.
func MonitorRules() []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{
		{APIGroups: []string{appsv1.GroupName}, Resources: []string{"deployments"}, Verbs: []string{"list", "watch"}},
		{APIGroups: []string{inventoryKind.Group}, Resources: []string{"providers"}, Verbs: []string{"list", "watch"}},
	}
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
	objects, err := metadata.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("connect to watch providers: %w", err)
	}
	m := &Monitor{
		deployments: toolscache.NewSharedIndexInformer(watch, &appsv1.Deployment{}, 0, nil),
		inventory:   metadatainformer.NewFilteredMetadataInformer(objects, inventoryKind.GroupVersion().WithResource("providers"), "", 0, nil, nil).Informer(),
	}
	return m, errors.Join(m.follow(m.deployments), m.follow(m.inventory))
}

func (m *Monitor) follow(informer toolscache.SharedIndexInformer) error {
	changed := func(any) { m.update() }
	_, err := informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{AddFunc: changed, UpdateFunc: func(_, _ any) { m.update() }, DeleteFunc: changed})
	return errors.Join(err, informer.SetWatchErrorHandlerWithContext(func(ctx context.Context, reflector *toolscache.Reflector, err error) {
		// Installations of earlier versions have neither the rights nor the inventory.
		if !apierrors.IsForbidden(err) && !apierrors.IsNotFound(err) {
			toolscache.DefaultWatchErrorHandler(ctx, reflector, err)
		}
	}))
}

// Start watches until the context ends.
func (m *Monitor) Start(ctx context.Context) error {
	go m.inventory.RunWithContext(ctx)
	m.deployments.RunWithContext(ctx)
	return nil
}

// Deployments returns shared objects, in the order of their names. Only the ones in the namespace of an installed
// provider count: any user may set the label elsewhere, and Slipway may have replaced controllers of Cluster API.
func (m *Monitor) Deployments() []*appsv1.Deployment {
	var all []*appsv1.Deployment
	for _, key := range slices.Sorted(slices.Values(m.deployments.GetStore().ListKeys())) {
		item, _, _ := m.deployments.GetStore().GetByKey(key) // a store in memory has no errors
		if d, found := item.(*appsv1.Deployment); found && m.isInstalled(d.Namespace, d.Labels[clusterv1.ProviderNameLabel]) {
			all = append(all, d)
		}
	}
	return all
}

func (m *Monitor) isInstalled(namespace, name string) bool {
	_, found, _ := m.inventory.GetStore().GetByKey(namespace + "/" + name)
	item, _, _ := m.inventory.GetStore().GetByKey(metav1.NamespaceSystem + "/" + name)
	own, inSystem := item.(*metav1.PartialObjectMetadata)
	return found && (!inSystem || !metav1.HasAnnotation(own.ObjectMeta, builtInAnnotation))
}

func (m *Monitor) hasDeployment(provider string) bool {
	return slices.ContainsFunc(m.deployments.GetStore().List(), func(item any) bool {
		d, _ := item.(*appsv1.Deployment)
		return d != nil && d.Labels[clusterv1.ProviderNameLabel] == provider
	})
}

func (m *Monitor) update() {
	// Both informers call this, and the later result must stay.
	m.mu.Lock()
	problems := map[string]string{}
	for _, d := range m.Deployments() {
		name := d.Labels[clusterv1.ProviderNameLabel]
		if problem := deploymentProblem(d); problem != "" && problems[name] == "" {
			problems[name] = fmt.Sprintf("provider %s is not available: %s", name, problem)
		}
	}
	if m.DockerDisabled && !m.hasDeployment(DockerProvider) {
		problems[DockerProvider] = "provider " + DockerProvider + " is switched off by --disable; start with --disable=none, or install another provider of its kinds"
	}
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
