// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"cmp"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func (a Advisor) forCharts(cause diagnosis.Problem) []Suggestion {
	namespace := operations.NamespaceFlag(cause.GetNamespace())
	if cause.Kind == helmv1.HelmReleaseProxyKind && a.Tree.Cluster == nil && len(a.Tree.Releases) > 0 { // it was reached from its chart
		return []Suggestion{advice("for the steps in its Cluster:"), run("slipway why helmreleaseproxy/%s%s", cause.GetName(), namespace)}
	} else if cause.Kind == helmv1.HelmReleaseProxyKind {
		return a.forRelease(cause)
	}
	switch awaited := whyAwaited(cause); {
	case cause.Condition.Reason == helmv1.WaveStoppedReason && awaited != nil:
		return []Suggestion{
			advice("find the cause on the Cluster that stops the others:"), awaited[0],
			advice("a corrected or earlier version goes to that Cluster first:"), a.edit(cause.Object),
		}
	case cause.Condition.Reason == helmv1.WaveStoppedReason:
		return a.forStoppedWave(cause)
	case cause.Condition.Reason == helmv1.ContentUnavailableReason:
		return a.forMissingReference(cause)
	case cause.Condition.Reason == helmv1.ChartVersionUnknownReason:
		return []Suggestion{advice("check repoURL, chartName, version and credentials:"), a.edit(cause.Object)}
	case cause.NeedsAction:
		return a.forWrongField(cause)
	}
	return []Suggestion{
		advice("list its releases; slipway why explains each:"),
		run("kubectl get helmreleaseproxies%s -l %s", namespace, helmv1.HelmChartProxyLabel+"="+cause.GetName()),
	}
}

func (a Advisor) forRelease(cause diagnosis.Problem) []Suggestion {
	namespace, edit := operations.NamespaceFlag(cause.GetNamespace()), a.edit(cause.Object)
	if chart := charts.ChartOf(cause); chart != "" {
		edit = run("kubectl edit helmchartproxy %s%s", chart, namespace)
	}
	annotate := func(key, value string) Suggestion {
		return run("kubectl annotate helmreleaseproxy %s%s --overwrite %s", cause.GetName(), namespace, key+"="+value)
	}
	// Each retry needs a new value, and changes the resource version.
	retry := annotate(helmv1.RetryAnnotation, cause.GetResourceVersion())
	inCluster, _, _ := unstructured.NestedString(cause.Content(), "spec", "namespace")
	pods := a.runInWorkload("-n %s get pods,jobs,events", cmp.Or(inCluster, "default"))
	switch cause.Condition.Reason {
	case helmv1.HelmInstallOrUpgradeFailedReason:
		steps := []Suggestion{advice("correct the chart's source or values, or return to the earlier version:"), edit, advice("or look for a cause in the cluster:")}
		return append(append(steps, pods...), advice("failed attempts are repeated with growing pauses; to start one now:"), retry)
	case helmv1.HelmReleaseDeletionFailedReason:
		return []Suggestion{
			advice("remove the cause, and try again:"), retry, advice("or leave the release in the cluster:"), annotate(helmv1.KeepReleaseAnnotation, "true"),
		}
	case helmv1.HelmReleaseGetFailedReason:
		return a.forConnection(cause)
	case helmv1.HelmReleasePendingReason:
		return append([]Suggestion{advice("Helm waits for hooks and Pods, up to options.timeout; to see them:")}, pods...)
	case helmv1.ContentUnavailableReason, helmv1.ReleaseConflictReason:
		return []Suggestion{advice("make the change that the root cause names; for the chart:"), edit}
	}
	return []Suggestion{advice("list charts and releases; slipway why explains each:"), run("kubectl get helmchartproxies,helmreleaseproxies%s", namespace)}
}
