// SPDX-License-Identifier: Apache-2.0

package move

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

var extensionKind = runtimev1.GroupVersion.WithKind(runtimev1.ExtensionConfigKind)

// unknownHandlers is not the name of a handler.
const unknownHandlers = "?"

// checkExtensions refuses a Cluster that would lose a hook. Extensions are installed like providers: a copy of an ExtensionConfig
// would name a server that the target may lack, and apply to its other clusters.
func (m *mover) checkExtensions(ctx context.Context, root *object) error {
	if !is(root, clusterKind) || m.Source == nil {
		return nil
	}
	for _, config := range m.source.objects {
		if config.GetNamespace() != "" || !is(config, extensionKind) {
			continue
		}
		used, errSource := handlersFor(ctx, m.Source, config, root)
		offered, errTarget := handlersFor(ctx, m.Target, m.target.byKey[keyOf(config)], root)
		if err := cmp.Or(errSource, errTarget); err != nil {
			return err
		}
		if slices.Contains(used, unknownHandlers) {
			return refusef("%s has not listed its handlers, so the target may lack some; repair the extension, or delete that object", refTo(config))
		}
		for _, handler := range used {
			if !slices.Contains(offered, handler) {
				return refusef("the target lacks the handler %s for namespace %s; install the extension there, with an ExtensionConfig %s that selects the namespace",
					handler, root.GetNamespace(), config.GetName())
			}
		}
	}
	return m.checkNewHooks(ctx, root)
}

// checkNewHooks refuses a Cluster for which the target would call further handlers. Patches and the like are called only if its class names them.
func (m *mover) checkNewHooks(ctx context.Context, root *object) error {
	for _, config := range m.target.objects {
		if config.GetNamespace() != "" { // these are sorted last
			break
		}
		if !is(config, extensionKind) {
			continue
		}
		used, errSource := handlersFor(ctx, m.Source, m.source.byKey[keyOf(config)], root)
		offered, errTarget := handlersFor(ctx, m.Target, config, root)
		if err := cmp.Or(errSource, errTarget); err != nil {
			return err
		}
		for _, handler := range typed[runtimev1.ExtensionConfig](config).Status.Handlers {
			hook := handler.RequestHook.Hook
			unasked := strings.HasPrefix(hook, "Before") || strings.HasPrefix(hook, "After") || strings.Contains(hook, string(hooks.UpdateMachine))
			if unasked && slices.Contains(offered, handler.Name) && !slices.Contains(used, handler.Name) {
				return m.refuseChange("the target would begin to call the handler %s for it; narrow the namespaceSelector of %s there", handler.Name, refTo(config))
			}
		}
	}
	return nil
}

// handlersFor returns the handlers of an ExtensionConfig, which may be nil, that one side may call for a Cluster.
func handlersFor(ctx context.Context, side client.Client, from, cluster *object) (names []string, err error) {
	if from == nil {
		return nil, nil
	}
	config := &runtimev1.ExtensionConfig{}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(from.Object, config); err != nil {
		return nil, fmt.Errorf("read %s: %w", refTo(from), err)
	}
	selector, err := metav1.LabelSelectorAsSelector(cmp.Or(config.Spec.NamespaceSelector, &metav1.LabelSelector{}))
	if err != nil {
		return nil, refusef("correct spec.namespaceSelector of %s: %v", refTo(from), err)
	}
	has := labels.Set{corev1.LabelMetadataName: cluster.GetNamespace()} // a move creates namespaces without other labels
	if !selector.Empty() {
		if namespace, err := get(ctx, side, named(namespaceKind, "", cluster.GetNamespace())); err == nil {
			has = namespace.GetLabels()
		} else if !apierrors.IsNotFound(err) {
			return nil, err
		}
	}
	ofClass := field(cluster.Object, "spec", "topology") != nil
	if ofClass && selector.Matches(has) && !hooks.IsDiscovered(config) {
		return []string{unknownHandlers}, nil
	}
	for _, handler := range config.Status.Handlers {
		applies := ofClass || strings.Contains(handler.RequestHook.Hook, string(hooks.UpdateMachine))
		if applies && selector.Matches(has) {
			names = append(names, handler.Name)
		}
	}
	return names, nil
}
