// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/creation"
)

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
		if got, err := creation.VariableValues(class, []string{given}); err != nil || string(got[0].Value.Raw) != want {
			t.Errorf("--set %s: got %s, %v; want %s", given, got, err, want)
		}
	}
	for _, given := range [][]string{{"hunter2"}, {"cuont=hunter2"}, {"list=[*hunter2]"}, {"list=[a]", "list=[hunter2]"}, {"object=1", "object.a=hunter2"}} {
		if _, err := creation.VariableValues(class, given); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("--set %s: got %v, want an error without the value", given, err)
		}
	}
}

func TestNumbersInFlagsAreDecimal(t *testing.T) {
	tool, _, _ := newTool()
	checked := 0
	forEachCommand(tool.rootCommand(), func(command *cobra.Command) {
		command.Flags().VisitAll(func(flag *pflag.Flag) {
			if !strings.Contains(flag.Value.Type(), "int") {
				return
			}
			checked++
			if err := flag.Value.Set("010"); err != nil || flag.Value.String() != "10" {
				t.Errorf("%s --%s 010: got %s, %v", command.CommandPath(), flag.Name, flag.Value, err)
			}
		})
	})
	if checked == 0 {
		t.Error("no flag takes a number")
	}
}
