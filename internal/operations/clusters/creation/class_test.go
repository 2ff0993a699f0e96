// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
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

func TestWorkersOfClass(t *testing.T) {
	one, two := []string{"a"}, []string{"a", "b"}
	for _, test := range []struct {
		deployments, pools []string
		flags              ClassChoices
		want               string
	}{
		{one, one, ClassChoices{}, `{"machineDeployments":[{"class":"a","name":"a","replicas":2}]}`},
		{nil, one, ClassChoices{}, `{"machinePools":[{"class":"a","name":"a","replicas":2}]}`},
		{one, two, ClassChoices{Pools: map[string]int{"b": 3}}, `{"machinePools":[{"class":"b","name":"b","replicas":3}]}`},
		{two, nil, ClassChoices{}, "--workers a=1,b=1"},
		{nil, nil, ClassChoices{}, "describes no workers"},
		{one, nil, ClassChoices{Workers: map[string]int{"a": 30000}}, "from 0 to 10000"},
	} {
		workers, err := WorkersOfClass(&Spec{Workers: 2}, classWithWorkers(test.deployments, test.pools), test.flags)
		text, _ := json.Marshal(workers)
		if got := fmt.Sprint(string(text), err); !strings.Contains(got, test.want) {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}

func TestValuesStayAsTyped(t *testing.T) {
	class := &clusterv1.ClusterClass{}
	if err := yaml.UnmarshalStrict([]byte(`spec: {variables: [
		{name: count, schema: {openAPIV3Schema: {type: integer}}},
		{name: share, schema: {openAPIV3Schema: {type: number}}},
		{name: flag, schema: {openAPIV3Schema: {type: boolean}}},
		{name: surge, schema: {openAPIV3Schema: {x-kubernetes-int-or-string: true}}},
		{name: any, schema: {openAPIV3Schema: {x-kubernetes-preserve-unknown-fields: true}}},
		{name: list, schema: {openAPIV3Schema: {type: array, items: {type: string}}}},
		{name: object, schema: {openAPIV3Schema: {type: object, properties: {port: {type: integer}}, additionalProperties: {type: string}}}}]}`), class); err != nil {
		t.Fatal(err)
	}
	for given, want := range map[string]string{
		"count=010": `10`, "count=-008": `-8`, "count=000": `0`, "count=0x10": `16`, "count=9007199254740993": `9007199254740993`, "count=no": `"no"`,
		"share=010": `10`, "share=0.50": `0.5`, "share=.inf": `".inf"`, "flag=no": `false`, "surge=010": `10`, "surge=1.30": `"1.30"`, "surge=10%": `"10%"`,
		"any=[1, true, 1.5, 1.30, no, 010, '2']": `[1,true,1.5,"1.30","no","010","2"]`,
		"list=[1.30, no, 010]":                   `["1.30","no","010"]`,
		"object={port: 0443, no: 1.10}":          `{"no":"1.10","port":443}`, "object.port=0443": `{"port":443}`,
	} {
		if got, err := VariableValues(class, []string{given}); err != nil || string(got[0].Value.Raw) != want {
			t.Errorf("--set %s: got %s, %v; want %s", given, got, err, want)
		}
	}
	for _, given := range [][]string{{"hunter2"}, {"cuont=hunter2"}, {"list=[*hunter2]"}, {"list=[a]", "list=[hunter2]"}, {"object=1", "object.a=hunter2"}} {
		if _, err := VariableValues(class, given); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("--set %s: got %v, want an error without the value", given, err)
		}
	}
}
