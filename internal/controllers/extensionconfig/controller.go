// SPDX-License-Identifier: Apache-2.0

package extensionconfig

import (
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
)

// Controller returns the ExtensionConfig controller.
func Controller() engine.Controller[Snapshot, runtimev1.ExtensionConfigStatus] {
	return engine.Controller[Snapshot, runtimev1.ExtensionConfigStatus]{
		Name: "extensionconfig", Kind: kind,
		Inputs: []engine.Input{
			engine.For(&runtimev1.ExtensionConfig{}), engine.ReadsUncached(&corev1.Secret{}), extensions.Input(),
			// The client of extensions reads these, for all controllers.
			engine.ReadsUncached(&corev1.Namespace{}), engine.ReadsUncached(&corev1.Service{}),
		},
		Outputs: []engine.Output{engine.Writes(kind, "patch", "patch status")},
		Observe: observe,
		Object: func(s Snapshot) client.Object {
			if s.Config == nil {
				return nil
			}
			return s.Config
		},
		Plan: Plan,
	}
}
