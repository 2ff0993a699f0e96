// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"cmp"
	"context"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// effects finds out whether the settings in a Cluster's record have reached its machines.
type effects struct {
	reader   engine.Reader
	forecast bool
	// secret is that of the registries of the reconciled settings; it has no name without one.
	secret corev1.Secret
	// hosts are by the Cluster that has claimed them.
	hosts map[string][]hostsv1.Host
}

// observeEffects reads the objects that all Clusters share. In a forecast, no controller reports on add-ons, registries and firewalls.
func observeEffects(ctx context.Context, reader engine.Reader, object *configv1.ClusterSettings, forecast bool) (e effects, err error) {
	e = effects{reader: reader, forecast: forecast, hosts: map[string][]hostsv1.Host{}}
	if name := ptr.Deref(object.Spec.Registries.SecretName, ""); name != "" && !forecast {
		// The option avoids the engine's cache, as the delivery does. That also reports a missing Secret.
		err = client.IgnoreNotFound(reader.APIReader().Get(ctx, engine.Key{Namespace: object.Namespace, Name: name}, &e.secret, &client.GetOptions{}))
		e.secret.Name = name
	}
	if err == nil && !forecast && engine.IsWatched(reader, hostKind) {
		list := &hostsv1.HostList{}
		err = reader.List(ctx, list, client.InNamespace(object.Namespace), client.UnsafeDisableDeepCopy)
		for _, host := range list.Items {
			if claim := host.Spec.Claim; claim != nil {
				e.hosts[claim.Cluster] = append(e.hosts[claim.Cluster], host)
			}
		}
	}
	return e, err
}

// trouble is empty if a Cluster is healthy with the settings that it has.
func (e effects) trouble(ctx context.Context, cluster *clusterv1.Cluster, owners []settings.Owner) (string, error) {
	if found := cmp.Or(unhealthy(cluster, e.forecast), notPassedOn(cluster, owners)); found != "" || e.forecast {
		return found, nil
	}
	for _, host := range hosts.Serving(e.hosts[cluster.Name], cluster.Name) {
		if host.Status.InternalPortsClosed != hosts.ClosesPorts(cluster) {
			return "Host " + host.Name + " has not got its firewall rules", nil
		}
	}
	if effective.Of(cluster).RegistriesSecret.Value != e.secret.Name {
		return "", nil
	}
	list, request := &clusterv1.MachineList{}, delivery.Request(cluster, e.secret.ResourceVersion)
	err := e.reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy)
	for i := range list.Items {
		machine := &list.Items[i]
		receipt := delivery.ReceiptOf(machine)
		concerned := machine.Spec.ClusterName == cluster.Name && volumetasks.HasAgent(machine) && !machines.Deleting(machine) &&
			(e.secret.Name != "" || receipt.Valid() && receipt.Request != delivery.Busy)
		if concerned && (receipt.Request != request || receipt.Reason == delivery.RegistriesNotSetReason) {
			return "a node lacks its registry settings", err
		}
	}
	return "", err
}

// unhealthy reads only the Cluster. Annotations have no generation, so only the report shows that a condition answers the settings.
func unhealthy(cluster *clusterv1.Cluster, forecast bool) string {
	if !meta.IsStatusConditionTrue(cluster.Status.Conditions, clusterv1.AvailableCondition) {
		return "it is not available"
	}
	ready, report := conditions.Find(cluster.Status.Conditions, addons.ReadyCondition), addons.ReportOf(cluster)
	if forecast || ready == nil {
		return ""
	}
	unfinished := len(report.In(addons.Queued, addons.Changing, addons.Lacking)) > 0
	conditionIsStale := ready.Reason == clusterv1.ReadyReason && ready.Message != report.Summary()
	if ready.Status == metav1.ConditionFalse || unfinished || conditionIsStale {
		return "its add-ons are not ready"
	}
	return ""
}

func notPassedOn(cluster *clusterv1.Cluster, owners []settings.Owner) string {
	for _, owner := range owners {
		unanswered := owner.IsControlPlane() && settings.Recorded(owner)[effective.SafeDefaults].Text == "true" && hardening.Requested(owner) &&
			defaultsAnswer(owner.Conditions) == ""
		if unanswered || !maps.Equal(ownValues(owner), shareOf(cluster, owner)) {
			return owner.Kind + " " + owner.GetName() + " has not got the settings"
		}
	}
	return ""
}

// defaultsAnswer is empty until a control plane has reported whether it has safe defaults.
func defaultsAnswer(list []metav1.Condition) string {
	if found := cmp.Or(conditions.Find(list, hardening.SafeDefaultsCondition), conditions.Find(list, clusterv1.FieldsIgnoredCondition)); found != nil {
		return found.Reason
	}
	return ""
}

// observeOwners returns the control plane first. All belong to the cache.
func observeOwners(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) (owners []settings.Owner, err error) {
	deployments := &clusterv1.MachineDeploymentList{}
	err = reader.List(ctx, deployments, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy)
	for i := range deployments.Items {
		if deployment := &deployments.Items[i]; deployment.Spec.ClusterName == cluster.Name {
			owners = append(owners, settings.Owner{Object: deployment, Kind: deploymentKind.Kind, Conditions: deployment.Status.Conditions})
		}
	}
	slices.SortFunc(owners, func(a, b settings.Owner) int { return cmp.Compare(a.GetName(), b.GetName()) })
	if found := controlPlaneOf(ctx, reader, cluster); found != nil {
		owners = slices.Insert(owners, 0, settings.Owner{Object: found, Kind: controlPlaneKind.Kind, Conditions: found.Status.Conditions})
	}
	return owners, err
}

func controlPlaneOf(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) *controlplanev1.KubeadmControlPlane {
	found, ref := &controlplanev1.KubeadmControlPlane{}, cluster.Spec.ControlPlaneRef
	key := engine.Key{Namespace: cluster.Namespace, Name: ref.Name}
	if ref.Kind != controlPlaneKind.Kind || reader.Get(ctx, key, found, client.UnsafeDisableDeepCopy) != nil || !machines.Owns(cluster, found) {
		return nil
	}
	return found
}
