// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/extensionconfig"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// partExtensions is switched off by disableMissingExtensions only. Without an ExtensionConfig, it costs one watch.
const partExtensions = "extensions"

// extensionControllers are not among the core controllers, because forecasts use the handlers that are known.
func extensionControllers(options cli.ControllerOptions) []registeredController {
	if options.Disabled.Has(cli.PartCore) || options.Disabled.Has(partExtensions) {
		return nil
	}
	return []registeredController{register(extensionconfig.Controller())}
}

func disableMissingExtensions(ctx context.Context, known *runtime.Scheme, options *cli.ControllerOptions) error {
	if options.Disabled.Has(cli.PartCore) {
		return nil
	}
	return disableMissing(ctx, known, options, partExtensions, "the client of runtime extensions", &runtimev1.ExtensionConfigList{})
}

// addExtensions adds the client of runtime extensions to the operators of an engine that has not started, and the discovery.
func addExtensions(ctx context.Context, mgr manager.Manager, e *engine.Engine, operators map[string]engine.Operator, options cli.ControllerOptions) error {
	discovery := extensionControllers(options)
	if len(discovery) == 0 {
		return nil
	}
	transport := &extensions.HTTPS{Services: mgr.GetAPIReader()}
	calls := extensions.New(ctx, extensions.Options{Configs: mgr.GetCache(), Namespaces: mgr.GetAPIReader(), Transport: transport.Send, Now: time.Now})
	operators[hooks.System] = calls
	informer, err := mgr.GetCache().GetInformer(ctx, &runtimev1.ExtensionConfig{}, cache.BlockUntilSynced(false))
	if err != nil {
		return fmt.Errorf("watch ExtensionConfigs: %w", err)
	}
	changed := func(any) { calls.ConfigsChanged() }
	_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{AddFunc: changed, UpdateFunc: func(_, o any) { changed(o) }, DeleteFunc: changed})
	return errors.Join(err, discovery[0].add(e))
}

// extensionRules are for controllers with rights in some namespaces only: an ExtensionConfig has no namespace.
func extensionRules() []rbacv1.PolicyRule {
	group := []string{runtimev1.GroupVersion.Group}
	return []rbacv1.PolicyRule{
		{APIGroups: group, Resources: []string{"extensionconfigs"}, Verbs: []string{"get", "list", "watch"}},
		{APIGroups: group, Resources: []string{"extensionconfigs/status"}, Verbs: []string{"patch"}},
	}
}
