// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
)

// ChartTools forecast Helm charts. Without them a forecast leaves charts out.
type ChartTools struct {
	// Route, if set, adds the proxy that a cluster needs to its kubeconfig.
	Route func(context.Context, client.ObjectKey, []byte) []byte
	// Controller is that of HelmChartProxies.
	Controller Controller
	Helm       helm.Client
}

// ChartForecast describes the changes of one HelmChartProxy's releases.
type ChartForecast struct {
	// Chart is "namespace/name". Its Clusters are in the same namespace.
	Chart   string          `json:"chart"`
	Effects []ReleaseEffect `json:"releases,omitempty"`
	// Waves is empty if all Clusters change at once.
	Waves [][]string `json:"waves,omitempty"`
	// Stopped is a problem that needs a user, and Waiting another reason why Clusters remain.
	Stopped   string `json:"stopped,omitempty"`
	StoppedIn int    `json:"stoppedInWave,omitempty"`
	Waiting   string `json:"waiting,omitempty"`
	// Written is true if the chart or its content is applied or pruned. Otherwise only changed Clusters are included.
	Written bool `json:"-"`
}

// chartRun forecasts charts after all else has settled, because their values can depend on the result.
type chartRun struct {
	*Simulator
	question ForecastOptions
	content  *contentReader
	// touched are the Clusters with changed objects.
	touched          sets.Set[types.NamespacedName]
	warnings, losses []string
}

// forecastCharts adds the charts to a forecast. ofClasses are Clusters that change although none of their objects is applied.
func (s *Simulator) forecastCharts(ctx context.Context, options ForecastOptions, ofClasses []types.NamespacedName, into *Forecast) error {
	if options.Charts.Helm == nil || len(s.Store.All(charts.ChartKind.GroupKind())) == 0 {
		return nil
	}
	if crd := s.Store.Find(definitionKind, types.NamespacedName{Name: charts.ChartCRD}); s.chartsHidden || crd != nil && charts.ForeignCRD(crd) {
		into.Notes = append(into.Notes, "This plan leaves out Helm charts: another provider manages them, or you may not list their objects.")
		return nil
	}
	run := &chartRun{Simulator: s, question: options, content: newContentReader(s.Store, options, s.pruned.names), touched: sets.New(ofClasses...)}
	for _, dryRun := range slices.DeleteFunc(slices.Clone(options.DryRuns), isUnchanged) {
		key := client.ObjectKeyFromObject(dryRun.After)
		if dryRun.After.GetKind() != clusterv1.ClusterKind {
			key.Name = dryRun.After.GetLabels()[clusterv1.ClusterNameLabel]
		}
		run.touched.Insert(key)
	}
	limited, done := ctx, func() {}
	if options.Timeout > 0 {
		limited, done = context.WithTimeout(ctx, options.Timeout)
	}
	defer done()
	for _, chart := range apistore.TypedObjects[helmv1.HelmChartProxy](s.Store, charts.ChartKind) {
		forecast, err := run.forecast(limited, chart)
		if len(forecast.Effects) > 0 || forecast.Written || forecast.Stopped != "" {
			into.Charts = append(into.Charts, forecast)
		}
		if errors.Is(cmp.Or(err, limited.Err()), context.DeadlineExceeded) && ctx.Err() == nil {
			into.IncompleteReason = fmt.Sprintf("the time limit of %s was reached at HelmChartProxy %s", options.Timeout, forecast.Chart)
			break
		} else if err != nil {
			return err
		}
	}
	into.Losses = append(into.Losses, run.losses...)
	into.Warnings, into.Notes = append(into.Warnings, run.warnings...), append(into.Notes, run.content.Notes...)
	return ctx.Err()
}

