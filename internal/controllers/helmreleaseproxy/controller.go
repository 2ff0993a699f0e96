// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

// Controller returns the controller of HelmReleaseProxies. It only reads from the client; jobs do the rest.
func Controller(jobs charts.Jobs, revisions helm.Client) engine.Controller[Snapshot, helmv1.HelmReleaseProxyStatus] {
	return engine.Controller[Snapshot, helmv1.HelmReleaseProxyStatus]{
		Name: "helmreleaseproxy", Kind: charts.ReleaseKind,
		Inputs: []engine.Input{
			engine.For(&helmv1.HelmReleaseProxy{}),
			engine.Watches(&helmv1.HelmReleaseProxy{}, relatedReleases),
			engine.Watches(&helmv1.HelmChartProxy{}, unsettledReleases).WhenChanged(watchedFields),
			engine.Watches(&clusterv1.Cluster{}, func(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
				return releasesOn(ctx, reader, client.ObjectKeyFromObject(cluster), nil)
			}).WhenChanged(watchedFields),
			engine.ReadsUncached(&corev1.ConfigMap{}),
			engine.ReadsUncached(&corev1.Secret{}),
			engine.WatchesWorkloadNodes(func(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
				if event.Node != nil {
					return nil
				}
				return releasesOn(ctx, reader, event.Cluster, nil)
			}),
			engine.WatchesSystem(charts.System, func(ctx context.Context, _ engine.Reader, enqueue func(engine.Key)) error {
				jobs.Watch(ctx, charts.ReleaseKind.Kind, enqueue)
				return nil
			}),
		},
		Outputs: []engine.Output{engine.Writes(charts.ReleaseKind, "patch", "patch status", "delete"), engine.Operates(charts.System)},
		Observe: observer{jobs: jobs, revisions: revisions}.observe,
		Object: func(s Snapshot) client.Object {
			if s.Release == nil {
				return nil
			}
			return s.Release
		},
		Plan: Plan, Remaining: remaining,
	}
}

// watchedFields leaves out the status, which changes with each Machine or release.
func watchedFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	return fmt.Sprint(object.GetGeneration(), object.GetDeletionTimestamp() != nil, object.GetLabels(), object.GetAnnotations(), ok && initialized(cluster))
}

// releasesOn returns the releases of a Cluster that match; all of them for nil.
func releasesOn(ctx context.Context, reader engine.Reader, cluster engine.Key, matches func(*helmv1.HelmReleaseProxy) bool) []engine.Key {
	return engine.KeysWhere(ctx, reader, &helmv1.HelmReleaseProxyList{}, func(release *helmv1.HelmReleaseProxy) bool {
		return release.Spec.ClusterRef.Name == cluster.Name && (matches == nil || matches(release))
	}, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name))
}

func relatedReleases(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	changed, ok := object.(*helmv1.HelmReleaseProxy)
	if !ok {
		return nil
	}
	return releasesOn(ctx, reader, clusterKey(changed), func(other *helmv1.HelmReleaseProxy) bool {
		return needs(other, changed) || needs(changed, other) || charts.PlaceOf(other) == charts.PlaceOf(changed)
	})
}

// unsettledReleases spares the workload clusters a read for each edit of a chart: a ready release depends on none.
func unsettledReleases(ctx context.Context, reader engine.Reader, chart client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &helmv1.HelmReleaseProxyList{}, func(release *helmv1.HelmReleaseProxy) bool { return !charts.Ready(release) },
		client.InNamespace(chart.GetNamespace()))
}
