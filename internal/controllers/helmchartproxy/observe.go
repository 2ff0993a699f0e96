// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// arrivalTime is the time in which a move creates the objects of a Cluster, and the controllers rebuild its status.
const arrivalTime = time.Minute

// Snapshot is the input of Plan.
type Snapshot struct {
	Now   time.Time
	Chart *helmv1.HelmChartProxy
	// Targets are the Clusters that the chart selects or has a release on, in the order of their names.
	Targets []Target
	// Cycle leads from the chart through dependsOn back to it; empty if there is none.
	Cycle []string
	// ContentDigest identifies the current archive and valuesFrom.
	ContentDigest string
	// ContentProblem explains why a Secret or ConfigMap cannot be used.
	ContentProblem string
	// Resolves is true if the repository has to name the version. Source and Job are for that.
	Resolves bool
	Source   helm.Source `json:"-"`
	Job      *charts.Job
	Failure  *plan.Failure
}

// Target is a Cluster with its release. One of the two may be nil.
type Target struct {
	Cluster *clusterv1.Cluster
	Release *helmv1.HelmReleaseProxy
	// Predecessor is a deleted object that waits until a new one continues its release under the same name.
	Predecessor *helmv1.HelmReleaseProxy
	// Selected is false for a Cluster that is being deleted, and for a second release on a Cluster.
	Selected bool
	// Arriving is true shortly after a move has created the Cluster, or the release without its Cluster.
	Arriving bool
	// Values or Problem is the result of valuesTemplate, if the Cluster is selected and initialized.
	Values, Problem string
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key, jobs charts.Jobs) (Snapshot, error) {
	s, chart := Snapshot{Now: reader.Now(), Failure: reader.LastFailure()}, &helmv1.HelmChartProxy{}
	if err := reader.Get(ctx, key, chart); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	all, clusters, releases := &helmv1.HelmChartProxyList{}, &clusterv1.ClusterList{}, &helmv1.HelmReleaseProxyList{}
	here, from := client.InNamespace(key.Namespace), client.Reader(reader)
	if chart.DeletionTimestamp != nil { // the cache can still show the owner of an orphaned release
		from = reader.APIReader()
	}
	err := errors.Join(reader.List(ctx, all, here, client.UnsafeDisableDeepCopy), reader.List(ctx, clusters, here, client.UnsafeDisableDeepCopy),
		from.List(ctx, releases, here, client.MatchingLabels{helmv1.HelmChartProxyLabel: key.Name}, client.UnsafeDisableDeepCopy))
	if err != nil {
		return s, fmt.Errorf("list charts, Clusters and releases: %w", err)
	}
	s.Chart, s.Targets = chart, pair(chart, clusters.Items, releases.Items)
	if chart.DeletionTimestamp != nil {
		return s, nil
	}
	for i, t := range s.Targets {
		if t.Cluster == nil {
			s.Targets[i].Arriving = s.Now.Sub(t.Release.CreationTimestamp.Time) < arrivalTime
		} else if lifecycle.FirstUID(t.Cluster) != t.Cluster.UID {
			s.Targets[i].Arriving = s.Now.Sub(t.Cluster.CreationTimestamp.Time) < arrivalTime
		}
	}
	dependsOn := map[string][]string{}
	for i := range all.Items {
		dependsOn[all.Items[i].Name] = all.Items[i].Spec.DependsOn
	}
	s.Cycle = charts.Path(dependsOn, key.Name, key.Name)
	get := func(key engine.Key, into plan.Object) error {
		return reader.APIReader().Get(ctx, key, into, engine.Watched())
	}
	content, err := charts.ReadContent(key.Namespace, chart.Spec.ReleaseSettings, get)
	s.Resolves = jobs != nil && chart.Spec.Archive == nil
	if s.Resolves && err == nil {
		s.Job = jobs.Job(plan.RefTo(charts.ChartKind, chart))
		s.Source, err = charts.NewSource(key.Namespace, chart.Spec.ReleaseSettings, get)
	}
	s.ContentDigest = content.Digest
	if err != nil {
		s.ContentProblem = err.Error()
	}
	renderValues(ctx, reader, chart, s.Targets)
	return s, ctx.Err()
}

// pair finds releases by their spec, because the add-on provider has given them random names.
func pair(chart *helmv1.HelmChartProxy, clusters []clusterv1.Cluster, releases []helmv1.HelmReleaseProxy) []Target {
	byName, selected := map[string]*clusterv1.Cluster{}, map[string]bool{}
	for i := range clusters {
		cluster := &clusters[i]
		byName[cluster.Name] = cluster
		if chart.DeletionTimestamp == nil && cluster.DeletionTimestamp == nil && charts.Selects(chart, cluster) {
			selected[cluster.Name] = true
		}
	}
	var targets []Target
	for i := range releases {
		// After kubectl delete --cascade=orphan, only the label remains.
		if release := &releases[i]; chart.DeletionTimestamp == nil || metav1.IsControlledBy(release, chart) {
			targets = append(targets, Target{Cluster: byName[release.Spec.ClusterRef.Name], Release: release})
		}
	}
	slices.SortFunc(targets, func(a, b Target) int {
		return cmp.Or(lifecycle.CompareCreated(a.Release, b.Release), cmp.Compare(a.Release.Name, b.Release.Name))
	})
	predecessors := map[string]*helmv1.HelmReleaseProxy{}
	for i, target := range targets {
		if target.Release.DeletionTimestamp != nil && charts.HasOwnName(target.Release, chart) {
			predecessors[target.name()] = target.Release
			continue
		}
		targets[i].Selected = selected[target.name()]
		delete(selected, target.name())
	}
	for name := range selected {
		targets = append(targets, Target{Cluster: byName[name], Predecessor: predecessors[name], Selected: true})
	}
	slices.SortStableFunc(targets, func(a, b Target) int { return cmp.Compare(a.name(), b.name()) })
	return targets
}
