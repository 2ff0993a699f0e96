// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"maps"
	"strings"
	"testing"

	clusterv1 "sigs.k8s.io/cluster-api/api/core/v1beta2"
	"sigs.k8s.io/cluster-api/test/e2e"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestClusterClassChanges(t *testing.T) {
	run(t, needs{extension: true}, func(s *suite) {
		e2e.ClusterClassChangesSpec(s.ctx, func() e2e.ClusterClassChangesSpecInput {
			return e2e.ClusterClassChangesSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				ExtensionServiceNamespace: extensionNamespace, ExtensionServiceName: extensionService, Flavor: "in-memory-topology",
				ModifyControlPlaneFields:                             map[string]any{"spec.kubeadmConfigSpec.verbosity": int64(3)},
				ModifyMachineDeploymentBootstrapConfigTemplateFields: map[string]any{"spec.template.spec.verbosity": int64(3)},
				ModifyMachineDeploymentInfrastructureMachineTemplateFields: map[string]any{
					"spec.template.spec.backend.inMemory.vm.provisioning.startupDuration": "3s",
				},
			}
		})
	})
}

func TestClusterClassRollout(t *testing.T) {
	run(t, needs{extension: true}, func(s *suite) {
		e2e.ClusterClassRolloutSpec(s.ctx, func() e2e.ClusterClassRolloutSpecInput {
			return e2e.ClusterClassRolloutSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				ExtensionServiceNamespace: extensionNamespace, ExtensionServiceName: extensionService, Flavor: "in-memory-topology",
				FilterMetadataBeforeValidation: withoutAddedMetadata,
			}
		})
	})
}

// withoutAddedMetadata leaves out the keys of the test extension, as Cluster API's own run does, and the annotations that docs/from-cluster-api.md names.
func withoutAddedMetadata(object client.Object) clusterv1.ObjectMeta {
	labels, annotations := maps.Clone(object.GetLabels()), maps.Clone(object.GetAnnotations())
	_, isMachine := object.(*clusterv1.Machine)
	delete(labels, "top-level-label-1")
	maps.DeleteFunc(annotations, func(key, _ string) bool {
		return key == "top-level-annotation-1" || strings.HasPrefix(key, "slipway.dev/") || isMachine && key == clusterv1.MachineCertificatesExpiryDateAnnotation
	})
	return clusterv1.ObjectMeta{Labels: labels, Annotations: annotations}
}

func TestScale(t *testing.T) {
	// The extension plans upgrades only to releases for which it knows an image of kind.
	versions := map[string]string{e2e.KubernetesVersionUpgradeFrom: "v1.36.4", e2e.KubernetesVersionUpgradeTo: "v1.37.0"}
	run(t, needs{extension: true, variables: versions}, func(s *suite) {
		e2e.ScaleSpec(s.ctx, func() e2e.ScaleSpecInput {
			return e2e.ScaleSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				ExtensionServiceNamespace: extensionNamespace, ExtensionServiceName: extensionService, Flavor: new("in-memory-scale"),
				ClusterCount: new(int64(3)), Concurrency: new(int64(3)), WorkerPerMachineDeploymentCount: new(int64(1)),
				ClusterClassName: "in-memory", AdditionalClusterClassCount: new(int64(1)), FailFast: true,
			}
		})
	})
}
