// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"math"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// MachineDeployments may have been stored before replicas had a maximum.
func TestDesiredReplicasDoNotOverflow(t *testing.T) {
	many := int32(2_000_000_000)
	deployment := &clusterv1.MachineDeployment{Spec: clusterv1.MachineDeploymentSpec{Replicas: &many}}
	got := workerCounters(newState(Snapshot{Cluster: &clusterv1.Cluster{}, Deployments: []*clusterv1.MachineDeployment{deployment, deployment, deployment}}))
	if *got.DesiredReplicas != math.MaxInt32 {
		t.Errorf("three times %d Machines: desired replicas = %d", many, *got.DesiredReplicas)
	}
}

func TestFieldsWithoutEffectReachTheCluster(t *testing.T) {
	machine := func(name, ignored string) *clusterv1.Machine {
		machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: name}}
		provider := &infrav1.DockerMachine{TypeMeta: metav1.TypeMeta{Kind: "DockerMachine"}, ObjectMeta: machine.ObjectMeta}
		provider.Status.Conditions = machines.WithIgnoredFields(conditions.True(clusterv1.ReadyCondition, "Ready", "Ignored: a provider's words"), ignored)
		content, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(provider)
		object := &contract.Object{Unstructured: &unstructured.Unstructured{Object: content}, Contract: contract.V1Beta2}
		machine.Status.Conditions = machines.RepeatIgnoredFields(object)
		return machine
	}
	reported := func(s Snapshot) *metav1.Condition {
		s.Cluster = &clusterv1.Cluster{Spec: clusterv1.ClusterSpec{Topology: clusterv1.Topology{ClassRef: clusterv1.ClusterClassRef{Name: "small"}}}}
		return conditions.Find(Plan(s).Status.Conditions, clusterv1.FieldsIgnoredCondition)
	}
	if got := reported(Snapshot{Machines: []*clusterv1.Machine{machine("a", "")}}); got != nil {
		t.Errorf("a Cluster without such fields has %v", got)
	}
	got := reported(Snapshot{Machines: []*clusterv1.Machine{machine("c", "ntp"), machine("b", "ntp"), machine("a", "")}})
	if got == nil || got.Message != "DockerMachine of Machine b: ntp" {
		t.Errorf("got %v", got)
	}
}
