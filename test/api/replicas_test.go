// SPDX-License-Identifier: Apache-2.0

package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/test/eventually"
)

func testReplicasPolicies(t *testing.T, s *server) {
	create := func(kind string, fields ...string) func(manager, patch string, subresource ...string) string {
		object := baseObject(t, kind)
		setFields(t, object, fields)
		object.SetLabels(map[string]string{clusterv1.ClusterTopologyOwnedLabel: ""})
		api := s.clientFor(t, object, metav1.NamespaceDefault)
		if _, err := api.Apply(t.Context(), object.GetName(), object, metav1.ApplyOptions{FieldManager: topology.FieldManager}); err != nil {
			t.Fatal(err)
		}
		return func(manager, patch string, subresource ...string) string {
			options := metav1.PatchOptions{FieldManager: manager}
			if !slices.Contains(subresource, "status") {
				options.DryRun = []string{metav1.DryRunAll}
			}
			s.warnings = nil
			if _, err := api.Patch(t.Context(), object.GetName(), types.MergePatchType, []byte(patch), options, subresource...); err != nil {
				t.Fatal(err)
			}
			return strings.Join(s.warnings, "\n")
		}
	}
	const groups = "[{name: fixed, class: w, replicas: 1}, {name: free, class: w}]"
	create("Cluster", "metadata.name=classy",
		"spec.controlPlaneRef={apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: classy-fixed-abcde}",
		"spec.topology={classRef: {name: c}, version: v1.37.1, controlPlane: {replicas: 1}, workers: {machineDeployments: "+groups+", machinePools: "+groups+"}}")
	for kind, number := range map[string]int{"KubeadmControlPlane": 3, "MachineDeployment": 0, "MachinePool": 2} {
		fixed, free := create(kind, "metadata.name=classy-fixed-abcde", "spec.replicas=1"), create(kind, "metadata.name=classy-free-abcde", "spec.replicas=")
		if kind == "MachineDeployment" {
			const status = `{"status":{"selector":"cluster.x-k8s.io/cluster-name=classy,topology.cluster.x-k8s.io/deployment-name=%s"}}`
			fixed("controller", fmt.Sprintf(status, "fixed"), "status")
			free("controller", fmt.Sprintf(status, "free"), "status")
		}
		patch := fmt.Sprintf(`{"spec":{"replicas":%d}}`, number)
		want := fmt.Sprintf("slipway scale %ss/classy-fixed-abcde -n default --replicas %d", strings.ToLower(kind), number)
		eventually.True(t, "scale warns: "+want, func() bool { return strings.HasSuffix(fixed("kubectl", patch, "scale"), want) })
		eventually.True(t, "patch warns: "+want, func() bool { return strings.HasSuffix(fixed("kubectl", patch), want) })
		if got := free("kubectl", patch, "scale") + free("kubectl", patch) + fixed(topology.FieldManager, patch) +
			fixed("kubectl", `{"spec":{"replicas":1}}`, "scale") + fixed("kubectl", `{"metadata":{"labels":{"a":"b"}}}`); got != "" {
			t.Errorf("%s: got a warning for a change that stays: %s", kind, got)
		}
	}
}
