// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/reconciling"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Controller returns the KubeadmControlPlane controller.
func Controller() engine.Controller[Snapshot, controlplanev1.KubeadmControlPlaneStatus] {
	return engine.Controller[Snapshot, controlplanev1.KubeadmControlPlaneStatus]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&controlplanev1.KubeadmControlPlane{}),
			engine.Watches(&clusterv1.Cluster{}, controlPlaneOfCluster).WhenChanged(watchedClusterFields),
			gates.Input(controlPlaneOfCluster),
			gates.ClusterInput(controlPlaneOfCluster),
			gates.SettingsInput(controlPlaneOfCluster),
			gates.HostsInput(controlPlaneOfCluster),
			engine.Watches(&clusterv1.Machine{}, controlPlanesOfMachine),
			engine.Watches(&bootstrapv1.KubeadmConfig{}, controlPlaneOfMachineObject),
			engine.WatchesContract("InfraMachineTemplate", controlPlanesOfTemplate),
			engine.WatchesContract("InfraMachine", controlPlaneOfMachineObject),
			engine.ReadsUncached(&corev1.Secret{}),
			engine.WatchesWorkloadNodes(controlPlaneOfWorkload),
			extensions.Input(),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Writes(machineKind, "create", "delete", "patch", "patch status"),
			engine.Writes(configKind, "create", "patch"),
			engine.Writes(secretKind, "create", "patch"),
			engine.WritesContract("InfraMachine", "create", "patch"),
			engine.WritesWorkload(configMapKind, "patch"),
			engine.WritesWorkload(deploymentKind, "patch"),
			engine.WritesWorkload(daemonSetKind, "patch"),
			engine.WritesWorkload(roleKind, "create"),
			engine.WritesWorkload(roleBindingKind, "create"),
			engine.WritesWorkload(clusterRoleBindingKind, "create"),
			engine.Operates(etcd.System),
		},
		Observe: observe,
		Remaining: func(s Snapshot, shown controlplanev1.KubeadmControlPlaneStatus) string {
			return reconciling.OfGroup(shown.Conditions, s.ControlPlane.Spec.Replicas, shown.Replicas, shown.UpToDateReplicas, shown.AvailableReplicas)
		},
		Object: func(s Snapshot) client.Object {
			if s.ControlPlane == nil {
				return nil
			}
			return s.ControlPlane
		},
		Plan:                  Plan,
		Invariants:            invariants,
		DebouncedStatusFields: []string{"selector", "replicas", "readyReplicas", "availableReplicas", "upToDateReplicas", "versions", "version"},
		Gauges:                []engine.Gauge[Snapshot]{certificateExpiryGauge, etcdSizeGauge, etcdInUseGauge, etcdQuotaGauge, etcdAlarmGauge},
		Concurrency:           50,
	}
}

// certificateExpiryGauge has one value for each certificate without which a cluster stops. The label renewal
// is manual for the certificates that only a user can renew.
var certificateExpiryGauge = engine.Gauge[Snapshot]{
	Name:   "slipway_certificate_expiry_timestamp_seconds",
	Help:   "When a certificate of a workload cluster expires, in seconds since 1970. renewal is manual when only a user can renew it.",
	Labels: []string{"namespace", "cluster", "certificate", "renewal"},
	Samples: func(s Snapshot, outcome plan.Outcome) []engine.Sample {
		var samples []engine.Sample
		for _, certificate := range expiringCertificates(newState(s), outcome) {
			renewal := "automatic"
			if certificate.renewal == "" {
				renewal = "manual"
			}
			samples = append(samples, engine.Sample{
				Labels: []string{s.Cluster.Namespace, s.Cluster.Name, certificate.name, renewal}, Value: float64(certificate.expires.Unix()),
			})
		}
		return samples
	},
}

