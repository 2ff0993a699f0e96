// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

const chartObjects = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: team, name: a},
  status: {conditions: [{type: Available, status: %q, message: its own problem}]}}
---
{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy, metadata: {namespace: team, name: db}, spec: {clusterSelector: {}},
  status: {conditions: [{type: Ready, status: "False", reason: WaveStopped, message: 1 Cluster waits},
    {type: helmchartproxy.slipway.dev/Blocked.Cluster.a, status: "True", reason: WaveStopped}]}}
---
{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy, metadata: {namespace: team, name: other},
  spec: {clusterSelector: {matchLabels: {a: b}}}, status: {conditions: [{type: Ready, status: "False", reason: WaveStopped}]}}
---
{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmReleaseProxy, status: {conditions: [{type: Ready, status: "False", reason: %[2]s, message: of Helm},
    {type: helmreleaseproxy.slipway.dev/%[4]s, status: "True", reason: %[2]s, message: of Helm}]},
  metadata: {namespace: team, name: db-a, resourceVersion: "7",
    labels: {cluster.x-k8s.io/cluster-name: a, helmreleaseproxy.addons.cluster.x-k8s.io/helmchartproxy-name: db}, %[3]s}}`

func TestCharts(t *testing.T) {
	const failed, installed = "HelmInstallOrUpgradeFailed", "annotations: {helmreleaseproxy.addons.cluster.x-k8s.io/release-successfully-installed: ''}"
	for _, test := range []struct {
		available, reason, metadata, cause, next string
		needsAction                              bool
		warnings                                 int
	}{
		{"True", failed, installed, "of Helm", "db-a -n team --overwrite 'slipway.dev/retry=7'", true, 1},
		{"True", "HelmReleasePending", "", "of Helm", "get pods", false, 1},
		{"True", "HelmReleaseDeletionFailed", "deletionTimestamp: '2026-01-01T00:00:00Z'", "of Helm", "keep-release=true", true, 1},
		{"False", failed, "", "of Helm", "kubectl edit helmchartproxy db -n team", true, 1},
		{"False", failed, installed, "its own problem", "describe cluster", true, 2},
	} {
		state := map[bool]string{true: "Waiting", false: "Blocked"}[test.reason == "HelmReleasePending"]
		content, invalid := manifest.Read(fmt.Appendf(nil, chartObjects, test.available, test.reason, test.metadata, state))
		var objects []*unstructured.Unstructured
		for _, object := range content.Objects {
			objects = append(objects, object.Unstructured)
		}
		tree, err := clustertree.New(objects, "a")
		if err = errors.Join(invalid, err); err != nil {
			t.Fatal(err)
		}
		found := diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster)) // get clusters prints these
		if test.needsAction && !slices.ContainsFunc(found, func(f diagnosis.Finding) bool { return f.NeedsAction && f.Condition.Reason == test.reason }) {
			t.Errorf("%+v: the findings are %v", test, found)
		}
		whole := Advisor{Tree: tree}.ExplainWithWarnings(clustertree.OfCluster(tree.Cluster))
		if e := cmp.Or(whole.Child, &whole); !strings.HasSuffix(e.RootCause, test.cause) || !strings.Contains(fmt.Sprint(e.Next), test.next) ||
			e.NeedsAction != test.needsAction || len(whole.Warnings) != test.warnings {
			t.Errorf("%+v: got %+v with the warnings %v", test, e, whole.Warnings)
		}
		if e := (Advisor{}).Explain(*tree.Find("HelmChartProxy", "db")); !e.NeedsAction || e.Next[1].Text != "slipway why cluster/a -n team" {
			t.Errorf("for the chart: got %+v", e)
		}
	}
}
