// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// Roles of provider kinds.
const (
	roleInfrastructure         = "InfraCluster"
	roleControlPlane           = "ControlPlane"
	roleInfrastructureTemplate = "InfraClusterTemplate"
	roleControlPlaneTemplate   = "ControlPlaneTemplate"
	roleMachineTemplate        = "InfraMachineTemplate"
	roleBootstrapTemplate      = "BootstrapConfigTemplate"
	rolePoolTemplate           = "InfraMachinePoolTemplate"
	rolePool                   = "InfraMachinePool"
	roleBootstrap              = "BootstrapConfig"
)

// Controller returns the controller for Clusters with a ClusterClass.
func Controller() engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}).WhenChanged(watchedClusterFields),
			gates.Input(nil),
			gates.HostsInput(nil),
			engine.Watches(&clusterv1.Machine{}, func(context.Context, engine.Reader, client.Object) []engine.Key { return nil }), // their Hosts report
			gates.SettingsInput(func(context.Context, engine.Reader, client.Object) []engine.Key { return nil }),
			engine.Watches(&clusterv1.ClusterClass{}, clustersOfClass).WhenChanged(watchedClassFields),
			engine.Watches(&clusterv1.MachineDeployment{}, labeledCluster).WhenChanged(watchedWorkersFields),
			engine.Watches(&clusterv1.MachinePool{}, labeledCluster).WhenChanged(watchedWorkersFields),
			engine.Watches(&clusterv1.MachineSet{}, labeledCluster).WhenChanged(watchedSetFields),
			engine.Watches(&clusterv1.MachineHealthCheck{}, labeledCluster).WhenChanged(watchedMetadataFields),
			engine.ReadsUncached(&corev1.Secret{}),
			extensions.Input(),
			engine.WatchesContract(roleInfrastructure, ownersOrLabel).WhenChanged(watchedMetadataFields),
			engine.WatchesContract(roleControlPlane, ownersOrLabel).WhenChanged(watchedControlPlaneFields),
			engine.WatchesContract(roleInfrastructureTemplate, clustersOfTemplate).WhenChanged(watchedMetadataFields),
			engine.WatchesContract(roleControlPlaneTemplate, clustersOfTemplate).WhenChanged(watchedMetadataFields),
			engine.WatchesContract(roleMachineTemplate, clustersOfTemplate).WhenChanged(watchedMetadataFields),
			engine.WatchesContract(roleBootstrapTemplate, clustersOfTemplate).WhenChanged(watchedMetadataFields),
			engine.WatchesContract(rolePoolTemplate, clustersOfTemplate).WhenChanged(watchedMetadataFields),
			engine.WatchesContract(rolePool, clusterOfPoolObject).WhenChanged(watchedInfrastructurePoolFields),
			engine.WatchesContract(roleBootstrap, clusterOfPoolObject).WhenChanged(watchedMetadataFields),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			extensions.Output(),
			engine.Writes(secretKind, "create", "patch", "delete"),
			engine.Writes(deploymentKind, "create", "patch", "delete"),
			engine.Writes(poolKind, "create", "patch", "delete"),
			engine.Writes(healthCheckKind, "create", "patch", "delete"),
			engine.WritesContract(roleInfrastructure, "create", "patch"),
			engine.WritesContract(roleControlPlane, "create", "patch"),
			engine.WritesContract(rolePool, "create", "patch"),
			engine.WritesContract(roleBootstrap, "create", "patch", "delete"),
			engine.WritesContract(roleMachineTemplate, "create", "patch", "delete"),
			engine.WritesContract(roleBootstrapTemplate, "create", "patch", "delete"),
		},
		Observe: observe,
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan: Plan,
	}
}

// watchedClusterFields leaves out the status, which changes with each Machine, except for the fields that plans read.
func watchedClusterFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok || !cluster.Spec.Topology.IsDefined() {
		return ""
	}
	provisioned := cluster.Status.Initialization.InfrastructureProvisioned
	initialized := cluster.Status.Initialization.ControlPlaneInitialized
	return fmt.Sprint(cluster.Generation, cluster.DeletionTimestamp != nil, cluster.Labels, cluster.Annotations,
		provisioned != nil && *provisioned, initialized != nil && *initialized, conditions.Find(cluster.Status.Conditions, clusterv1.TopologyReconciledCondition),
		lifecycle.SecretMissing.In(cluster.Status.Conditions))
}

