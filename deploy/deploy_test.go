// SPDX-License-Identifier: Apache-2.0

package deploy_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/deploy"
)

func TestCRDs(t *testing.T) {
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	kinds := map[string]bool{}
	for _, definition := range definitions {
		kinds[definition.Spec.Names.Kind] = true
		if want := definition.Spec.Names.Plural + "." + definition.Spec.Group; definition.Name != want {
			t.Errorf("CRD %s should have the name %s", definition.Name, want)
		}
	}
	for _, kind := range []string{
		"Cluster", "Machine", "MachineSet", "MachineDeployment", "MachinePool", "MachineDrainRule", "MachineHealthCheck", "KubeadmConfig", "KubeadmConfigTemplate",
		"KubeadmControlPlane", "KubeadmControlPlaneTemplate", "ClusterResourceSet", "ClusterResourceSetBinding",
		"DockerCluster", "DockerClusterTemplate", "DockerMachine", "DockerMachineTemplate",
		"Host", "HostCluster", "HostClusterTemplate", "HostMachine", "HostMachineTemplate", "EtcdSnapshotPolicy",
	} {
		if !kinds[kind] {
			t.Errorf("no CRD for kind %s", kind)
		}
	}

	// Changes by one caller do not affect others.
	definitions[0].Name = "changed"
	again, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	if again[0].Name == "changed" {
		t.Error("callers share values")
	}
}

// kustomization.yaml lists all generated files; Kustomize has no patterns.
// clusterctl move lists the CRDs with its label. It moves objects that a Cluster owns, and all objects of a CRD with the label for moves.
func TestLabelsOfTheKindsForHosts(t *testing.T) {
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	for _, definition := range definitions {
		if definition.Spec.Group != "infrastructure.slipway.dev" {
			continue
		}
		_, listed := definition.Labels["clusterctl.cluster.x-k8s.io"]
		_, unowned := definition.Labels["clusterctl.cluster.x-k8s.io/move"]
		kind := definition.Spec.Names.Kind
		if !listed || unowned != (kind == "Host" || strings.HasSuffix(kind, "Template")) ||
			definition.Labels["cluster.x-k8s.io/v1beta2"] != definition.Spec.Versions[0].Name {
			t.Errorf("CRD %s has the labels %v", definition.Name, definition.Labels)
		}
	}
}

func TestKustomizationIsComplete(t *testing.T) {
	text, err := os.ReadFile("kustomization.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var list struct{ Resources []string }
	if err := yaml.Unmarshal(text, &list); err != nil {
		t.Fatal(err)
	}
	for _, pattern := range []string{"crds/*.yaml", "inventory/*.yaml", "rbac/*.yaml", "controllers/*.yaml"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %v, %v", pattern, files, err)
		}
		for _, file := range files {
			if !slices.Contains(list.Resources, filepath.ToSlash(file)) {
				t.Errorf("kustomization.yaml does not list %s", file)
			}
		}
	}
}
