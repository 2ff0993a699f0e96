// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/runtime"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

const awaitedChart = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: a}}
---
{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy, metadata: {namespace: default, name: db, generation: 0}, spec: {clusterSelector: {}},
  status: {conditions: [{type: Ready, status: "True", reason: Ready}]}}
---
{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmReleaseProxy, spec: {clusterRef: {name: a}, contentDigest: ""},
  metadata: {namespace: default, name: db-a, labels: {helmreleaseproxy.addons.cluster.x-k8s.io/helmchartproxy-name: db}},
  status: {conditions: [{type: Ready, status: "True", reason: Deployed}]}}`

// In most cases the chart still reports that it is ready.
func TestAwaitCharts(t *testing.T) {
	corrected := strings.NewReplacer("generation: 0", "generation: 1", `"True", reason: Deployed`, `"False", reason: HelmInstallOrUpgradeFailed`)
	failed := strings.Replace(awaitedChart, `"True", reason: Deployed`, `"False", reason: HelmInstallOrUpgradeFailed`, 1)
	for _, test := range []struct {
		old, new, want string
		early          bool
	}{
		{"", "", "<nil>", true},
		{"generation: 0", "generation: 1", "waiting for its controller", false},
		{awaitedChart, corrected.Replace(awaitedChart), "waiting for its controller", false},
		{awaitedChart, strings.Replace(failed, `contentDigest: ""`, "contentDigest: old", 1), "waiting for Cluster a", false},
		{awaitedChart, strings.Replace(failed, `"True", reason: Ready`, `"False", reason: HelmReleaseProxySpecsUpdating`, 1), "waiting for Cluster a", false},
		{`"True", reason: Ready`, `"False", reason: ContentUnavailable, message: no Secret`, "no Secret", false},
		{`contentDigest: ""`, "contentDigest: old", "waiting for Cluster a", false},
		{"clusterSelector: {}", "clusterSelector: {matchLabels: {a: b}}", "waiting for Cluster a", false},
		{`"True", reason: Deployed`, `"False", reason: HelmInstallOrUpgradeFailed, message: refused`, "Cluster a fails: refused", true},
		{`"True", reason: Ready`, `"False", reason: ChartVersionUnknown, message: asking`, "asking", false},
		{`"True", reason: Ready`, `"False", reason: ChartVersionUnknown, message: not found}, {type: helmchartproxy.slipway.dev/Blocked, status: "True"`,
			"not found; see: slipway why helmchartproxy/db", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			scheme := runtime.NewScheme()
			store, err := apistore.New("", scheme, time.Now, nil)
			writes, _, invalid := ReadManifest("file", []byte(edited(awaitedChart, test.old, test.new)))
			if err = errors.Join(err, invalid, clusterv1.AddToScheme(scheme), helmv1.AddToScheme(scheme)); err != nil {
				t.Fatal(err)
			}
			for _, write := range writes {
				store.Load(write.Object)
			}
			proposal, deadline := Proposal{planner: Planner{Client: store, Now: time.Now}}, time.Now().Add(time.Minute)
			proposal.Forecast.Charts = []forecast.ChartForecast{{Chart: "default/db", Written: true}}
			err = proposal.AwaitCharts(t.Context(), deadline, func(string) {})
			if !strings.Contains(fmt.Sprint(err), test.want) || time.Now().Before(deadline) != test.early {
				t.Errorf("%+v: got %v, %s before the deadline", test, err, time.Until(deadline))
			}
		})
	}
}
