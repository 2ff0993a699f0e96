// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hooks"
	"github.com/slipway-project/slipway/internal/model/inplace"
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
			report.Warnings = append(report.Warnings, fmt.Sprintf("%s updates Machines in place. Slipway replaces them instead, unless their "+
				"control plane or MachineDeployment has the annotation %s=%s", referenceOf(object), inplace.StrategyAnnotation, inplace.IfPossible))
		}
	}
	return err
}
