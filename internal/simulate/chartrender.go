// SPDX-License-Identifier: Apache-2.0

package simulate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/charts"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/helm"
	"github.com/slipway-project/slipway/internal/model/manifest"
)

// maxRendered limits the Clusters of a chart without Details, because each takes a process of Helm.
const maxRendered, parallelRenders = 20, 4

// ReleaseEffect is a change that is the same on some Clusters.
type ReleaseEffect struct {
	Clusters []string `json:"clusters"`
	// Summary names the operation and the versions.
	Summary string `json:"summary"`
	// Changes and Removed compare the rendered objects with the last deployed revision. The folder crds is not included.
	Changes []Change `json:"changes,omitempty"`
	Removed []string `json:"removed,omitempty"`
	// Unknown explains why nothing was compared. Problem is an error that the controllers would have too.
	Unknown string `json:"unknown,omitempty"`
	Problem string `json:"problem,omitempty"`
}

// describe sets the effect of each step.
func (r *chartRun) describe(ctx context.Context, chart *helmv1.HelmChartProxy, steps []*releaseStep) {
	var renders errgroup.Group
	renders.SetLimit(parallelRenders)
	started := 0
	for _, step := range steps {
		if step.effect.Summary = step.summary(chart, helm.Rendered{}); step.after == nil {
			continue
		}
		if step.effect.Problem = r.missingDependency(step); step.effect.Problem != "" {
			continue
		}
		if started++; started > maxRendered && !r.question.Details {
			step.effect.Unknown = fmt.Sprintf("only %d Clusters are compared without --details", maxRendered)
			continue
		}
		r.content.failed = false
		switch request, err := r.newRequest(ctx, step); {
		case r.content.failed:
			step.effect.Unknown = "a Secret or ConfigMap cannot be read"
		case err != nil:
			step.effect.Problem = err.Error()
		default:
			renders.Go(func() error {
				step.render(ctx, r.question.Charts.Helm, chart, request)
				return nil
			})
		}
	}
	_ = renders.Wait() // the steps have the errors
}

func (r *chartRun) missingDependency(step *releaseStep) string {
	for _, name := range step.after.Spec.DependsOn {
		stored, other := r.Store.Find(charts.ChartKind.GroupKind(), client.ObjectKey{Namespace: step.after.Namespace, Name: name}), &helmv1.HelmChartProxy{}
		if stored == nil || !fromUnstructured(stored, other) || !charts.Selects(other, r.findCluster(step.cluster())) {
			return "HelmChartProxy " + name + " in dependsOn does not exist, or does not select the Cluster"
		}
	}
	return ""
}

// newRequest has no kubeconfig for a Cluster that does not exist yet.
func (r *chartRun) newRequest(ctx context.Context, step *releaseStep) (helm.Request, error) {
	cluster, secret := r.findCluster(step.cluster()), &corev1.Secret{}
	request, _, err := charts.NewRequest(step.after, r.content.getter(ctx))
	if err != nil {
		return request, err
	}
	if controlPlane := r.providerObject(cluster.Spec.ControlPlaneRef, cluster.Namespace); controlPlane != nil {
		request.KubernetesVersion = controlPlane.DesiredVersion()
	}
	err = r.content.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: credentials.KubeconfigSecretName(cluster.Name)}, secret)
	request.Kubeconfig = secret.Data[credentials.KubeconfigKey]
	return request, client.IgnoreNotFound(err)
}

func (s *releaseStep) render(ctx context.Context, program helm.Client, chart *helmv1.HelmChartProxy, request helm.Request) {
	switch rendered, err := program.Render(ctx, request); {
	case err == nil:
		s.effect.Summary = s.summary(chart, rendered)
		s.effect.compare(rendered, request.Target.Namespace)
	case ctx.Err() != nil:
		s.effect.Unknown = "the time limit was reached"
	case helm.WithReason("", err).Reason == helm.ReasonChartUnavailable:
		s.effect.Unknown = "the chart cannot be fetched from here: " + err.Error()
	case helm.WithReason("", err).Reason == helm.ReasonClusterUnreachable:
		s.effect.Unknown = "the cluster cannot be reached from here: " + err.Error()
	case len(request.Kubeconfig) == 0 || len(s.after.Spec.DependsOn) > 0 && s.before == nil:
		s.effect.Unknown = "the chart does not render before its Cluster and its dependencies exist: " + err.Error()
	default:
		s.effect.Problem = err.Error()
	}
}

// summary prefers the versions that Helm has found: an archive has none in the spec, and a failed upgrade leaves an earlier one.
func (s *releaseStep) summary(chart *helmv1.HelmChartProxy, found helm.Rendered) string {
	var parts []string
	from := found.DeployedVersion
	switch {
	case s.removes() && charts.Keeps(s.before, chart):
		parts = append(parts, fmt.Sprintf("leave %s in the cluster, unmanaged", charts.PlaceOf(s.before)))
	case s.removes():
		parts = append(parts, fmt.Sprintf("uninstall %s", charts.PlaceOf(s.before)))
	case s.before != nil && found.Chart.Version == "":
		from = cmp.Or(s.before.Spec.Version, "its version")
	}
	if s.after == nil {
		return parts[0]
	}
	switch place, to := charts.PlaceOf(s.after), cmp.Or(found.Chart.Version, s.after.Spec.Version, "an unknown version"); {
	case found.Unchanged:
		parts = append(parts, fmt.Sprintf("keep %s at %s", place, to))
	case from == "":
		parts = append(parts, fmt.Sprintf("install %s at %s", place, to))
	case from == to:
		parts = append(parts, fmt.Sprintf("update %s at %s", place, to))
	default:
		parts = append(parts, fmt.Sprintf("upgrade %s from %s to %s", place, from, to))
	}
	if len(s.after.Spec.DependsOn) > 0 {
		parts = append(parts, "after "+strings.Join(s.after.Spec.DependsOn, " and "))
	}
	return strings.Join(parts, ", ")
}

// compare relies on Helm's process to hide the values from Secrets.
func (e *ReleaseEffect) compare(rendered helm.Rendered, namespace string) {
	deployed, errDeployed := renderedObjects(rendered.Deployed, namespace)
	desired, errDesired := renderedObjects(rendered.Desired, namespace)
	if err := cmp.Or(errDeployed, errDesired); err != nil {
		e.Unknown = "the rendered objects cannot be read: " + err.Error()
		return
	}
	for _, name := range slices.Sorted(maps.Keys(desired)) {
		if change := (visibility{all: true, byName: true}).diff(deployed[name], desired[name]); change.Any() {
			e.Changes = append(e.Changes, change)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(deployed)) {
		object := deployed[name]
		if marks := object.GetAnnotations(); desired[name] == nil && marks["helm.sh/resource-policy"] != "keep" && marks["helm.sh/hook"] == "" {
			e.Removed = append(e.Removed, displayName(object.GetKind(), client.ObjectKeyFromObject(object)))
		}
	}
}

// renderedObjects gives an object the same key with and without the namespace of its release.
func renderedObjects(text, namespace string) (map[string]*unstructured.Unstructured, error) {
	content, err := manifest.Read([]byte(text))
	objects := map[string]*unstructured.Unstructured{}
	for _, object := range content.Objects {
		objects[fmt.Sprintln(object.GroupVersionKind().GroupKind(), cmp.Or(object.GetNamespace(), namespace), object.GetName())] = object.Unstructured
	}
	return objects, err
}
