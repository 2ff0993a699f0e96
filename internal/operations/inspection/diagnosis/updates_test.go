// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestMisspelledStrategyIsAWarning(t *testing.T) {
	for _, test := range []struct{ key, value, want string }{
		{inplace.StrategyAnnotation, "InPlaceOnly", ""},
		{"example.com/note", "InPlaceOnly", ""},
		{inplace.StrategyAnnotation, "InplaceOnly", `is "InplaceOnly"`},
		{"slipway.dev/update-stratgy", "InPlaceOnly", `"slipway.dev/update-stratgy" is unknown`},
	} {
		tree := readTree(t, "objects/ready.yaml", original)
		tree.MachineDeployments[0].Annotations = map[string]string{test.key: test.value}
		for _, name := range []string{"Cluster/demo", "MachineDeployment/demo-workers"} {
			var got string
			for _, warning := range Warnings(tree, find(t, tree, name)) {
				got += CauseText(warning)
			}
			if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
				t.Errorf("%s with %s=%s: the warnings are %q, want %q", name, test.key, test.value, got, test.want)
			}
		}
		if strategy, _ := inplace.StrategyOf(&tree.MachineDeployments[0]); test.want != "" && strategy != inplace.Only {
			t.Errorf("%s=%s allows to replace machines", test.key, test.value)
		}
	}
}

func TestUndiscoveredExtensionIsNotReady(t *testing.T) {
	config := clustertree.Object{Kind: "ExtensionConfig", Object: &runtimev1.ExtensionConfig{ObjectMeta: metav1.ObjectMeta{Name: "closed"}}}
	config.Conditions = []metav1.Condition{{Type: runtimev1.DiscoveredCondition, Status: metav1.ConditionFalse, Reason: "NotDiscovered"}}
	config.Outcomes = []outcomes.Outcome{outcomes.New("extensionconfig", outcomes.Blocked, facts.Subject{}, "NotDiscovered", "")}
	if got := describe(RootCause(clustertree.Tree{}, config)); got != "ExtensionConfig/closed Discovered=NotDiscovered (needs action)" {
		t.Errorf("the chain is %q", got)
	}
}
