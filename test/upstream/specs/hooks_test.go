// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilversion "k8s.io/apimachinery/pkg/util/version"
	clusterctlcluster "sigs.k8s.io/cluster-api/cmd/clusterctl/client/cluster"
	"sigs.k8s.io/cluster-api/test/e2e"
	"sigs.k8s.io/cluster-api/test/framework"
	"sigs.k8s.io/cluster-api/test/infrastructure/kind"
)

func TestClusterUpgradeWithRuntimeSDK(t *testing.T) { upgradeWithHooks(t, false) }

// TestClusterUpgradeWithRuntimeSDKChained crosses several minor versions, with a class in another namespace.
func TestClusterUpgradeWithRuntimeSDKChained(t *testing.T) { upgradeWithHooks(t, true) }

func upgradeWithHooks(t *testing.T, chained bool) {
	// The extension plans upgrades only to releases for which it knows an image of kind.
	known := kind.GetKubernetesVersions()
	edit := func(_ string, object *unstructured.Unstructured) {
		// The spec would write them with an old resource version, and the status of a class changes with its Clusters.
		if chained && object.GetKind() == "ClusterClass" {
			must(t, unstructured.SetNestedStringSlice(object.Object, known, "spec", "kubernetesVersions"))
		}
	}
	target := utilversion.MustParse(known[len(known)-1])
	variables := map[string]string{
		e2e.KubernetesVersionUpgradeTo: known[len(known)-1], e2e.KubernetesVersionUpgradeFrom: fmt.Sprintf("v1.%d.0", target.Minor()-1),
	}
	run(t, needs{extension: true, likeClusterAPI: true, edit: edit, variables: variables}, func(s *suite) {
		e2e.ClusterUpgradeWithRuntimeSDKSpec(s.ctx, func() e2e.ClusterUpgradeWithRuntimeSDKSpecInput {
			input := e2e.ClusterUpgradeWithRuntimeSDKSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				Flavor: new("in-memory-topology"), ExtensionServiceNamespace: extensionNamespace, ExtensionServiceName: extensionService,
				DeployClusterClassInSeparateNamespace: chained,
				PostUpgrade: func(proxy framework.ClusterProxy, namespace, cluster string) {
					framework.ValidateResourceVersionStable(s.ctx, framework.ValidateResourceVersionStableInput{
						ClusterProxy: proxy, Namespace: namespace, OwnerGraphFilterFunction: clusterctlcluster.FilterClusterObjectsWithNameFilter(cluster),
						WaitToBecomeStable: s.config.GetIntervals("default", "wait-resource-versions-become-stable"),
						WaitToRemainStable: s.config.GetIntervals("default", "wait-resource-versions-remain-stable"),
					})
				},
			}
			if chained {
				input.KubernetesVersionFrom = s.config.MustGetVariable(e2e.KubernetesVersionChainedUpgradeFrom)
			}
			return input
		})
	})
}

func TestClusterInPlaceUpdate(t *testing.T) {
	run(t, needs{extension: true, likeClusterAPI: true, timeout: 5 * time.Minute}, func(s *suite) {
		e2e.ClusterInPlaceUpdateSpec(s.ctx, func() e2e.ClusterInPlaceUpdateSpecInput {
			return e2e.ClusterInPlaceUpdateSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				Flavor: new("in-memory-topology"), ExtensionServiceNamespace: extensionNamespace, ExtensionServiceName: extensionService,
				ClusterctlVariables: map[string]string{"KUBEADM_CONTROL_PLANE_MAX_SURGE": "0", "MD_MAX_SURGE": "1", "MD_MAX_UNAVAILABLE": "1"},
			}
		})
	})
}
