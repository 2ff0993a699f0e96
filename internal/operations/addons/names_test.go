// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"testing"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/nodeimage"
)

// The model repeats these names. With another provisioner, for example, no volume would hold its Machine.
func TestModelAgreesWithManifestsAndImages(t *testing.T) {
	for model, other := range map[string]string{
		volumes.Provisioner: manifests.Provisioner, addons.Label: manifests.Label, addons.SeriesLabel: nodeimage.AddonsLabel,
		"slipway.dev/network:" + addons.PoliciesTag: network.PoliciesImage,
	} {
		if model != other {
			t.Errorf("the model has %s, want %s", model, other)
		}
	}
}
