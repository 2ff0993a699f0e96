// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/version"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// inspectExtensions reports the extensions that Slipway treats differently. The forecast misses that, because it has no changes of users.
func (o Options) inspectExtensions(ctx context.Context, report *Report) error {
	objects, err := list(ctx, o.Client, runtimev1.GroupVersion.WithKind(runtimev1.ExtensionConfigKind))
	for _, object := range objects {
		config := &runtimev1.ExtensionConfig{}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, config); err != nil {
			return fmt.Errorf("read %s: %w", referenceOf(object), err)
		}
		if !hooks.IsDiscovered(config) {
			report.Obstacles = append(report.Obstacles, fmt.Sprintf("%s has never listed its handlers, so Slipway would stop the creation, upgrade "+
				"and deletion of Clusters with a class: repair the extension, or delete the object", referenceOf(object)))
		}
		if slices.ContainsFunc(config.Status.Handlers, func(h runtimev1.ExtensionHandler) bool { return h.RequestHook.Hook == string(hooks.UpdateMachine) }) {
			report.Warnings = append(report.Warnings, fmt.Sprintf("%s updates Machines in place. Slipway uses it where ClusterSettings have behavior: %s, "+
				"which this command sets only in the namespaces that have Clusters now", referenceOf(object), effective.LikeClusterAPI))
		}
		if slices.ContainsFunc(report.Providers, sendsV1Beta1) && slices.ContainsFunc(config.Status.Handlers, getsCluster) {
			report.Warnings = append(report.Warnings, fmt.Sprintf("%s gets Clusters in v1beta1, and Slipway sends v1beta2, in which it may not find the class "+
				"and the references: update it to a release for Cluster API v1.13 or later", referenceOf(object)))
		}
	}
	return err
}

// sendsV1Beta1 goes by the release, because the hooks kept their API version when the Cluster in them changed.
func sendsV1Beta1(m Manager) bool {
	found, err := version.ParseGeneric(m.Version)
	return m.Provider == coreProvider && err == nil && found.LessThan(version.MajorMinor(1, 13))
}

func getsCluster(handler runtimev1.ExtensionHandler) bool {
	return slices.Contains(hooks.Lifecycle, hooks.Hook(handler.RequestHook.Hook))
}
