// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// ForCluster returns a planner for a command that changes one cluster.
func (p Planner) ForCluster(cluster *clusterv1.Cluster) Planner {
	p.only, p.keepRevision = client.ObjectKeyFromObject(cluster), cluster.Annotations[topology.RevisionAnnotation] != ""
	return p
}

// narrowed is ForCluster if the writes affect no other cluster. The work on the others then does not outdate the plan.
func (p Planner) narrowed(ctx context.Context, proposal *Proposal) Planner {
	clusters := proposal.Clusters()
	if len(clusters) != 1 || slices.ContainsFunc(proposal.results, mayAffectOthers) {
		return p
	}
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: clusters[0].Namespace, Name: clusters[0].Name}}
	if client.IgnoreNotFound(p.Client.Get(ctx, clusters[0], cluster)) != nil {
		return p
	}
	return p.ForCluster(cluster)
}

func mayAffectOthers(result forecast.DryRunResult) bool {
	object := result.After
	if object.GetKind() == helmv1.HelmChartProxyKind || result.IsPolicy() {
		return true // also without a change, its plan has the remaining waves
	}
	if !forecast.Diff(result.Before, object).Any() {
		return false
	}
	if object.GetKind() == settings.Kind.Kind {
		forOneCluster := clusterOf(object) != "" && (result.Before == nil || clusterOf(result.Before) == clusterOf(object))
		if !forOneCluster {
			return true
		}
	}
	if object.GetKind() == clustertree.ClusterResourceSetKind.Kind || object.GetKind() == hostsv1.HostKind {
		return true
	}
	return result.Before != nil && (clusterOf(object) == "" || mayBeShared(object))
}

// Clusters returns the clusters of the written objects, and the clusters that use a written class or a file from a written Secret.
func (p *Proposal) Clusters() (clusters []client.ObjectKey) {
	add := func(namespace, name string) {
		if key := (client.ObjectKey{Namespace: namespace, Name: name}); name != "" && !slices.Contains(clusters, key) {
			clusters = append(clusters, key)
		}
	}
	for _, result := range p.results {
		add(result.After.GetNamespace(), clusterOf(result.After))
	}
	for _, user := range p.fileUsers {
		add(user.Namespace, user.Name)
	}
	for _, user := range p.basis.users {
		namespace, name, _ := strings.Cut(user, "/")
		add(namespace, name)
	}
	return clusters
}

// Creates reports whether a Cluster is new.
func (p *Proposal) Creates(cluster client.ObjectKey) bool {
	return slices.ContainsFunc(p.results, func(r forecast.DryRunResult) bool {
		return r.Before == nil && r.After.GetKind() == clusterv1.ClusterKind && client.ObjectKeyFromObject(r.After) == cluster
	})
}

// NewHosts returns the planned hosts of the Clusters. The forecast can also have hosts for which other clusters wait.
func (p *Proposal) NewHosts() []forecast.Host {
	if slices.ContainsFunc(p.results, forecast.DryRunResult.IsPolicy) { // its patch versions need their images before the window
		return p.Forecast.Hosts
	}
	clusters := p.Clusters()
	return slices.DeleteFunc(slices.Clone(p.Forecast.Hosts), func(host forecast.Host) bool {
		return !slices.Contains(clusters, client.ObjectKey{Namespace: host.Machine.Namespace, Name: host.Object.GetLabels()[clusterv1.ClusterNameLabel]})
	})
}
