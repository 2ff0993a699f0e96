// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

func TestRemaining(t *testing.T) {
	const complete = `
cluster:
  metadata: {generation: 2}
  spec: {topology: {classRef: {name: c}}}
  status:
    workers: {desiredReplicas: 1, replicas: 1, availableReplicas: 1}
    conditions: [{type: TopologyReconciled, status: "True", observedGeneration: 2}, {type: Available, status: "True"},
      {type: Paused, status: "False"}, {type: AddonsReady, status: "True"}]
deployments: [{metadata: {generation: 3}, status: {conditions: [{type: Reconciling, status: "False", observedGeneration: 3}]}}]
pools: [{metadata: {generation: 4}, status: {conditions: [{type: Reconciling, status: "False", observedGeneration: 4}]}}]
managed: {apiVersion: a/v1, kind: Managed, metadata: {generation: 5}, spec: {version: v1.37}, status: {observedGeneration: 5, version: v1.37.1}}`
	for _, c := range []struct {
		old, changed string
		done         bool
	}{
		{"", "", true},
		{"observedGeneration: 5,", "", true},
		{`Reconciled, status: "True"`, `Reconciled, status: "False", reason: MachineDeploymentsUpgradeDeferred`, true},
		{`Reconciled, status: "True"`, `Reconciled, status: "False"`, false},
		{`Available, status: "True"`, `Available, status: Unknown`, false},
		{`Paused, status: "False"`, `Paused, status: "True"`, false},
		{`AddonsReady, status: "True"`, `AddonsReady, status: "False"`, false},
		{`Reconciling, status: "False"`, `Reconciling, status: "True"`, false},
		{"generation: 2", "generation: 9", false}, {"generation: 3", "generation: 9", false},
		{"generation: 4", "generation: 9", false}, {"generation: 5", "generation: 9", false},
		{"availableReplicas: 1", "availableReplicas: 0", false}, {"v1.37.1", "v1.36.1", false},
	} {
		var read struct {
			Cluster     *clusterv1.Cluster
			Deployments []*clusterv1.MachineDeployment
			Pools       []*clusterv1.MachinePool
			Managed     *unstructured.Unstructured
		}
		if err := yaml.Unmarshal([]byte(strings.Replace(complete, c.old, c.changed, 1)), &read); err != nil {
			t.Fatal(err)
		}
		s := Snapshot{Cluster: read.Cluster, Deployments: read.Deployments, Pools: read.Pools}
		s.ControlPlane.Object = &contract.Object{Unstructured: read.Managed}
		if got := remaining(s, s.Cluster.Status); (got == "") != c.done {
			t.Errorf("with %q for %q: got %q", c.changed, c.old, got)
		}
	}
}
