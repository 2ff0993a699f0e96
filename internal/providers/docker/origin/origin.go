// SPDX-License-Identifier: Apache-2.0

package origin

import (
	"net/netip"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// Annotated returns the ID in the annotation of an infrastructure cluster. It is empty if the annotation is missing or invalid.
func Annotated(object metav1.Object) (id string, invalid bool) {
	id, exists := object.GetAnnotations()[clusterv1.ManagementIDAnnotation]
	if exists && (id == "" || len(validation.IsValidLabelValue(id)) > 0) {
		return "", true
	}
	return id, false
}

// HasOtherProviderID reports whether a machine has a provider ID, and that of a container under this ID would be another.
func HasOtherProviderID(machine *infrav1.DockerMachine, managementID string) bool {
	name := containers.MachineName(managementID, containers.Key{Namespace: machine.Namespace, Name: machine.Name})
	return machine.Spec.ProviderID != "" && machine.Spec.ProviderID != containers.ProviderID(name)
}

// References collects the references of a cluster's objects to containers. cluster and infrastructure may be nil.
func References(key containers.Key, cluster *clusterv1.Cluster, infrastructure *infrav1.DockerCluster, machines ...*infrav1.DockerMachine,
) containers.References {
	references := containers.References{Cluster: key}
	addEndpoint := func(host string) {
		if address, err := netip.ParseAddr(host); err == nil {
			references.Endpoints = append(references.Endpoints, address)
		}
	}
	// The endpoint of a new object is no evidence: its manifest may be the one of a cluster that another management cluster runs.
	if IsProvisioned(cluster) {
		addEndpoint(cluster.Spec.ControlPlaneEndpoint.Host)
	}
	if infrastructure != nil {
		references.UIDs = append(references.UIDs, string(lifecycle.FirstUID(infrastructure)))
		if len(infrastructure.Finalizers) > 0 {
			addEndpoint(infrastructure.Spec.ControlPlaneEndpoint.Host)
		}
	}
	for _, machine := range machines {
		references.UIDs = append(references.UIDs, string(lifecycle.FirstUID(machine)))
		references.ProviderIDs = append(references.ProviderIDs, machine.Spec.ProviderID)
	}
	return references
}

// IsProvisioned reports whether a Cluster, which may be nil, has had a load balancer.
func IsProvisioned(cluster *clusterv1.Cluster) bool {
	return cluster != nil && ptr.Deref(cluster.Status.Initialization.InfrastructureProvisioned, false)
}
