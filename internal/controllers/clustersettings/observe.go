// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/addons/registries"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/internal/model/topology/settings"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now      time.Time
	Settings *configv1.ClusterSettings
	// All are the settings of the namespace.
	All      []configv1.ClusterSettings
	Clusters []clusterv1.Cluster
	// Troubles explain, by the name of a Cluster, why it is not healthy with the settings that it has.
	Troubles    map[string]string
	LastFailure *plan.Failure
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key, forecast bool) (s Snapshot, err error) {
	s = Snapshot{Now: reader.Now(), Troubles: map[string]string{}, LastFailure: reader.LastFailure()}
	s.All, err = gates.Settings(ctx, reader, key.Namespace)
	at := slices.IndexFunc(s.All, func(object configv1.ClusterSettings) bool { return object.Name == key.Name })
	if at < 0 {
		return s, err
	}
	s.Settings = s.All[at].DeepCopy()
	if s.Clusters, err = gates.ClustersOf(ctx, reader, s.Settings); err != nil {
		return s, err
	}
	slices.SortFunc(s.Clusters, func(a, b clusterv1.Cluster) int { return cmp.Compare(a.Name, b.Name) })
	secret, name := &corev1.Secret{}, ptr.Deref(s.Settings.Spec.Registries.SecretName, "")
	if name != "" && !forecast {
		// The option avoids the engine's cache, as the delivery does. That also reports a missing Secret.
		err = client.IgnoreNotFound(reader.APIReader().Get(ctx, engine.Key{Namespace: key.Namespace, Name: name}, secret, &client.GetOptions{}))
	}
	for i := 0; i < len(s.Clusters) && err == nil; i++ {
		cluster := &s.Clusters[i]
		s.Troubles[cluster.Name] = trouble(cluster, forecast)
		if s.Troubles[cluster.Name] == "" && name != "" && !forecast && keys.Value(cluster, registries.Annotation) == name {
			s.Troubles[cluster.Name], err = undelivered(ctx, reader, cluster, delivery.Request(cluster, secret.ResourceVersion))
		}
	}
	return s, err
}

func undelivered(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster, request string) (string, error) {
	list := &clusterv1.MachineList{}
	err := reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy)
	for i := range list.Items {
		machine := &list.Items[i]
		if receipt := delivery.ReceiptOf(machine); machine.Spec.ClusterName == cluster.Name && volumetasks.HasAgent(machine) && !machines.Deleting(machine) &&
			(receipt.Request != request || receipt.Reason == delivery.RegistriesNotSetReason) {
			return "a node lacks its registry settings", err
		}
	}
	return "", err
}

// ClusterSnapshot is the input of PlanCluster.
type ClusterSnapshot struct {
	Now time.Time
	// Cluster is nil without work.
	Cluster *clusterv1.Cluster
	All     []configv1.ClusterSettings
	// ControlPlane may be nil.
	ControlPlane *controlplanev1.KubeadmControlPlane
	Deployments  []clusterv1.MachineDeployment
	LacksClass   bool
	Sets         []addonsv1.ClusterResourceSet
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
	controlPlane, ref := &controlplanev1.KubeadmControlPlane{}, cluster.Spec.ControlPlaneRef
	found := ref.Kind == controlPlaneKind.Kind && reader.Get(ctx, engine.Key{Namespace: key.Namespace, Name: ref.Name}, controlPlane,
		client.UnsafeDisableDeepCopy) == nil
	if err != nil || len(s.All) == 0 && builtin.ClassOf(cluster) == "" && !isRefused(cluster) &&
		cluster.Annotations[keys.AppliedAnnotation]+controlPlane.Annotations[keys.AppliedAnnotation] == "" {
		return s, err
	}
	s.Now, s.Cluster, s.LastFailure = reader.Now(), cluster.DeepCopy(), reader.LastFailure()
	// A Cluster must not cause writes in another namespace.
	if class := topology.ClassOf(cluster); builtin.ClassOf(cluster) != "" && class.Namespace == key.Namespace {
		s.LacksClass = apierrors.IsNotFound(reader.Get(ctx, class, &clusterv1.ClusterClass{}, client.UnsafeDisableDeepCopy))
	}
	if found && machines.Owns(cluster, controlPlane) {
		s.ControlPlane = controlPlane.DeepCopy()
	}
	if behavior, _ := keys.Applied(cluster, settings.Behavior); behavior == settings.LikeClusterAPI {
		if handlers, err := extensions.Handlers(ctx, reader, hooks.UpdateMachine, key.Namespace); err == nil {
			s.Updater = new(len(handlers) > 0)
		}
	}
	deployments, sets := &clusterv1.MachineDeploymentList{}, &addonsv1.ClusterResourceSetList{}
	err = cmp.Or(reader.List(ctx, deployments, client.InNamespace(key.Namespace), indexes.ForCluster(key.Name)),
		reader.List(ctx, sets, client.InNamespace(key.Namespace)))
	s.Sets, s.Deployments = sets.Items, slices.DeleteFunc(deployments.Items, func(d clusterv1.MachineDeployment) bool { return d.Spec.ClusterName != key.Name })
	slices.SortFunc(s.Deployments, func(a, b clusterv1.MachineDeployment) int { return cmp.Compare(a.Name, b.Name) })
	return s, err
}
