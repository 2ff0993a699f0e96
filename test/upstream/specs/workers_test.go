// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"bytes"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cluster-api/test/e2e"
)

func TestMachineDeploymentScale(t *testing.T) {
	run(t, needs{containers: true}, func(s *suite) {
		s.expectFilledSelectors()
		e2e.MachineDeploymentScaleSpec(s.ctx, func() e2e.MachineDeploymentScaleSpecInput {
			return e2e.MachineDeploymentScaleSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
			}
		})
	})
}

func TestMachineDeploymentRemediation(t *testing.T) {
	run(t, needs{containers: true}, func(s *suite) {
		e2e.MachineDeploymentRemediationSpec(s.ctx, func() e2e.MachineDeploymentRemediationSpecInput {
			return e2e.MachineDeploymentRemediationSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
			}
		})
	})
}

func TestKCPAndMachineDeploymentRollout(t *testing.T) {
	run(t, needs{containers: true}, func(s *suite) {
		s.expectFilledSelectors()
		e2e.KCPAndMachineDeploymentRolloutSpec(s.ctx, func() e2e.KCPAndMachineDeploymentRolloutSpecInput {
			return e2e.KCPAndMachineDeploymentRolloutSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts, Flavor: "kcp-md-taints",
			}
		})
	})
}

func TestMachinePool(t *testing.T) {
	run(t, needs{containers: true}, func(s *suite) {
		e2e.MachinePoolSpec(s.ctx, func() e2e.MachinePoolInput {
			return e2e.MachinePoolInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
			}
		})
	})
}

func TestClusterUpgradeConformance(t *testing.T) {
	upgradeWithoutConformance(t, needs{containers: true, timeout: 10 * time.Minute}, "topology", 1)
}

// TestClusterUpgradeScaleIn removes each machine of the control plane before it adds the next.
func TestClusterUpgradeScaleIn(t *testing.T) {
	// The class has a stray quote after maxSurge. Cluster API reads any text that is no number as 0; Slipway refuses it.
	removeQuote := func(_ string, object *unstructured.Unstructured) {
		text, err := object.MarshalJSON()
		must(t, err, object.UnmarshalJSON(bytes.ReplaceAll(text, []byte(`.kubeadmControlPlaneMaxSurge }}\"`), []byte(".kubeadmControlPlaneMaxSurge }}"))))
	}
	upgradeWithoutConformance(t, needs{edit: removeQuote, timeout: 5 * time.Minute}, "kcp-scale-in", 3)
}

// upgradeWithoutConformance omits the spec's last step, which needs the conformance image.
func upgradeWithoutConformance(t *testing.T, n needs, flavor string, controlPlanes int64) {
	run(t, n, func(s *suite) {
		e2e.ClusterUpgradeConformanceSpec(s.ctx, func() e2e.ClusterUpgradeConformanceSpecInput {
			return e2e.ClusterUpgradeConformanceSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				Flavor: &flavor, ControlPlaneMachineCount: &controlPlanes, WorkerMachineCount: new(int64(1)), SkipConformanceTests: true,
			}
		})
	})
}
