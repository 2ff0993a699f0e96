// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/clustersettings"
)

// partSettings is switched off by disableMissingSettings only.
const partSettings = "settings"

func settingsControllers(forecast bool) []registeredController {
	return []registeredController{register(clustersettings.Controller(forecast)), register(clustersettings.ClusterController())}
}

func disableMissingSettings(ctx context.Context, known *runtime.Scheme, options *cli.ControllerOptions) error {
	return disableMissing(ctx, known, options, partSettings, "the controller for ClusterSettings and built-in classes", &configv1.ClusterSettingsList{})
}
