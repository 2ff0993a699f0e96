// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"testing"

	"sigs.k8s.io/cluster-api/test/e2e"
)

func TestQuickStartIgnition(t *testing.T) {
	run(t, needs{containers: true}, func(s *suite) {
		e2e.QuickStartSpec(s.ctx, func() e2e.QuickStartSpecInput {
			return e2e.QuickStartSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts, Flavor: new("ignition"),
			}
		})
	})
}
