// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clusterv1 "sigs.k8s.io/cluster-api/api/core/v1beta2"
	"sigs.k8s.io/cluster-api/cmd/clusterctl/client/cluster"
	"sigs.k8s.io/cluster-api/test/e2e"
	"sigs.k8s.io/cluster-api/test/framework"
)

func TestQuickStart(t *testing.T)          { quickStartWithChecks(t, "") }
func TestQuickStartWithClass(t *testing.T) { quickStartWithChecks(t, "topology") }

func quickStartWithChecks(t *testing.T, flavor string) {
	run(t, needs{containers: true}, func(s *suite) {
		check := func(proxy framework.ClusterProxy, namespace, name string) {
			filter, owners := cluster.FilterClusterObjectsWithNameFilter(name), expectedOwners(flavor != "")
			framework.ValidateOwnerReferencesResilience(s.ctx, proxy, namespace, name, filter, owners)
			framework.ValidateOwnerReferencesOnUpdate(s.ctx, proxy, namespace, name, filter, owners)
			framework.ValidateFinalizersResilience(s.ctx, proxy, namespace, name, filter, expectedFinalizers())
			framework.ValidateResourceVersionStable(s.ctx, framework.ValidateResourceVersionStableInput{
				ClusterProxy: proxy, Namespace: namespace, OwnerGraphFilterFunction: filter,
				WaitToBecomeStable: s.config.GetIntervals("quick-start", "wait-resource-versions-become-stable"),
				WaitToRemainStable: s.config.GetIntervals("quick-start", "wait-resource-versions-remain-stable"),
			})
		}
		e2e.QuickStartSpec(s.ctx, func() e2e.QuickStartSpecInput {
			return e2e.QuickStartSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				Flavor: &flavor, PostMachinesProvisioned: check,
			}
		})
	})
}

// expectedOwners returns Cluster API's assertions, with the differences that docs/from-cluster-api.md explains.
func expectedOwners(withClass bool) map[string]func(types.NamespacedName, []metav1.OwnerReference) error {
	expected := maps.Clone(framework.CoreOwnerReferenceAssertion)
	maps.Copy(expected, framework.ExpOwnerReferenceAssertions)
	maps.Copy(expected, framework.DevInfraOwnerReferenceAssertions(withClass))
	maps.Copy(expected, framework.KubeadmBootstrapOwnerReferenceAssertions)
	maps.Copy(expected, framework.KubeadmControlPlaneOwnerReferenceAssertions(withClass))
	maps.Copy(expected, framework.KubernetesReferenceAssertions)
	differs := func(kind, pattern string, want ...metav1.OwnerReference) {
		otherwise := expected[kind]
		expected[kind] = func(key types.NamespacedName, got []metav1.OwnerReference) error {
			if regexp.MustCompile(pattern).MatchString(key.Name) {
				return framework.HasExactOwners(got, want...)
			}
			return otherwise(key, got)
		}
	}
	owner := func(kind string, controller bool) metav1.OwnerReference {
		return metav1.OwnerReference{APIVersion: clusterv1.GroupVersion.String(), Kind: kind, Controller: &controller}
	}
	differs("ConfigMap", "^cni-")
	differs("ConfigMap", "^default-network$", owner("Cluster", false))
	differs("Secret", "^quick-start-[a-z0-9]+$", owner("ClusterClass", true))
	differs("DevMachinePool", "-mp-0-", owner("MachinePool", true))
	differs("KubeadmConfig", "-mp-0-", owner("MachinePool", true))
	return expected
}

// expectedFinalizers does the same for finalizers. Workers have the same ones with and without a class.
func expectedFinalizers() map[string]func(types.NamespacedName) []string {
	expected := maps.Clone(framework.CoreFinalizersAssertionWithLegacyClusters)
	maps.Copy(expected, framework.KubeadmControlPlaneFinalizersAssertion)
	maps.Copy(expected, framework.ExpFinalizersAssertion)
	own := map[string]string{"MachineHealthCheck": "machinehealthcheck.cluster.x-k8s.io", "ClusterClass": "slipway.dev/clusterclass"}
	for kind := range framework.DevInfraFinalizersAssertion {
		own[kind] = strings.ToLower(kind) + ".infrastructure.cluster.x-k8s.io"
	}
	for kind, finalizer := range own {
		expected[kind] = func(types.NamespacedName) []string { return []string{finalizer} }
	}
	return expected
}

func TestClusterDeletion(t *testing.T) {
	// A phase deletes some kinds and their Machines. The spec delays it with a finalizer on one kind.
	phase := func(held string, kinds ...string) e2e.ClusterDeletionPhase {
		return e2e.ClusterDeletionPhase{
			ObjectFilter: func(object corev1.ObjectReference, owners []metav1.OwnerReference) bool {
				owned := slices.ContainsFunc(owners, func(owner metav1.OwnerReference) bool { return slices.Contains(kinds, owner.Kind) })
				return slices.Contains(kinds, object.Kind) || object.Kind == "Machine" && owned
			},
			BlockingObjectFilter: func(object corev1.ObjectReference, _ []metav1.OwnerReference) bool { return object.Kind == held },
		}
	}
	run(t, needs{containers: true}, func(s *suite) {
		e2e.ClusterDeletionSpec(s.ctx, func() e2e.ClusterDeletionSpecInput {
			return e2e.ClusterDeletionSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts, Flavor: new("topology"),
				ClusterDeletionPhases: []e2e.ClusterDeletionPhase{
					phase("Machine", "MachineDeployment", "MachineSet"), phase("Machine", "KubeadmControlPlane"), phase("DevCluster", "DevCluster"),
				},
			}
		})
	})
}