func watchedMetadataFields(object client.Object) string {
	var owners []string // a printed reference would contain addresses, which differ in each event
	for _, owner := range object.GetOwnerReferences() {
		owners = append(owners, owner.String())
	}
	return fmt.Sprint(object.GetGeneration(), object.GetLabels(), object.GetAnnotations(), owners, object.GetDeletionTimestamp() != nil)
}

func watchedClassFields(class client.Object) string {
	return fmt.Sprint(class.GetGeneration(), waves.Limited(class))
}

// watchedWorkersFields leaves out the numbers of machines, which change with each Machine.
func watchedWorkersFields(object client.Object) string {
	var workers Workers
	switch object := object.(type) {
	case *clusterv1.MachineDeployment:
		workers.Deployment = object
	case *clusterv1.MachinePool:
		workers.Pool = object
	default:
		return ""
	}
	return fmt.Sprint(watchedMetadataFields(object), workers.IsUpgrading(), workers.IsComplete(), workers.CannotJoin())
}

func watchedSetFields(object client.Object) string {
	set, ok := object.(*clusterv1.MachineSet)
	if !ok {
		return ""
	}
	return fmt.Sprint(set.Spec.ClusterName, set.Spec.Template.Spec.Bootstrap.ConfigRef, set.Spec.Template.Spec.InfrastructureRef)
}

func watchedInfrastructurePoolFields(object client.Object) string {
	content, ok := object.(*unstructured.Unstructured)
	if !ok {
		return object.GetResourceVersion()
	}
	return fmt.Sprint(watchedMetadataFields(object), isObserved(&contract.Object{Unstructured: content}))
}

func watchedControlPlaneFields(object client.Object) string {
	content, ok := object.(*unstructured.Unstructured)
	if !ok {
		return object.GetResourceVersion()
	}
	status, _ := content.Object["status"].(map[string]any)
	status = maps.Clone(status)
	delete(status, "conditions")
	return fmt.Sprint(watchedMetadataFields(object), status, topology.WaitsForVolumes(&contract.Object{Unstructured: content, Contract: contract.V1Beta2}))
}

func labeledCluster(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
	labels := object.GetLabels()
	if _, owned := labels[clusterv1.ClusterTopologyOwnedLabel]; !owned {
		return nil
	}
	return []engine.Key{{Namespace: object.GetNamespace(), Name: labels[clusterv1.ClusterNameLabel]}}
}

// clusterOfPoolObject ignores the bootstrap configurations of Machines.
func clusterOfPoolObject(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
	if !topology.GroupOf(object).IsPool() && len(engine.OwnerKeys(object, poolKind.GroupKind())) == 0 {
		return nil
	}
	return []engine.Key{{Namespace: object.GetNamespace(), Name: object.GetLabels()[clusterv1.ClusterNameLabel]}}
}

func ownersOrLabel(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	if owners := engine.OwnerKeys(object, kind.GroupKind()); len(owners) > 0 {
		return owners
	}
	return labeledCluster(ctx, reader, object)
}

func clustersOfClass(ctx context.Context, reader engine.Reader, class client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.ClusterList{}, func(cluster *clusterv1.Cluster) bool {
		return cluster.Spec.Topology.IsDefined() && topology.ClassOf(cluster) == client.ObjectKeyFromObject(class)
	})
}

// clustersOfTemplate returns the Cluster of a template that this controller created, and the Clusters of the classes that
// refer to a user's template.
func clustersOfTemplate(ctx context.Context, reader engine.Reader, template client.Object) []engine.Key {
	keys := labeledCluster(ctx, reader, template)
	templateKind := template.GetObjectKind().GroupVersionKind().GroupKind()
	classes := &clusterv1.ClusterClassList{}
	if err := reader.List(ctx, classes, client.InNamespace(template.GetNamespace()), client.UnsafeDisableDeepCopy); err != nil {
		return keys
	}
	for i := range classes.Items {
		refers := func(used topology.UsedTemplate) bool {
			return used.Ref.Name == template.GetName() && topology.ContractRef(used.Ref).GroupKind() == templateKind
		}
		if slices.ContainsFunc(topology.TemplatesOf(&classes.Items[i]), refers) {
			keys = append(keys, clustersOfClass(ctx, reader, &classes.Items[i])...)
		}
	}
	return keys
}
