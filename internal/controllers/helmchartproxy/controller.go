// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
)

// The contract roles are also the names of the objects in templates.
const roleControlPlane, roleInfrastructure = "ControlPlane", "InfraCluster"

// Controller returns the controller of HelmChartProxies. Without jobs, as in a forecast, it asks no repository.
func Controller(jobs charts.Jobs) engine.Controller[Snapshot, helmv1.HelmChartProxyStatus] {
	configMap := &metav1.PartialObjectMetadata{}
	configMap.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("ConfigMap"))
	return engine.Controller[Snapshot, helmv1.HelmChartProxyStatus]{
		Name: "helmchartproxy", Kind: charts.ChartKind,
		Inputs: []engine.Input{
			engine.For(&helmv1.HelmChartProxy{}),
			engine.Watches(&helmv1.HelmChartProxy{}, chartsWhere(hasDependencies)).WhenChanged(func(o client.Object) string { return fmt.Sprint(o.GetGeneration()) }),
			engine.Watches(&helmv1.HelmReleaseProxy{}, chartOfRelease),
			engine.Watches(&clusterv1.Cluster{}, chartsWhere(func(*helmv1.HelmChartProxy, client.Object) bool { return true })),
			engine.WatchesContract(roleControlPlane, chartsReading(roleControlPlane)),
			engine.WatchesContract(roleInfrastructure, chartsReading(roleInfrastructure)),
			engine.Watches(configMap, chartsWhere(refersTo)),
			engine.ReadsUncached(&corev1.ConfigMap{}),
			engine.ReadsUncached(&corev1.Secret{}),
			engine.WatchesSystem(charts.System, func(ctx context.Context, _ engine.Reader, enqueue func(engine.Key)) error {
				if jobs != nil {
					jobs.Watch(ctx, charts.ChartKind.Kind, enqueue)
				}
				return nil
			}),
		},
		Outputs: []engine.Output{
			engine.Writes(charts.ChartKind, "patch", "patch status"), engine.Writes(charts.ReleaseKind, "create", "patch", "delete"), engine.Operates(charts.System),
		},
		Observe: func(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
			return observe(ctx, reader, key, jobs)
		},
		Object: func(s Snapshot) client.Object {
			if s.Chart == nil {
				return nil
			}
			return s.Chart
		},
		Plan: Plan, Remaining: remaining, DebouncedStatusFields: []string{"matchingClusters"},
	}
}

type keysFunc = func(context.Context, engine.Reader, client.Object) []engine.Key

func chartsWhere(affected func(*helmv1.HelmChartProxy, client.Object) bool) keysFunc {
	return func(ctx context.Context, reader engine.Reader, changed client.Object) []engine.Key {
		return engine.KeysWhere(ctx, reader, &helmv1.HelmChartProxyList{}, func(chart *helmv1.HelmChartProxy) bool { return affected(chart, changed) },
			client.InNamespace(changed.GetNamespace()))
	}
}

func chartsReading(role string) keysFunc {
	return chartsWhere(func(chart *helmv1.HelmChartProxy, _ client.Object) bool { return reads(chart, role) })
}

func hasDependencies(chart *helmv1.HelmChartProxy, _ client.Object) bool {
	return len(chart.Spec.DependsOn) > 0
}

func refersTo(chart *helmv1.HelmChartProxy, configMap client.Object) bool {
	named := func(ref helmv1.ContentReference) bool { return ref.Name == configMap.GetName() }
	return chart.Spec.Archive != nil && named(*chart.Spec.Archive) || slices.ContainsFunc(chart.Spec.ValuesFrom, named)
}

func chartOfRelease(_ context.Context, _ engine.Reader, release client.Object) []engine.Key {
	if name := charts.ChartOf(release); name != "" {
		return []engine.Key{{Namespace: release.GetNamespace(), Name: name}}
	}
	return nil
}
