// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	"cmp"
	"maps"
	"reflect"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// desiredSpec returns the spec that a Cluster should get.
func desiredSpec(s Snapshot, t Target) helmv1.HelmReleaseProxySpec {
	if t.installed() && charts.Once(t.Release) {
		spec := t.Release.Spec
		spec.DependsOn, spec.Credentials, spec.TLSConfig = s.Chart.Spec.DependsOn, s.Chart.Spec.Credentials, s.Chart.Spec.TLSConfig
		return spec
	}
	spec := helmv1.HelmReleaseProxySpec{
		ClusterRef: clusterReference(t.Cluster), ReleaseSettings: s.Chart.Spec.ReleaseSettings, Values: t.Values, ContentDigest: s.ContentDigest,
	}
	resolved, known := charts.ResolvedOf(s.Chart)
	spec.Version, spec.ChartDigest = resolved.Version, resolved.Digest
	if !known && t.Release != nil && t.Release.Spec.Version == spec.Version && t.Release.Spec.ChartName == spec.ChartName { // in a forecast
		spec.ChartDigest = t.Release.Spec.ChartDigest
	}
	if t.Release != nil && t.Release.Spec.ChartDigest != "" && !charts.Failed(t.Release) { // a version that is packed again is no upgrade
		kept := spec
		kept.ChartDigest = t.Release.Spec.ChartDigest
		if charts.Mark(kept) == charts.Mark(t.Release.Spec) {
			spec = kept
		}
	}
	if last := cmp.Or(t.Release, t.Predecessor); last != nil { // the add-on provider may have generated its name
		spec.ClusterRef = last.Spec.ClusterRef
		spec.ReleaseName = cmp.Or(spec.ReleaseName, last.Spec.ReleaseName)
	}
	place := charts.PlaceFor(spec.ReleaseSettings, s.Chart.Name)
	spec.ReleaseNamespace, spec.ReleaseName = place.Namespace, place.Name
	return spec
}

func clusterReference(cluster *clusterv1.Cluster) corev1.ObjectReference {
	return corev1.ObjectReference{APIVersion: clusterv1.GroupVersion.String(), Kind: clusterv1.ClusterKind, Namespace: cluster.Namespace, Name: cluster.Name}
}

// changesCluster is false for a change of options, credentials or the order, which needs no wave.
func changesCluster(s Snapshot, t Target) bool {
	spec := desiredSpec(s, t)
	return t.Release == nil || charts.Mark(spec) != charts.Mark(t.Release.Spec) || charts.PlaceFor(spec.ReleaseSettings, s.Chart.Name) != charts.PlaceOf(t.Release)
}

// write gives a Cluster the desired spec. It returns no action if the release has it.
func write(s Snapshot, t Target, inWave bool) []plan.Action {
	wanted := &helmv1.HelmReleaseProxy{Spec: desiredSpec(s, t)}
	if t.Release != nil {
		wanted.Annotations = maps.Clone(t.Release.Annotations)
	} else if s.Chart.Spec.ReleaseName == "" {
		wanted.Annotations = map[string]string{helmv1.GeneratedNameAnnotation: "true"}
	}
	if !metav1.HasAnnotation(wanted.ObjectMeta, helmv1.ReleaseAnnotation) {
		metav1.SetMetaDataAnnotation(&wanted.ObjectMeta, helmv1.ReleaseAnnotation, records.Encode(charts.Record{Place: charts.PlaceOf(cmp.Or(t.Release, wanted))}))
	}
	delete(wanted.Annotations, helmv1.WaveAnnotation)
	if inWave {
		wanted.Annotations[helmv1.WaveAnnotation] = "true"
	}
	template := charts.TemplateOf(s.Chart)
	delete(wanted.Annotations, charts.TemplateAnnotation)
	if template != "" {
		wanted.Annotations[charts.TemplateAnnotation] = template
	}
	if t.Release == nil {
		suffix := charts.Hash(s.Chart.Name, t.name())
		if t.Predecessor != nil {
			suffix = charts.Hash(t.Predecessor.Name)
		}
		wanted.Namespace, wanted.Name = s.Chart.Namespace, s.Chart.Name+"-"+t.name()+"-"+suffix[:5]
		wanted.Labels = map[string]string{clusterv1.ClusterNameLabel: t.name(), helmv1.HelmChartProxyLabel: s.Chart.Name}
		wanted.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(charts.ChartKind, s.Chart, true)}
		wanted.Finalizers = []string{helmv1.HelmReleaseProxyFinalizer}
		return []plan.Action{plan.Create{Object: plan.Intent(charts.ReleaseKind, wanted), Reason: "the chart selects Cluster " + t.name()}}
	}
	patch := plan.Patch{Ref: plan.RefTo(charts.ReleaseKind, t.Release), Reason: "its wave has ended", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/resourceVersion", Value: t.Release.ResourceVersion},
		{Op: "add", Path: "/metadata/annotations", Value: wanted.Annotations},
	}}
	if !reflect.DeepEqual(wanted.Spec, t.Release.Spec) && !reflect.DeepEqual(specFields(wanted.Spec), specFields(t.Release.Spec)) {
		patch.Operations = append(patch.Operations, plan.PatchOperation{Op: "replace", Path: "/spec", Value: specFields(wanted.Spec), Secret: true})
		patch.Reason = "Cluster " + t.name() + " gets the current spec of the chart"
	} else if template != t.Release.Annotations[charts.TemplateAnnotation] {
		patch.Reason = "the current valuesTemplate leaves its values as they are"
	} else if inWave == t.inWave() {
		return nil
	}
	return []plan.Action{patch}
}

// specFields leaves out empty lists and maps, which are not stored.
func specFields(spec helmv1.HelmReleaseProxySpec) any {
	return plan.Intent(charts.ReleaseKind, &helmv1.HelmReleaseProxy{Spec: spec}).Object["spec"]
}

// adoptAndDelete returns the writes that need neither values nor a wave.
func adoptAndDelete(s Snapshot) (actions []plan.Action) {
	for _, t := range s.Targets {
		switch {
		case t.Release == nil, t.Release.DeletionTimestamp != nil, t.paused():
		case t.Cluster == nil && t.Arriving:
		case !t.Selected:
			actions = append(actions, plan.Delete{
				Ref: plan.RefTo(charts.ReleaseKind, t.Release), Takes: plan.Elsewhere, Reason: "the chart no longer applies to Cluster " + t.name(),
			})
		case metav1.GetControllerOf(t.Release) == nil:
			intent := plan.IntentFor(charts.ReleaseKind, t.Release)
			intent.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(charts.ChartKind, s.Chart, true)})
			actions = append(actions, plan.Apply{Object: intent, Aspect: "owner", Reason: "it has the label of the chart, and no owner"})
		}
	}
	return actions
}
