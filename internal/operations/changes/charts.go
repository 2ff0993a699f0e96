// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// chartGrace is the time for which a failure must last to end a wait. It covers the first repetition, and the next read of a corrected Secret.
const chartGrace = 30 * time.Second

// AwaitCharts returns when the planned releases are deployed or removed. It reports each new state.
func (p *Proposal) AwaitCharts(ctx context.Context, deadline time.Time, report func(string)) error {
	for _, chart := range p.Forecast.Charts {
		namespace, name, _ := strings.Cut(chart.Chart, "/")
		why := shell.Command("slipway why helmchartproxy/%s%s", name, operations.NamespaceFlag(namespace))
		wellAt := p.planner.Now()
		late := func(pending string) error {
			return fmt.Errorf("HelmChartProxy %s is not ready: %s; see: %s", chart.Chart, pending, why)
		}
		err := operations.Wait{
			Limit: deadline.Sub(wellAt), Late: late, Advice: fmt.Sprintf("the controllers continue with HelmChartProxy %s, see: %s", chart.Chart, why),
			Report: func(pending string) { report("HelmChartProxy " + chart.Chart + ": " + pending) },
		}.Until(ctx, func(ctx context.Context) (string, error) {
			pending, failed := p.planner.chartState(ctx, client.ObjectKey{Namespace: namespace, Name: name}, chart)
			pending = phrase.OneLine(pending)
			if !failed || pending == "" {
				wellAt = p.planner.Now()
			} else if p.planner.Now().Sub(wellAt) > chartGrace {
				return "", late(pending)
			}
			return pending, nil
		})
		if err != nil {
			return err
		}
		report("The releases of HelmChartProxy " + chart.Chart + " are as planned.")
	}
	return nil
}

// AwaitChart is AwaitCharts for all releases of a chart as it is.
func (p Planner) AwaitChart(ctx context.Context, key client.ObjectKey, deadline time.Time, report func(string)) error {
	proposal := Proposal{planner: p, Forecast: forecast.Forecast{Charts: []forecast.ChartForecast{{Chart: key.String(), Written: true}}}}
	return proposal.AwaitCharts(ctx, deadline, report)
}

// chartState looks at the releases too: after an edit of a Secret or a Cluster, nothing shows whether the chart's conditions are current.
func (p Planner) chartState(ctx context.Context, key client.ObjectKey, planned forecast.ChartForecast) (pending string, failed bool) {
	chart, clusters, releases, here := &helmv1.HelmChartProxy{}, &clusterv1.ClusterList{}, &helmv1.HelmReleaseProxyList{}, client.InNamespace(key.Namespace)
	err := errors.Join(p.Client.Get(ctx, key, chart), p.Client.List(ctx, clusters, here),
		p.Client.List(ctx, releases, here, client.MatchingLabels{helmv1.HelmChartProxyLabel: key.Name}))
	if err != nil {
		return err.Error(), true
	}
	ready := conditions.Find(chart.Status.Conditions, clusterv1.ReadyCondition)
	if ready == nil || ready.ObservedGeneration != chart.Generation {
		return "waiting for its controller", false // a failure of a release would be that of the previous spec
	}
	content, unread := charts.ReadContent(key.Namespace, chart.Spec.ReleaseSettings,
		func(key client.ObjectKey, into plan.Object) error { return p.Client.Get(ctx, key, into) })
	byCluster := map[string]*helmv1.HelmReleaseProxy{}
	for i := range releases.Items {
		byCluster[releases.Items[i].Spec.ClusterRef.Name] = &releases.Items[i]
	}
	// The status is written before the releases, and then has no message. A corrected Secret changes no generation.
	corrected := ready.Reason == helmv1.HelmReleaseProxySpecsUpdatingReason && ready.Message == "" ||
		ready.Reason == helmv1.ContentUnavailableReason && unread == nil
	var open []string
	for i := range clusters.Items {
		cluster := &clusters.Items[i]
		changes := slices.ContainsFunc(planned.Effects, func(effect forecast.ReleaseEffect) bool { return slices.Contains(effect.Clusters, cluster.Name) })
		switch release := byCluster[cluster.Name]; {
		case !planned.Written && !changes, cluster.DeletionTimestamp != nil:
		case release != nil && charts.Failed(release) && (corrected || unread == nil && !charts.Once(release) && release.Spec.ContentDigest != content.Digest):
			corrected, open = corrected || ready.Reason == helmv1.WaveStoppedReason, append(open, cluster.Name)
		case release != nil && charts.Failed(release):
			return "the release on Cluster " + cluster.Name + " fails: " + charts.Readiness(release).Message, true
		case charts.Selects(chart, cluster) != (release != nil),
			release != nil && (!charts.Ready(release) || unread == nil && !charts.Once(release) && release.Spec.ContentDigest != content.Digest):
			open = append(open, cluster.Name)
		}
	}
	switch blocked := diagnosis.IsBlocked(chart.Status.Conditions); {
	case len(open) == 0 && (!planned.Written || ready.Status == metav1.ConditionTrue):
		return "", false
	case len(open) == 0 || blocked:
		return cmp.Or(ready.Message, ready.Reason), blocked && !corrected
	}
	return "waiting for Cluster " + plan.JoinFirst(open, 3, ", "), false
}
