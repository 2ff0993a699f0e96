// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"slices"
	"strings"

	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
)

// Kinds of the objects in a tree.
var (
	ClusterKind             = clusterv1.GroupVersion.WithKind("Cluster")
	MachineKind             = clusterv1.GroupVersion.WithKind("Machine")
	MachineSetKind          = clusterv1.GroupVersion.WithKind("MachineSet")
	MachineDeploymentKind   = clusterv1.GroupVersion.WithKind("MachineDeployment")
	MachineHealthCheckKind  = clusterv1.GroupVersion.WithKind(clusterv1.MachineHealthCheckKind)
	MachinePoolKind         = schema.GroupKind{Group: clusterv1.GroupVersion.Group, Kind: "MachinePool"}
	KubeadmControlPlaneKind = controlplanev1.GroupVersion.WithKind("KubeadmControlPlane")
	KubeadmConfigKind       = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")
	DockerClusterKind       = infrav1.GroupVersion.WithKind("DockerCluster")
	DockerMachineKind       = infrav1.GroupVersion.WithKind("DockerMachine")
	DevClusterKind          = infrav1.GroupVersion.WithKind("DevCluster")
	DockerMachinePoolKind   = infrav1.GroupVersion.WithKind(infrav1.DockerMachinePoolKind)
	DevMachinePoolKind      = infrav1.GroupVersion.WithKind(infrav1.DevMachinePoolKind)
	DevMachineKind          = infrav1.GroupVersion.WithKind("DevMachine")

	HostKind                = hostsv1.GroupVersion.WithKind(hostsv1.HostKind)
	HostClusterKind         = hostsv1.GroupVersion.WithKind(hostsv1.HostClusterKind)
	HostMachineKind         = hostsv1.GroupVersion.WithKind(hostsv1.HostMachineKind)
	HostMachineTemplateKind = hostsv1.GroupVersion.WithKind(hostsv1.HostMachineTemplateKind)

	ClusterResourceSetKind        = addonsv1.GroupVersion.WithKind("ClusterResourceSet")
	ClusterResourceSetBindingKind = addonsv1.GroupVersion.WithKind("ClusterResourceSetBinding")

	// EventKind is optional in a tree. Events only add details.
	EventKind = eventsv1.SchemeGroupVersion.WithKind("Event")
)

// Kinds returns the kinds that a tree can contain: the kinds of Slipway, and the given ones.
func Kinds(references ...clusterv1.ContractVersionedObjectReference) []schema.GroupKind {
	kinds := []schema.GroupKind{MachinePoolKind, windows.PolicyKind.GroupKind(), settings.Kind.GroupKind()}
	for _, kind := range []schema.GroupVersionKind{
		ClusterKind, MachineDeploymentKind, MachineSetKind, MachineKind, MachineHealthCheckKind, ClusterResourceSetKind, ClusterResourceSetBindingKind,
		DockerClusterKind, DockerMachineKind, DevClusterKind, DevMachineKind, KubeadmControlPlaneKind, KubeadmConfigKind,
		DockerMachinePoolKind, DevMachinePoolKind, charts.ChartKind, charts.ReleaseKind,
	} {
		kinds = append(kinds, kind.GroupKind())
	}
	for _, reference := range references {
		kind := contract.RefFrom(reference).GroupKind()
		kind.Kind = strings.TrimSuffix(kind.Kind, clusterv1.TemplateSuffix)
		if kind.Kind != "" && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	// A new cluster has no Machine yet that refers to this kind.
	if slices.Contains(kinds, HostClusterKind.GroupKind()) && !slices.Contains(kinds, HostMachineKind.GroupKind()) {
		kinds = append(kinds, HostMachineKind.GroupKind())
	}
	return kinds
}

// KindsBesides returns the further kinds that a tree needs after it was read with some. A new cluster gets its references one by one.
func (t Tree) KindsBesides(read []schema.GroupKind) []schema.GroupKind {
	references := []clusterv1.ContractVersionedObjectReference{t.Cluster.Spec.InfrastructureRef, t.Cluster.Spec.ControlPlaneRef}
	for _, machine := range t.Machines {
		references = append(references, machine.Spec.InfrastructureRef, machine.Spec.Bootstrap.ConfigRef)
	}
	for _, pool := range t.MachinePools {
		references = append(references, pool.Spec.Template.Spec.InfrastructureRef, pool.Spec.Template.Spec.Bootstrap.ConfigRef)
	}
	return slices.DeleteFunc(Kinds(references...), func(kind schema.GroupKind) bool { return slices.Contains(read, kind) })
}
