// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestDefaults(t *testing.T) {
	const filled = "selector: {matchLabels: {cluster.x-k8s.io/cluster-name: c, cluster.x-k8s.io/deployment-name: g}}"
	parse := func(spec string) (g *group) {
		text := `{metadata: {name: g, managedFields: [{}], annotations: {%s: "0", %s: "5"}}, spec: {clusterName: c, template: {}, %s}}`
		if err := yaml.Unmarshal(fmt.Appendf(nil, text, clusterv1.AutoscalerMinSizeAnnotation, clusterv1.AutoscalerMaxSizeAnnotation, spec), &g); err != nil {
			t.Fatal(err)
		}
		return g
	}
	for _, test := range []struct {
		old, next *group
		want      string
	}{
		{nil, parse("replicas: 1"), "deployment-name:g"}, {parse(filled), parse(""), "deployment-name:g"}, {parse(""), parse(""), "=[]"},
		{nil, parse("selector: {matchLabels: {a: b}}"), "=[]"}, {nil, parse("selector: {matchExpressions: [{key: a}]}"), "=[]"},
		{parse("replicas: 4"), parse("replicas: 1"), "replicas value:4"}, {parse("replicas: 4"), parse("replicas: 2"), "=[]"},
	} {
		if got := fmt.Sprint("=", test.next.defaults("MachineDeployment", test.old)); !strings.Contains(got, test.want) {
			t.Errorf("%v after %v: got %s, want %s", test.next, test.old, got, test.want)
		}
	}
}
