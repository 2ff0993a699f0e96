// SPDX-License-Identifier: Apache-2.0

package monitoring

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

type rule struct {
	Alert, Expr string
	Annotations struct{ Command string }
}

func rules(t *testing.T) (all []rule) {
	t.Helper()
	var file struct{ Groups []struct{ Rules []rule } }
	check(t, yaml.Unmarshal([]byte(read(t, shipped+"alerts.yaml")), &file))
	for _, group := range file.Groups {
		all = append(all, group.Rules...)
	}
	return all
}

func TestPromtool(t *testing.T) {
	requirePrometheus(t)
	t.Parallel()
	for _, arguments := range []string{"check config prometheus.yaml prometheus-in-cluster.yaml", "test rules alerts_test.yaml"} {
		command := exec.CommandContext(t.Context(), "promtool", strings.Fields(arguments)...)
		command.Dir = shipped
		if output, err := command.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", command, err, output)
		}
	}
}

func TestRulesAreComplete(t *testing.T) {
	tests, manual, reference := read(t, shipped+"alerts_test.yaml"), read(t, "../../docs/guides/monitoring.md"), read(t, "../../docs/reference/metrics.md")
	for _, r := range rules(t) {
		if r.Annotations.Command == "" || !strings.Contains(tests, "- alertname: "+r.Alert+"\n") || !strings.Contains(manual, "`"+r.Alert+"`") {
			t.Errorf("%s needs a command, a case in alerts_test.yaml in which it fires, and a row in docs/guides/monitoring.md", r.Alert)
		}
		// Some counters have no series in TestQueries, so it would not notice a wrong name.
		for _, metric := range regexp.MustCompile(`slipway_\w+`).FindAllString(r.Expr, -1) {
			if !strings.Contains(reference, "`"+metric+"`") {
				t.Errorf("%s uses %s, which the program does not have", r.Alert, metric)
			}
		}
	}
}
