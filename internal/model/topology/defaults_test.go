// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestDefaultsStayWithTheirItems(t *testing.T) {
	cluster := &clusterv1.Cluster{}
	for _, step := range []struct {
		name, port, given, want string
		cluster                 *clusterv1.Cluster
	}{
		{"first", "80", "[{name: a}]", `[{"name":"a","port":80}]`, cluster},
		{"an item before it", "81", "[{name: b}, {name: a}]", `[{"name":"b","port":81},{"name":"a","port":80}]`, cluster},
		{"a new Cluster", "81", "[{name: a}]", `[{"name":"a","port":81}]`, &clusterv1.Cluster{}},
		{"a removed item", "82", "[{name: a}]", `[{"name":"a","port":80}]`, cluster},
		{"a refused default", "90, minimum: 90", "[{name: a}]", `[{"name":"a","port":90}]`, cluster},
	} {
		class := exampleWith(t, "{type: array, items: {type: object, properties: {name: {type: string}, port: {type: integer, default: "+step.port+"}}}}", "", "").Class
		var given any
		if err := yaml.Unmarshal([]byte(step.given), &given); err != nil {
			t.Fatal(err)
		}
		r := newResolver(class, step.cluster)
		value, inSpec, err := r.resolveOne("v", "v", given)
		if got, _ := json.Marshal(value); err != nil || string(got) != step.want || !sameJSON(inSpec, given) {
			t.Errorf("%s: got %s and %v in the spec, want %s and the given value; %v", step.name, got, inSpec, step.want, err)
		}
		stored, err := r.stored()
		if err != nil {
			t.Fatal(err)
		}
		step.cluster.Annotations = map[string]string{VariablesAnnotation: stored.Record}
	}
}

func TestNullValues(t *testing.T) {
	for schema, want := range map[string]string{"{type: object, additionalProperties: {type: string}}": "<nil>", "{type: string}": "v: the value is null"} {
		input := exampleWith(t, schema, "", "")
		input.Cluster.Spec.Topology.Variables = append(input.Cluster.Spec.Topology.Variables, clusterv1.ClusterVariable{Name: "v"})
		if _, err := compute(t, input); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", schema, err, want)
		}
	}
}