func (r *chartRun) forecast(ctx context.Context, chart *helmv1.HelmChartProxy) (ChartForecast, error) {
	key := client.ObjectKeyFromObject(chart)
	result := ChartForecast{Chart: key.String()}
	result.Written = slices.ContainsFunc(r.question.DryRuns, func(run DryRunResult) bool { return isPartOf(chart, run.After) }) ||
		slices.ContainsFunc(r.pruned.objects, func(object *unstructured.Unstructured) bool { return isPartOf(chart, object) })
	r.prepare(ctx, chart, result.Written)
	stepper := r.question.Charts.Controller(engine.StepperOptions{
		Scheme: r.options.Scheme, Cache: r.Store, APIReader: r.content, Writer: r.Store, Now: r.Now, OmitText: true, IgnoreSteps: true,
	})
	r.content.failed = false
	steps, outcome, err := r.playWaves(ctx, stepper, key)
	earlier := conditions.Find(chart.Status.Conditions, helmv1.HelmReleaseProxySpecsUpToDateCondition)
	switch {
	case err != nil:
		result.Waiting = "the forecast has not reached the last Cluster"
	case r.content.failed && outcome.Reason == helmv1.ContentUnavailableReason:
		result.Waiting = "its effects are unknown without its archive and values"
	case outcome.Kind == plan.Blocked && (result.Written || earlier != nil && earlier.Reason != outcome.Reason):
		result.Stopped = outcome.Message
	case outcome.Kind == plan.Waiting && result.Written:
		result.Waiting = outcome.Message
	}
	if !result.Written {
		// A Cluster decides only on its selection and its values. The rest is an earlier change of the chart.
		steps = slices.DeleteFunc(steps, func(step *releaseStep) bool {
			return !r.touched.Has(step.cluster()) || step.before != nil && step.after != nil && step.before.Spec.Values == step.after.Spec.Values
		})
	}
	// The loss of a Cluster includes its releases.
	steps = slices.DeleteFunc(steps, func(step *releaseStep) bool { return r.pruned.clusters.Has(step.cluster()) })
	r.describe(ctx, chart, steps)
	result.add(steps, waves.Limited(chart) && result.Written)
	r.warnOfRemovals(chart, steps)
	r.warnOfMistakes(chart, steps)
	return result, err
}

// isPartOf reports whether an object is a chart, its archive or its values.
func isPartOf(chart *helmv1.HelmChartProxy, object *unstructured.Unstructured) bool {
	parts := append([]helmv1.ContentReference{{Kind: helmv1.HelmChartProxyKind, Name: chart.Name}}, chart.Spec.ValuesFrom...)
	if chart.Spec.Archive != nil {
		parts = append(parts, *chart.Spec.Archive)
	}
	return object.GetNamespace() == chart.Namespace &&
		slices.ContainsFunc(parts, func(part helmv1.ContentReference) bool {
			return part.Kind == object.GetKind() && part.Name == object.GetName()
		})
}

// prepare asks the repository for the version, which the simulated controller cannot. A chart that is not written loses its waves,
// because the copy may lack the other Clusters.
func (r *chartRun) prepare(ctx context.Context, chart *helmv1.HelmChartProxy, written bool) {
	stored := r.Store.Find(charts.ChartKind.GroupKind(), client.ObjectKeyFromObject(chart)).DeepCopy()
	metadata := metav1.ObjectMeta{Annotations: stored.GetAnnotations()}
	_, known := charts.ResolvedOf(chart)
	if !written {
		delete(metadata.Annotations, waves.MaxChangingAnnotation)
		delete(metadata.Annotations, waves.FirstAnnotation)
		delete(metadata.Annotations, waves.MinHealthyAnnotation)
	} else if !known && chart.DeletionTimestamp == nil { // the rendering reports the errors
		if source, err := charts.NewSource(chart.Namespace, chart.Spec.ReleaseSettings, r.content.getter(ctx)); err == nil {
			if answer, err := r.question.Charts.Helm.Resolve(ctx, source); err == nil {
				metav1.SetMetaDataAnnotation(&metadata, helmv1.ResolvedAnnotation, records.Encode(charts.NewResolved(chart, answer)))
			}
		}
	}
	stored.SetAnnotations(metadata.Annotations)
	r.Store.Accept(stored)
}

