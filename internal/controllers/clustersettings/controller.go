// SPDX-License-Identifier: Apache-2.0

// Package clustersettings takes ClusterSettings to running Clusters in waves. Its second controller gives new Clusters their settings and their
// built-in class, and passes settings on to the owners of Machines.
package clustersettings

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// Controller returns the controller of the waves.
func Controller(forecast bool) engine.Controller[Snapshot, configv1.ClusterSettingsStatus] {
	return engine.Controller[Snapshot, configv1.ClusterSettingsStatus]{
		Name: "clustersettings", Kind: settings.Kind,
		Inputs: []engine.Input{
			engine.For(&configv1.ClusterSettings{}),
			gates.SettingsInput(settingsOf),
			engine.Watches(&configv1.ClusterSettings{}, successorsOf).WhenChanged(uidOf),
			engine.Watches(&clusterv1.Cluster{}, settingsOf).WhenChanged(func(object client.Object) string {
				return fmt.Sprint(clusterFields(object), unhealthy(object.(*clusterv1.Cluster), forecast))
			}),
			engine.Watches(&controlplanev1.KubeadmControlPlane{}, settingsOfPart).WhenChanged(controlPlaneFields),
			engine.Watches(&clusterv1.MachineDeployment{}, settingsOfPart).WhenChanged(ownerFields),
			engine.Watches(&hostsv1.HostCluster{}, settingsOfPart).WhenChanged(ownerFields).Optional(),
			engine.Watches(&hostsv1.Host{}, settingsOfPart).WhenChanged(hostFields).Optional(),
			engine.Watches(&clusterv1.Machine{}, settingsOfPart).WhenChanged(func(machine client.Object) string {
				return machine.GetAnnotations()[delivery.ReceiptAnnotation]
			}),
			engine.ReadsUncached(&corev1.Secret{}),
		},
		Outputs: []engine.Output{engine.Writes(settings.Kind, "patch", "patch status", "delete"), engine.Writes(clusterKind, "patch")},
		Observe: func(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
			return observe(ctx, reader, key, forecast)
		},
		Object: func(s Snapshot) client.Object {
			if s.Settings == nil {
				return nil
			}
			return s.Settings
		},
		Plan: Plan,
		Remaining: func(_ Snapshot, status configv1.ClusterSettingsStatus) string {
			if applied := conditions.Find(status.Conditions, configv1.SettingsAppliedCondition); applied != nil && applied.Status != metav1.ConditionTrue &&
				applied.Reason != configv1.NoClustersReason { // a GitOps tool may apply the Clusters afterwards
				return applied.Message
			}
			return ""
		},
	}
}

