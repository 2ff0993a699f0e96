// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"testing"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

func TestUpgradeRemovesNoHook(t *testing.T) {
	var effect ReleaseEffect
	effect.compare(helm.Rendered{Deployed: `---
{apiVersion: v1, kind: ConfigMap, metadata: {name: hook, annotations: {helm.sh/hook: pre-upgrade}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: plain}}`}, "default")
	if len(effect.Removed) != 1 || effect.Removed[0] != "ConfigMap plain" {
		t.Errorf("got %+v", effect)
	}
}
