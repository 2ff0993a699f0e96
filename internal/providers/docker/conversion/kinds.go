// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// Kinds selects the kinds of the infrastructure objects. The zero value is Docker.
type Kinds string

const (
	// Docker selects DockerCluster and DockerMachine.
	Docker Kinds = ""
	// Dev selects DevCluster and DevMachine with backend.docker.
	Dev Kinds = "Dev"
)

// ClusterGVK returns the kind of the infrastructure cluster.
func (k Kinds) ClusterGVK() schema.GroupVersionKind {
	if k == Dev {
		return infrav1.GroupVersion.WithKind(infrav1.DevClusterKind)
	}
	return infrav1.GroupVersion.WithKind("DockerCluster")
}

// MachineGVK returns the kind of the infrastructure machine.
func (k Kinds) MachineGVK() schema.GroupVersionKind {
	if k == Dev {
		return infrav1.GroupVersion.WithKind(infrav1.DevMachineKind)
	}
	return infrav1.GroupVersion.WithKind("DockerMachine")
}

// NewCluster returns an empty infrastructure cluster.
func (k Kinds) NewCluster() client.Object {
	if k == Dev {
		return &infrav1.DevCluster{}
	}
	return &infrav1.DockerCluster{}
}

// NewMachine returns an empty infrastructure machine.
func (k Kinds) NewMachine() client.Object {
	if k == Dev {
		return &infrav1.DevMachine{}
	}
	return &infrav1.DockerMachine{}
}

// ClusterFinalizer blocks the deletion of the object until the load balancer and the network are deleted.
func (k Kinds) ClusterFinalizer() string {
	if k == Dev {
		return infrav1.DevClusterFinalizer
	}
	return infrav1.ClusterFinalizer
}

// MachineFinalizer blocks the deletion of the object until the container and its volume are deleted.
func (k Kinds) MachineFinalizer() string {
	if k == Dev {
		return infrav1.DevMachineFinalizer
	}
	return infrav1.MachineFinalizer
}

// FieldPath returns the path of a field in the spec of a DockerCluster or DockerMachine for these kinds. Do not use
// it for the endpoint and the provider ID, which have the same path in both.
func (k Kinds) FieldPath(field string) string {
	if k == Dev {
		return "spec.backend.docker." + field
	}
	return "spec." + field
}

// SpecWith returns the spec of an intent that sets one field. The Dev kinds may lack a spec, but a spec must have a backend.
func (k Kinds) SpecWith(field string, value any) map[string]any {
	if k == Dev {
		return map[string]any{field: value, "backend": map[string]any{}}
	}
	return map[string]any{field: value}
}
