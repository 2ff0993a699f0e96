// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"fmt"
	"strings"
	"testing"
)

func TestExtensionsOfEarlierReleases(t *testing.T) {
	const config = `{apiVersion: runtime.cluster.x-k8s.io/v1beta2, kind: ExtensionConfig, metadata: {name: e}, status: {handlers: [{requestHook: {hook: %s}}]}}`
	for _, test := range []struct {
		version, hook string
		warns         bool
	}{{"v1.12.9", "BeforeClusterDelete", true}, {"v1.13.0", "BeforeClusterDelete", false}, {"v1.12.9", "GeneratePatches", false}} {
		c := newCluster(t, fmt.Sprintf(config, test.hook), "v1.14.2", test.version)
		report, err := Inspect(t.Context(), c.Options)
		c.must(err)
		if strings.Contains(fmt.Sprint(report.Warnings), "v1.13 or later") != test.warns {
			t.Errorf("%+v: the warnings are %q", test, report.Warnings)
		}
	}
}
