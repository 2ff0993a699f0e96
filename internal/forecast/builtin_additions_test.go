// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/disclosure"
)

func clusterWithVariables(class, variables string) string {
	return strings.Replace(builtinCluster(class), "classRef:", "variables: ["+variables+"], classRef:", 1)
}

func (s *Simulator) reconciled() string {
	for _, condition := range conditionsIn(s.find(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind).GroupKind(), demoKey.Name)) {
		if condition.Type == clusterv1.TopologyReconciledCondition {
			return string(condition.Status) + ": " + condition.Message
		}
	}
	return ""
}

func TestEarlierClassGetsItsAdditions(t *testing.T) {
	s := newSimulatorWith(t, Options{Controllers: watchfulControllers()})
	for _, object := range builtin.Objects("default", builtin.Containers) {
		if class := (&clusterv1.ClusterClass{}); object.GetKind() == clusterv1.ClusterClassKind && fromUnstructured(object, class) {
			spec, released := object.Object["spec"].(map[string]any), builtin.WithoutAdditions(class)
			spec["variables"], spec["patches"] = spec["variables"].([]any)[:len(released.Variables)], spec["patches"].([]any)[:len(released.Patches)]
			object.SetAnnotations(map[string]string{waves.MaxChangingAnnotation: "1"})
		}
		if err := s.Store.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
	class := func() *unstructured.Unstructured {
		return s.find(clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind).GroupKind(), builtin.Containers)
	}
	s.forceApply(t, builtinCluster(builtin.Containers))
	s.run(t)
	before, actions := class().DeepCopy(), len(s.Actions())
	s.forceApply(t, clusterWithVariables(builtin.Containers, "{name: certificateRenewalDays, value: 45}"))
	s.run(t)
	controlPlane := s.Store.All(schema.GroupKind{Group: "controlplane.cluster.x-k8s.io", Kind: "KubeadmControlPlane"})[0]
	if days, _, _ := unstructured.NestedInt64(controlPlane.Object, "spec", "rollout", "before", "certificatesExpiryDays"); days != 45 {
		t.Errorf("the control plane has %d days: %s", days, s.reconciled())
	}
	after := class()
	if before.GetGeneration() != 1 || after.GetGeneration() != 2 || !disclosure.IsPublic(after, "sysctls") {
		t.Errorf("the class had the generation %d, and has %d with %v", before.GetGeneration(), after.GetGeneration(), after.GetAnnotations())
	}
	const revisions = topology.RecordedRevisionsAnnotation
	if was, is := before.GetAnnotations()[revisions], after.GetAnnotations()[revisions]; was != is || was == "" {
		t.Errorf("the revisions were %q, and are %q", was, is)
	}
	if changes := fmt.Sprint(s.machineActionsSince(actions)); strings.Contains(changes, "Machine ") {
		t.Errorf("machines change: %s", changes)
	}
}

func TestKubeProxyIsChosenAtCreation(t *testing.T) {
	const off = "{name: kubeProxy, value: false}"
	const ownNetwork = "{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {namespace: default, name: a}, " +
		"spec: {clusterName: demo, network: {provider: None}}}"
	s := newSimulatorWith(t, Options{Controllers: watchfulControllers()})
	expect := func(manifest, want string) {
		t.Helper()
		s.forceApply(t, manifest)
		s.run(t)
		if got := s.reconciled(); !strings.Contains(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
	expect(clusterWithVariables(builtin.Containers, off), "needs kube-proxy")
	if created := s.Store.All(schema.GroupKind{Group: "controlplane.cluster.x-k8s.io", Kind: "KubeadmControlPlane"}); len(created) > 0 {
		t.Fatal("the refused Cluster has a control plane")
	}
	expect(ownNetwork, "True")
	expect(builtinCluster(builtin.Containers), "set it to false")

	s = runningCluster(t, builtin.Memory)
	expect(clusterWithVariables(builtin.Memory, off), "cannot change after the creation")
	expect(clusterWithVariables(builtin.Memory, "{name: kubeProxy, value: true}"), "True")
}

func TestAFlagMayNameAFileThatAnEditedClassMounts(t *testing.T) {
	const variables = "{name: kubeletFlags, value: {image-credential-provider-config: /etc/provider.yaml}}"
	const patch = `{name: mounts, definitions: [{selector: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerMachineTemplate,
  matchResources: {controlPlane: true, machineDeploymentClass: {names: [worker]}}},
  jsonPatches: [{op: add, path: /spec/template/spec/extraMounts, value: [{hostPath: /srv/provider.yaml, containerPath: /etc/provider.yaml}]}]}]}`
	for mounts, want := range map[bool]string{false: "the machines do not have this file", true: "True"} {
		s := newSimulatorWith(t, Options{Controllers: watchfulControllers()})
		for _, object := range builtin.Objects("default", builtin.Containers) {
			if object.GetKind() == clusterv1.ClusterClassKind && mounts {
				var own map[string]any
				if err := yaml.Unmarshal([]byte(patch), &own); err != nil {
					t.Fatal(err)
				}
				spec := object.Object["spec"].(map[string]any)
				spec["patches"] = append(spec["patches"].([]any), own)
			}
			if err := s.Store.Create(t.Context(), object); err != nil {
				t.Fatal(err)
			}
		}
		s.forceApply(t, clusterWithVariables(builtin.Containers, variables))
		s.run(t)
		if got := s.reconciled(); !strings.Contains(got, want) {
			t.Errorf("with mounts %t: got %s", mounts, got)
		}
	}
}