// ClusterController returns the controller for single Clusters. One without settings causes no request.
func ClusterController() engine.Controller[ClusterSnapshot, ClusterStatus] {
	outputs := []engine.Output{
		engine.Writes(clusterKind, "patch", "patch status"), engine.Writes(controlPlaneKind, "patch"), engine.Writes(deploymentKind, "patch"),
		engine.Writes(setKind, "create"), engine.Writes(settings.Kind, "create"), engine.Writes(classKind, "patch"),
	}
	for _, kind := range classKinds() {
		outputs = append(outputs, engine.Writes(kind, "create"))
	}
	return engine.Controller[ClusterSnapshot, ClusterStatus]{
		Name: clusterController, Kind: clusterKind, Outputs: outputs,
		Inputs: append([]engine.Input{
			engine.For(&clusterv1.Cluster{}).WhenChanged(clusterFields),
			gates.SettingsInput(func(_ context.Context, _ engine.Reader, cluster client.Object) []engine.Key {
				return []engine.Key{client.ObjectKeyFromObject(cluster)}
			}),
			engine.Watches(&controlplanev1.KubeadmControlPlane{}, clusterOf).WhenChanged(controlPlaneFields),
			engine.Watches(&clusterv1.MachineDeployment{}, clusterOf).WhenChanged(deploymentFields),
			engine.Watches(&hostsv1.HostCluster{}, clusterOf).WhenChanged(ownerFields).Optional(),
			engine.Watches(&hostsv1.Host{}, func(context.Context, engine.Reader, client.Object) []engine.Key { return nil }).Optional(),
			engine.Watches(&clusterv1.ClusterClass{}, usersOf).WhenChanged(uidOf),
			engine.Watches(&addonsv1.ClusterResourceSet{}, usersOf).WhenChanged(uidOf),
			engine.ReadsUncached(&corev1.Secret{}),
			extensions.Input(),
		}, templateInputs()...),
		Observe: observeCluster,
		Object: func(s ClusterSnapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan: PlanCluster,
	}
}

var classKinds = sync.OnceValue(func() (kinds []schema.GroupVersionKind) {
	for _, name := range builtin.Names {
		for _, object := range builtin.Objects("", name) {
			if !slices.Contains(kinds, object.GroupVersionKind()) {
				kinds = append(kinds, object.GroupVersionKind())
			}
		}
	}
	return kinds
})

func uidOf(object client.Object) string { return string(object.GetUID()) }

func ownerFields(owner client.Object) string {
	return fmt.Sprint(owner.GetLabels(), owner.GetAnnotations(), len(owner.GetOwnerReferences()))
}

func controlPlaneFields(object client.Object) string {
	list := object.(*controlplanev1.KubeadmControlPlane).Status.Conditions
	return fmt.Sprint(ownerFields(object), defaultsAnswer(list), settings.Owner{Conditions: list}.AwaitsSettings())
}

func deploymentFields(object client.Object) string {
	return fmt.Sprint(ownerFields(object), settings.Owner{Conditions: object.(*clusterv1.MachineDeployment).Status.Conditions}.AwaitsSettings())
}

func hostFields(object client.Object) string {
	host := object.(*hostsv1.Host)
	return fmt.Sprint(host.Generation, host.Status.State, host.Status.InternalPortsClosed)
}

func clusterFields(object client.Object) string {
	cluster := object.(*clusterv1.Cluster)
	return fmt.Sprint(cluster.Generation, cluster.Labels, cluster.Annotations, settings.IsNew(cluster), isRefused(cluster))
}

func settingsOf(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &configv1.ClusterSettingsList{}, func(object *configv1.ClusterSettings) bool {
		return settings.Concerns(object, cluster.(*clusterv1.Cluster))
	}, client.InNamespace(cluster.GetNamespace()))
}

func successorsOf(ctx context.Context, reader engine.Reader, removed client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &configv1.ClusterSettingsList{}, func(object *configv1.ClusterSettings) bool {
		return settings.Removed(object) == removed.GetName()
	}, client.InNamespace(removed.GetNamespace()))
}

func settingsOfPart(ctx context.Context, reader engine.Reader, part client.Object) []engine.Key {
	for _, key := range clusterOf(ctx, reader, part) {
		if cluster := (&clusterv1.Cluster{}); reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy) == nil && !settings.IsNew(cluster) {
			return settingsOf(ctx, reader, cluster)
		}
	}
	return nil
}

func clusterOf(_ context.Context, _ engine.Reader, part client.Object) []engine.Key {
	name := cmp.Or(machines.SpecClusterName(part), part.GetLabels()[clusterv1.ClusterNameLabel])
	if host, isHost := part.(*hostsv1.Host); isHost && host.Spec.Claim != nil {
		name = host.Spec.Claim.Cluster
	}
	if name == "" {
		return nil
	}
	return []engine.Key{{Namespace: part.GetNamespace(), Name: name}}
}

func usersOf(ctx context.Context, reader engine.Reader, shared client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.ClusterList{}, func(cluster *clusterv1.Cluster) bool {
		return builtin.ClassOf(cluster) != "" || settings.HasRecord(cluster)
	}, client.InNamespace(shared.GetNamespace()))
}
