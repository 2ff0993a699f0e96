// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/addons/charts"
)

func TestUndoLeavesCharts(t *testing.T) {
	for labels, finalizers := range map[string]int{"": 0, "cluster.x-k8s.io/provider: addon-helm": 1} {
		c := newCluster(t, fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %s, labels: {%s}}}
---
{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy,
  metadata: {namespace: team, name: db, finalizers: [helmchartproxy.addons.cluster.x-k8s.io]}}`, charts.ChartCRD, labels))
		report, err := Inspect(t.Context(), c.Options)
		c.must(err)
		c.must(Adopt(t.Context(), c.Options, report))
		warned := false
		c.Progress = func(line string) { warned = warned || strings.Contains(line, "team/db stay installed") }
		c.must(c.undo())
		left, err := list(t.Context(), c.Client, charts.ChartKind)
		if err != nil || len(left) != 1 || len(left[0].GetFinalizers()) != finalizers || warned != (finalizers == 0) {
			t.Errorf("labels %q: got %v, %v, and a warning: %t", labels, left, err, warned)
		}
	}
}