// watchedClusterFields returns the fields of a Cluster that affect its control plane. The rest of its
// status changes often.
func watchedClusterFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok {
		return ""
	}
	text := fmt.Sprint(cluster.Generation, cluster.DeletionTimestamp != nil, cluster.Annotations[clusterv1.EtcdRestoreAnnotation], snapshots.HasPolicy(cluster),
		isProbeFailing(cluster), cluster.Annotations[keys.AppliedAnnotation], lifecycle.SecretMissing.In(cluster.Status.Conditions),
		ptr.Deref(cluster.Status.Initialization.InfrastructureProvisioned, false), ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false))
	for _, domain := range cluster.Status.FailureDomains {
		text += fmt.Sprint(" ", domain.Name, ptr.Deref(domain.ControlPlane, false))
	}
	return text + cluster.Annotations[etcdv1.SnapshotsAnnotation] + cluster.Annotations[etcdv1.UpgradeWithoutSnapshotAnnotation]
}

func controlPlaneOfCluster(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok || !refersTo(cluster, cluster.Spec.ControlPlaneRef.Name) {
		return nil
	}
	return []engine.Key{{Namespace: cluster.Namespace, Name: cluster.Spec.ControlPlaneRef.Name}}
}

// controlPlanesOfMachine returns the control planes that a Machine affects. This is the controller of
// the Machine. For a control-plane Machine without a controller it is each control plane of the
// Cluster, because one of them may adopt it. Any other Machine affects control planes that are being
// deleted, since they wait for the last worker, and control planes without a record of their
// initialization, since a joined worker proves it.
func controlPlanesOfMachine(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	machine, ok := object.(*clusterv1.Machine)
	if !ok {
		return nil
	}
	if owner := metav1.GetControllerOf(machine); owner != nil && owner.Kind == kind.Kind {
		return []engine.Key{{Namespace: machine.Namespace, Name: owner.Name}}
	}
	orphan := machines.IsControlPlane(machine)
	return listControlPlaneKeys(ctx, reader, machine.Namespace, func(controlPlane *controlplanev1.KubeadmControlPlane) bool {
		return controlPlane.DeletionTimestamp != nil || !ptr.Deref(controlPlane.Status.Initialization.ControlPlaneInitialized, false) ||
			orphan && controlPlane.Labels[clusterv1.ClusterNameLabel] == machine.Spec.ClusterName
	}, indexes.ForCluster(machine.Spec.ClusterName))
}

func controlPlaneOfMachineObject(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	var keys []engine.Key
	for _, key := range engine.OwnerKeys(object, machineKind.GroupKind()) {
		machine := &clusterv1.Machine{}
		if err := reader.Get(ctx, key, machine); err != nil {
			continue
		}
		if owner := metav1.GetControllerOf(machine); owner != nil && owner.Kind == kind.Kind {
			keys = append(keys, engine.Key{Namespace: machine.Namespace, Name: owner.Name})
		}
	}
	return keys
}

func controlPlanesOfTemplate(ctx context.Context, reader engine.Reader, template client.Object) []engine.Key {
	templateKind := template.GetObjectKind().GroupVersionKind()
	return listControlPlaneKeys(ctx, reader, template.GetNamespace(), func(controlPlane *controlplanev1.KubeadmControlPlane) bool {
		ref := controlPlane.Spec.MachineTemplate.Spec.InfrastructureRef
		return ref.APIGroup == templateKind.Group && ref.Kind == templateKind.Kind && ref.Name == template.GetName()
	}, indexes.Referencing(template.GetName()))
}

// controlPlaneOfWorkload returns the control plane of a workload cluster whose connection changed.
// Events of Nodes concern only the Machine controller.
func controlPlaneOfWorkload(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
	if event.Node != nil {
		return nil
	}
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, event.Cluster, cluster); err != nil {
		return nil
	}
	return controlPlaneOfCluster(ctx, reader, cluster)
}

func listControlPlaneKeys(ctx context.Context, reader engine.Reader, namespace string, matches func(*controlplanev1.KubeadmControlPlane) bool, options ...client.ListOption) []engine.Key {
	return engine.KeysWhere(ctx, reader, &controlplanev1.KubeadmControlPlaneList{}, matches, append(options, client.InNamespace(namespace))...)
}
