// SPDX-License-Identifier: Apache-2.0

package overrides

import (
	"encoding/json"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestPlan(t *testing.T) {
	const addresses = `slipway.dev/load-balancer-addresses: "10.0.0.8 - 10.0.0.9, 10.0.0.20"`
	for name, test := range map[string]struct {
		annotations string
		// present has the name and the spec of each object.
		present     map[string]string
		line, write string
	}{
		"addresses lose their spaces": {addresses, nil, "becomes", `c {"clusterName":"c","loadBalancer":{"addresses":["10.0.0.8-10.0.0.9","10.0.0.20"]}}`},
		"the address of a node":       {"slipway.dev/load-balancer-addresses: 10.0.0.0/30", nil, "stays: it has the address of Machine m", ""},
		"the schema excludes nodeAddresses": {addresses, map[string]string{"c": "clusterName: c, loadBalancer: {nodeAddresses: true}"}, "becomes",
			`c-settings-2 {"clusterName":"c","loadBalancer":{"addresses":["10.0.0.8-10.0.0.9","10.0.0.20"]}}`},
		"an empty value hides a file's": {`slipway.dev/load-balancer-subnet: ""`, map[string]string{"c": "clusterName: c, loadBalancer: {subnet: 10.0.0.0/24}"},
			"stays: without it, loadBalancer.subnet would change from the default to 10.0.0.0/24", ""},
		"no registries in a fleet that has some": {`slipway.dev/registries: ""`, map[string]string{"all": "clusterSelector: {}, registries: {secretName: s}"},
			"becomes", `c {"clusterName":"c","priority":1,"registries":{"secretName":""}}`},
		"the name is another cluster's": {"slipway.dev/own-network: 'on'", map[string]string{"c": "clusterName: other"}, "becomes",
			`c-settings-2 {"clusterName":"c","network":{"provider":"None"}}`},
		"an outranked object keeps its priority": {"slipway.dev/addons: metrics",
			map[string]string{"c": "clusterName: c, updateStrategy: Replace", "all": "clusterSelector: {}, priority: 7, addons: [], updateStrategy: InPlaceOnly"},
			"becomes", `c-settings-2 {"addons":["metrics"],"clusterName":"c","priority":8}`},
		"no priority is left": {"slipway.dev/addons: metrics", map[string]string{"all": "clusterSelector: {}, priority: 2147483647, addons: []"},
			"differ in addons", ""},
		"shared settings agree": {"slipway.dev/addons: none", map[string]string{"all": "clusterSelector: {}, addons: []"}, "none of ClusterSettings/all", ""},
		"an invalid value":      {"slipway.dev/addons: storge", nil, "stays: the annotation slipway.dev/addons is", ""},
		"a hidden misspelling":  {"slipway.dev/addons: storage, slipway.dev/addon: none", nil, "stays: without it, addons would change from storage to unclear", ""},
	} {
		t.Run(name, func(t *testing.T) {
			tree := clustertree.Tree{Cluster: &clusterv1.Cluster{}, Machines: make([]clusterv1.Machine, 1)}
			parse(t, "{metadata: {name: c, annotations: {"+test.annotations+"}}, status: {initialization: {controlPlaneInitialized: true}}}", tree.Cluster)
			parse(t, "{metadata: {name: m}, status: {addresses: [{type: InternalIP, address: 10.0.0.2}]}}", &tree.Machines[0])
			var objects []*unstructured.Unstructured
			for name, spec := range test.present {
				objects = append(objects, &unstructured.Unstructured{})
				parse(t, "{kind: ClusterSettings, metadata: {name: "+name+"}, spec: {"+spec+"}}", objects[len(objects)-1])
			}
			present, err := namespace{}.with(objects...)
			if err != nil {
				t.Fatal(err)
			}
			c, err := plan(tree, present, find(tree, false))
			written := ""
			if object := c.edit.object; object != nil {
				spec, _ := json.Marshal(object.Object["spec"])
				written = object.GetName() + " " + string(spec)
			}
			if lines := strings.Join(c.Lines(), "\n"); err != nil || written != test.write || !strings.Contains(lines, test.line) {
				t.Errorf("got %q, the write %s, %v", lines, written, err)
			}
			if got := c.Result(); strings.Contains(got, "take precedence: slipway.dev/") != (len(c.Kept) > 0) {
				t.Errorf("with the kept annotations %v: %s", c.Kept, got)
			}
		})
	}
}

func parse(t *testing.T, text string, into any) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), into); err != nil {
		t.Fatal(err)
	}
}
