// SPDX-License-Identifier: Apache-2.0

package forecast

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
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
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
	// KeptClaims outlast their removal from the release, and LostClaims do not.
	KeptClaims []string `json:"keptClaims,omitempty"`
	LostClaims []string `json:"lostClaims,omitempty"`
	// Notes are about claims and the folder crds.
	Notes []string `json:"notes,omitempty"`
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
		step.effect.Summary, step.uninstalls = step.summary(chart, helm.Rendered{}), step.removes() && losses.Allowed(losses.OfRelease(step.before, chart))
		if step.after != nil {
			step.effect.Problem = cmp.Or(r.missingDependency(step), r.conflict(chart, step))
		}
		if step.effect.Problem != "" || step.after == nil && (!step.uninstalls || r.findCluster(step.cluster()) == nil) {
			continue
		}
		started++
		if started > maxRendered && !r.question.Details {
			step.effect.Unknown = fmt.Sprintf("only %d Clusters are compared without --details", maxRendered)
			if text := "HelmChartProxy " + chart.Name + " may delete claims in further Clusters; see --details."; step.uninstalls && !slices.Contains(r.losses, text) {
				r.losses = append(r.losses, text)
			}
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
				if step.after != nil {
					step.render(ctx, r.question.Charts.Helm, chart, request)
				}
				if step.uninstalls && step.effect.Problem == "" {
					step.predictRemoval(ctx, r.question.Charts.Helm, request)
				}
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

// conflict finds another chart with the place that a release gets.
func (r *chartRun) conflict(chart *helmv1.HelmChartProxy, step *releaseStep) string {
	if step.before != nil && !step.removes() {
		return ""
	}
	place := charts.PlaceOf(step.after)
	for _, other := range apistore.TypedObjects[helmv1.HelmChartProxy](r.Store, charts.ChartKind) {
		competes := other.Name != chart.Name && other.DeletionTimestamp == nil && charts.PlaceFor(other.Spec.ReleaseSettings, other.Name) == place
		if competes && charts.Selects(other, r.findCluster(step.cluster())) {
			return fmt.Sprintf("HelmChartProxy %s has the release %s too; choose another releaseName", other.Name, place)
		}
	}
	return ""
}

// newRequest has no kubeconfig for a Cluster that does not exist yet.
func (r *chartRun) newRequest(ctx context.Context, step *releaseStep) (request helm.Request, err error) {
	cluster, secret := r.findCluster(step.cluster()), &corev1.Secret{}
	if step.after != nil {
		if request, _, err = charts.NewRequest(step.after, r.content.getter(ctx)); err != nil {
			return request, err
		}
	}
	if step.uninstalls {
		request.Predecessor = client.ObjectKey(charts.PlaceOf(step.before))
	}
	if controlPlane := r.providerObject(cluster.Spec.ControlPlaneRef, cluster.Namespace); controlPlane != nil {
		request.KubernetesVersion = controlPlane.DesiredVersion()
	}
	err = r.content.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: credentials.KubeconfigSecretName(cluster.Name)}, secret)
	request.Kubeconfig = secret.Data[credentials.KubeconfigKey]
	if r.question.Charts.Route != nil {
		request.Kubeconfig = r.question.Charts.Route(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: cluster.Name}, request.Kubeconfig)
	}
	return request, client.IgnoreNotFound(err)
}

func (s *releaseStep) render(ctx context.Context, program helm.Client, chart *helmv1.HelmChartProxy, request helm.Request) {
	switch rendered, err := program.Render(ctx, request); {
	case err == nil:
		s.effect.Summary = s.summary(chart, rendered)
		s.effect.compare(rendered, request.Target.Namespace)
		s.effect.addClaims(rendered)
		if names := plan.JoinFirst(rendered.ChangedCRDs, 5, ", "); names != "" && request.Options.Upgrade.CRDs {
			s.effect.Notes = append(s.effect.Notes, "These CRDs are upgraded: "+names+".")
		} else if names != "" {
			s.effect.Notes = append(s.effect.Notes, "These CRDs differ from the chart's, and stay unless you set options.upgrade.crds: "+names+".")
		}
	case ctx.Err() != nil:
		s.effect.Unknown = "the time limit was reached"
	case helm.WithReason("", err).Reason == helm.ReasonChartNotFound:
		s.effect.Problem = err.Error()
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

func (s *releaseStep) predictRemoval(ctx context.Context, program helm.Client, request helm.Request) {
	target := helm.Target{Kubeconfig: request.Kubeconfig, Namespace: request.Predecessor.Namespace, Name: request.Predecessor.Name}
	rendered, err := program.Render(ctx, helm.Request{Target: target, Source: helm.Source{Namespace: s.before.Namespace}, Removal: true})
	s.effect.addClaims(rendered)
	if err != nil {
		s.effect.Notes = append(s.effect.Notes, "The claims of the release cannot be read from here: "+oneLine(err.Error()))
	}
}

func (e *ReleaseEffect) addClaims(rendered helm.Rendered) {
	e.KeptClaims, e.LostClaims = append(e.KeptClaims, rendered.KeptClaims...), append(e.LostClaims, rendered.LostClaims...)
	for _, claim := range rendered.KeptClaims {
		_, name, _ := strings.Cut(claim, "/")
		e.Removed = slices.DeleteFunc(e.Removed, func(object string) bool {
			return object == "PersistentVolumeClaim "+name || object == "PersistentVolumeClaim "+claim
		})
		e.Notes = append(e.Notes, "The claim "+claim+" stays with its data until you delete it.")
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
	case isOlder(to, from):
		parts = append(parts, fmt.Sprintf("downgrade %s from %s to %s", place, from, to))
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