var yamlComment = regexp.MustCompile(`(?m)(^|\s)#.*$`)

// warnOfMistakes finds the typing errors that nothing rejects: in a selector, and in the fields that a template reads.
func (r *chartRun) warnOfMistakes(chart *helmv1.HelmChartProxy, steps []*releaseStep) {
	key := client.ObjectKeyFromObject(chart)
	// Only with an applied chart is the copy sure to have all Clusters.
	applied := slices.ContainsFunc(r.question.DryRuns, func(run DryRunResult) bool {
		return run.After.GetKind() == helmv1.HelmChartProxyKind && client.ObjectKeyFromObject(run.After) == key
	})
	selects, canary, first := false, false, waves.LimitsOf(chart, 1).First
	for _, cluster := range r.Store.All(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind).GroupKind()) {
		selects = selects || charts.Selects(chart, cluster)
		canary = canary || first != nil && charts.Selects(chart, cluster) && first.Matches(labels.Set(cluster.GetLabels()))
	}
	if limits := waves.LimitsOf(chart, 1); applied && selects && !canary && limits.First != nil {
		r.warnings = append(r.warnings, fmt.Sprintf("HelmChartProxy %s: %s", key, waves.NoCanary(limits)))
	}
	if applied && !selects {
		r.warnings = append(r.warnings, fmt.Sprintf("HelmChartProxy %s selects no Cluster. For their labels, run: kubectl get clusters -n %s --show-labels",
			key, key.Namespace))
	}
	var incomplete []string
	for _, step := range steps {
		if step.after != nil && strings.Contains(yamlComment.ReplaceAllString(step.after.Spec.Values, ""), missingValue) {
			incomplete = append(incomplete, step.cluster().Name)
		}
	}
	if len(incomplete) > 0 {
		r.warnings = append(r.warnings, fmt.Sprintf("The valuesTemplate of HelmChartProxy %s writes %s for %s. Check the spelling of the fields that it reads.",
			key, missingValue, plan.JoinFirst(incomplete, 5, ", ")))
	}
}

func (r *chartRun) warnOfRemovals(chart *helmv1.HelmChartProxy, steps []*releaseStep) {
	var removed, relabeled []string
	for _, step := range steps {
		if step.removes() && losses.Allowed(losses.OfRelease(step.before, chart)) && step.effect.Problem == "" {
			removed = append(removed, step.cluster().Name)
		}
		if lost := step.effect.LostClaims; len(lost) > 0 {
			r.losses = append(r.losses, fmt.Sprintf("Cluster %s loses the claims %s.", step.cluster(), plan.JoinFirst(lost, 10, ", ")))
		}
	}
	for _, run := range r.question.DryRuns {
		old := &helmv1.HelmChartProxy{}
		if run.Before == nil || run.Before.GetUID() != chart.UID || !fromUnstructured(run.Before, old) {
			continue
		}
		for _, cluster := range r.question.DryRuns {
			if cluster.Before == nil || cluster.After.GetKind() != clusterv1.ClusterKind {
				continue
			}
			leavesOldSelector := charts.Selects(old, cluster.Before) && !charts.Selects(old, cluster.After)
			if leavesOldSelector && charts.Selects(chart, cluster.After) {
				relabeled = append(relabeled, cluster.After.GetName())
			}
		}
	}
	add := func(list *[]string, clusters []string, format string) {
		if len(clusters) > 0 {
			*list = append(*list, fmt.Sprintf(format, client.ObjectKeyFromObject(chart), plan.JoinFirst(clusters, 5, ", ")))
		}
	}
	add(&r.losses, removed,
		"HelmChartProxy %s uninstalls a release from %s. To keep it, first give the chart the annotation "+helmv1.KeepReleaseAnnotation+"=true.")
	add(&r.warnings, relabeled,
		"Between two writes, HelmChartProxy %s does not select %s, which can uninstall the release. Change the old label in a later step.")
}
