// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"cmp"
	"context"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now      time.Time
	Settings *configv1.ClusterSettings
	// All are the settings of the namespace.
	All         []configv1.ClusterSettings
	Clusters    []Cluster
	LastFailure *plan.Failure
}

// Cluster is one that the settings concern.
type Cluster struct {
	*clusterv1.Cluster
	Resolved
	Owners []settings.Owner
	// Trouble explains why it is not healthy with the settings that it has.
	Trouble string
}

// Resolved is the record of a Cluster after all waves. With a refusal, the Cluster keeps the one that it has.
type Resolved struct {
	Wanted  settings.Values
	Refusal error
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key, forecast bool) (s Snapshot, err error) {
	s = Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
	s.All, err = gates.Settings(ctx, reader, key.Namespace)
	at := slices.IndexFunc(s.All, func(object configv1.ClusterSettings) bool { return object.Name == key.Name })
	if at < 0 {
		return s, err
	}
	s.Settings = s.All[at].DeepCopy()
	clusters, err := gates.ClustersOf(ctx, reader, s.Settings)
	if err != nil {
		return s, err
	}
	slices.SortFunc(clusters, func(a, b clusterv1.Cluster) int { return cmp.Compare(a.Name, b.Name) })
	seen, err := observeEffects(ctx, reader, s.Settings, forecast)
	for i := 0; i < len(clusters) && err == nil; i++ {
		cluster := Cluster{Cluster: &clusters[i]}
		if cluster.Resolved, err = resolve(ctx, reader, s.All, cluster.Cluster); err != nil {
			return s, err
		}
		if cluster.Owners, err = observeOwners(ctx, reader, cluster.Cluster); err != nil {
			return s, err
		}
		cluster.Trouble, err = seen.trouble(ctx, cluster.Cluster, cluster.Owners)
		s.Clusters = append(s.Clusters, cluster)
	}
	return s, err
}

// ClusterSnapshot is the input of PlanCluster.
type ClusterSnapshot struct {
	Now time.Time
	// Cluster is nil without work.
	Cluster *clusterv1.Cluster
	Resolved
	All        []configv1.ClusterSettings
	Owners     []settings.Owner
	LacksClass bool
	// LostTemplates are the deleted templates of its built-in class.
	LostTemplates []*unstructured.Unstructured
	// Class is the built-in class of a Cluster that may need more than an earlier version has put into it.
	Class *clusterv1.ClusterClass
	Sets  []addonsv1.ClusterResourceSet
	// Updater is true if a runtime extension updates Machines, and nil if that is unknown.
	Updater     *bool
	LastFailure *plan.Failure
}

func observeCluster(ctx context.Context, reader engine.Reader, key engine.Key) (s ClusterSnapshot, err error) {
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil || cluster.DeletionTimestamp != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.All, err = gates.Settings(ctx, reader, key.Namespace)
	controlPlane := controlPlaneOf(ctx, reader, cluster)
	hasRecord := settings.HasRecord(cluster) || controlPlane != nil && settings.HasRecord(controlPlane)
	if err != nil {
		return s, err
	}
	needsSettings := len(s.All) > 0 || builtin.ClassOf(cluster) != "" || isRefused(cluster) || hasRecord
	if !needsSettings {
		return s, err
	}
	s.Now, s.Cluster, s.LastFailure = reader.Now(), cluster.DeepCopy(), reader.LastFailure()
	// A Cluster must not cause writes in another namespace.
	if class := topology.ClassOf(cluster); builtin.ClassOf(cluster) != "" && class.Namespace == key.Namespace {
		found := &clusterv1.ClusterClass{}
		err := reader.Get(ctx, class, found, client.UnsafeDisableDeepCopy)
		s.LacksClass = apierrors.IsNotFound(err)
		if err == nil && (builtin.HasNamedEndpoint(cluster) || builtin.UsesAdditions(cluster)) {
			s.Class = found
		}
		if err == nil {
			if s.LostTemplates, err = lostTemplates(ctx, reader, found); err != nil {
				return s, err
			}
		}
	}
	if effective.Of(cluster).Behavior.Value == effective.LikeClusterAPI {
		if handlers, err := extensions.Handlers(ctx, reader, hooks.UpdateMachine, key.Namespace); err == nil {
			s.Updater = new(len(handlers) > 0)
		}
	}
	if s.Resolved, err = resolve(ctx, reader, s.All, cluster); err != nil {
		return s, err
	}
	if s.Owners, err = observeOwners(ctx, reader, cluster); err != nil {
		return s, err
	}
	sets := &addonsv1.ClusterResourceSetList{}
	err = reader.List(ctx, sets, client.InNamespace(key.Namespace))
	s.Sets = sets.Items
	return s, err
}
