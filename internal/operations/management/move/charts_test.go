// SPDX-License-Identifier: Apache-2.0

package move

import (
	"fmt"
	"strings"
	"testing"
)

const waveAnnotations = "annotations: {slipway.dev/max-changing-clusters: '1'}"

// chartLine describes a chart that has not reached all its Clusters.
func chartLine(name, label, metadata string) string {
	return fmt.Sprintf("HelmChartProxy %s {metadata: {%s}, spec: {clusterSelector: {matchLabels: {%s}}}, "+
		"status: {conditions: [{type: HelmReleaseProxySpecsUpToDate, status: 'False'}]}}\n", name, metadata, label)
}

func TestEffectsOfCharts(t *testing.T) {
	all, inWaves := chartLine("c", "", ""), chartLine("c", "", waveAnnotations)
	stopped := inWaves + "Cluster two\nHelmReleaseProxy r <HelmChartProxy/c <Cluster/two {metadata: {annotations: {slipway.dev/in-wave: ''}}}"
	for name, test := range map[string]struct{ source, target, only, want string }{
		"an empty selector":      {source: all, want: "apply to Cluster default/resident"},
		"a narrow selector":      {source: chartLine("c", "name: one", "")},
		"a chart of the target":  {target: all, want: "would begin to apply"},
		"an equal chart":         {source: all, target: all},
		"kept on one side":       {source: chartLine("c", "", "annotations: {slipway.dev/keep-release: 'true'}"), target: all, want: "keep-release"},
		"paused on one side":     {source: all, target: chartLine("c", "", "annotations: {cluster.x-k8s.io/paused: ''}"), want: "one side only"},
		"deleted":                {source: chartLine("c", "name: one", "deletionTimestamp: '2026-01-01T00:00:00Z'"), want: "is being deleted"},
		"all of a stopped wave":  {source: stopped, target: inWaves},
		"without the failed one": {source: stopped, target: inWaves, only: "one", want: "Cluster default/two would stay"},
		"only the failed one":    {source: stopped, target: inWaves, only: "two", want: "Cluster default/one would stay"},
		"one is refused":         {source: stopped, target: inWaves + "Cluster two", want: "Cluster default/two would stay"},
	} {
		err := problemsOf(t, Options{Selection: Selection{"default", test.only}}, test.source, test.target)
		if (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want %q", name, err, test.want)
		}
	}
}

func TestOverlappingWavesShareABatch(t *testing.T) {
	var jobs []*job
	for _, u := range graphOf(t, chartLine("p", "p: p", waveAnnotations)+chartLine("q", "q: q", waveAnnotations)+`Cluster a {metadata: {labels: {p: p}}}
		Cluster b
		Cluster c {metadata: {labels: {q: q}}}
		Cluster d {metadata: {labels: {p: p, q: q}}}`).units {
		jobs = append(jobs, &job{unit: u})
	}
	if batches := inBatches(jobs, 1); len(batches) != 2 || len(batches[0]) != 3 || batches[1][0].root.GetName() != "b" {
		t.Errorf("got %d batches, the first with %v", len(batches), clusterNames(batches[0]))
	}
}
