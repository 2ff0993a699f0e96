// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"encoding/json"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/clusters/classadoption"
)

func classWithWorkers(deployments, pools []string) *clusterv1.ClusterClass {
	class := &clusterv1.ClusterClass{ObjectMeta: metav1.ObjectMeta{Name: "small"}}
	for _, name := range deployments {
		class.Spec.Workers.MachineDeployments = append(class.Spec.Workers.MachineDeployments, clusterv1.MachineDeploymentClass{Class: name})
	}
	for _, name := range pools {
		class.Spec.Workers.MachinePools = append(class.Spec.Workers.MachinePools, clusterv1.MachinePoolClass{Class: name})
	}
	return class
}

func checkWorkersTopology(t *testing.T, workers clusterv1.WorkersTopology, err error, want string) {
	t.Helper()
	got, _ := json.Marshal(workers)
	if err != nil {
		got = []byte(err.Error())
	}
	if !strings.Contains(string(got), want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestWorkersAdoption(t *testing.T) {
	deployments := []clusterv1.MachineDeployment{{
		ObjectMeta: metav1.ObjectMeta{Name: "demo-gpu", Annotations: map[string]string{clusterv1.AutoscalerMaxSizeAnnotation: "5"}},
		Spec:       clusterv1.MachineDeploymentSpec{Replicas: new(int32(2))},
	}}
	pools := []clusterv1.MachinePool{
		{ObjectMeta: metav1.ObjectMeta{Name: "demo-spot"}, Spec: clusterv1.MachinePoolSpec{ClusterName: "demo", Replicas: new(int32(3))}},
		{ObjectMeta: metav1.ObjectMeta{Name: "other"}, Spec: clusterv1.MachinePoolSpec{ClusterName: "other"}},
	}
	for want, chosen := range map[string]map[string]string{
		`{"machineDeployments":[{"class":"b","name":"gpu"}],"machinePools":[{"class":"p","name":"spot","replicas":3}]}`: {"demo-gpu": "b"},

		"--worker-class demo-gpu=CLASS": nil,
		"or MachinePool other":          {"demo-gpu": "b", "other": "p"},
	} {
		adoption := classadoption.WorkersAdoption{Cluster: "demo", Class: classWithWorkers([]string{"a", "b"}, []string{"p"}), Chosen: chosen}
		workers, err := adoption.AddAll(deployments, pools)
		checkWorkersTopology(t, workers, err, want)
	}
}

func TestWrongCombinationsOfClassFlags(t *testing.T) {
	for line, want := range map[string]string{
		"create cluster one --class c --worker-machine-count 2 --pools pool=1": "--workers CLASS=2",
		"simulate fleet --set cpu=4": "add --class",
	} {
		tool, _, failures := newTool()
		if code := tool.run(t.Context(), strings.Fields(line)); code != 2 || !strings.Contains(failures.String(), want) {
			t.Errorf("slipway %s: exit code %d, %s", line, code, failures)
		}
	}
}
