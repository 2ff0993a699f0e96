// SPDX-License-Identifier: Apache-2.0

package extensions

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// labelsLifetime makes the hooks of one reconcile share a read of their namespace.
const labelsLifetime = time.Second

// Handlers implements engine.Extensions. An extension that has never answered is an error: after a move or a restore, its hooks
// would otherwise be skipped until the discovery.
func (c *Client) Handlers(ctx context.Context, hook hooks.Hook, namespace string) (handlers []hooks.Handler, incomplete error) {
	configs := &runtimev1.ExtensionConfigList{}
	if err := c.options.Configs.List(ctx, configs, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list ExtensionConfigs: %w", err)
	}
	slices.SortFunc(configs.Items, func(a, b runtimev1.ExtensionConfig) int { return cmp.Compare(a.Name, b.Name) })
	for i := range configs.Items {
		config := &configs.Items[i]
		var own []hooks.Handler
		for _, listed := range config.Status.Handlers {
			if listed.RequestHook.Hook == string(hook) {
				own = append(own, hooks.HandlerOf(config, listed))
			}
		}
		known := hooks.IsDiscovered(config)
		if config.DeletionTimestamp != nil || known && len(own) == 0 {
			continue
		}
		switch selected, err := c.selects(ctx, config.Spec.NamespaceSelector, namespace); {
		case err != nil:
			incomplete = fmt.Errorf("spec.namespaceSelector of ExtensionConfig %s: %w", config.Name, err)
		case selected && !known:
			incomplete = fmt.Errorf("extension %s has not listed its handlers: see slipway why extensionconfig/%[1]s", config.Name)
		case selected:
			handlers = append(handlers, own...)
		}
	}
	slices.SortFunc(handlers, func(a, b hooks.Handler) int { return cmp.Compare(a.Name, b.Name) })
	return handlers, incomplete
}

func (c *Client) selects(ctx context.Context, from *metav1.LabelSelector, name string) (bool, error) {
	if from == nil {
		return true, nil
	}
	selector, err := metav1.LabelSelectorAsSelector(from)
	if err != nil {
		return false, err
	}
	requirements, _ := selector.Requirements()
	if !slices.ContainsFunc(requirements, func(r labels.Requirement) bool { return r.Key() != corev1.LabelMetadataName }) {
		return selector.Matches(labels.Set{corev1.LabelMetadataName: name}), nil
	}
	c.mu.Lock()
	known := c.labels[name]
	c.mu.Unlock()
	if now := c.options.Now(); now.Sub(known.At) > labelsLifetime {
		namespace := &corev1.Namespace{}
		if err := c.options.Namespaces.Get(ctx, client.ObjectKey{Name: name}, namespace); err != nil {
			return false, err
		}
		known = plan.KnownValue(labels.Set(namespace.Labels), now)
		c.mu.Lock()
		if now.Sub(c.swept) > time.Minute {
			c.swept = now
			clear(c.labels)
		}
		c.labels[name] = known
		c.mu.Unlock()
	}
	return selector.Matches(known.Value), nil
}
