// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"k8s.io/utils/ptr"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// Converted objects share memory with the originals: do not change either.

// toDockerCluster converts a DevCluster with backend.docker, which is the default.
func toDockerCluster(dev *infrav1.DevCluster) infrav1.DockerCluster {
	backend := ptr.Deref(dev.Spec.Backend.Docker, infrav1.DockerClusterBackendSpec{})
	return infrav1.DockerCluster{
		ObjectMeta: dev.ObjectMeta,
		Spec: infrav1.DockerClusterSpec{
			ControlPlaneEndpoint: dev.Spec.ControlPlaneEndpoint, FailureDomains: backend.FailureDomains, LoadBalancer: backend.LoadBalancer,
		},
		Status: infrav1.DockerClusterStatus{
			Conditions: dev.Status.Conditions, FailureDomains: dev.Status.FailureDomains,
			Initialization: infrav1.DockerClusterInitializationStatus(dev.Status.Initialization),
		},
	}
}

// ToDevCluster reverses toDockerCluster.
func ToDevCluster(docker *infrav1.DockerCluster) *infrav1.DevCluster {
	return &infrav1.DevCluster{
		ObjectMeta: docker.ObjectMeta,
		Spec: infrav1.DevClusterSpec{
			ControlPlaneEndpoint: docker.Spec.ControlPlaneEndpoint,
			Backend: infrav1.DevClusterBackendSpec{Docker: &infrav1.DockerClusterBackendSpec{
				FailureDomains: docker.Spec.FailureDomains, LoadBalancer: docker.Spec.LoadBalancer,
			}},
		},
		Status: ToDevClusterStatus(docker.Status),
	}
}

// ToDevClusterStatus converts the status.
func ToDevClusterStatus(docker infrav1.DockerClusterStatus) infrav1.DevClusterStatus {
	return infrav1.DevClusterStatus{
		Conditions: docker.Conditions, FailureDomains: docker.FailureDomains,
		Initialization: infrav1.DevClusterInitializationStatus(docker.Initialization),
	}
}

// ToDockerMachine converts a DevMachine with backend.docker, which is the default.
func ToDockerMachine(dev *infrav1.DevMachine) infrav1.DockerMachine {
	backend := ptr.Deref(dev.Spec.Backend.Docker, infrav1.DockerMachineBackendSpec{})
	return infrav1.DockerMachine{
		ObjectMeta: dev.ObjectMeta,
		Spec: infrav1.DockerMachineSpec{
			ProviderID: dev.Spec.ProviderID, CustomImage: backend.CustomImage, PreLoadImages: backend.PreLoadImages,
			ExtraMounts: backend.ExtraMounts, BootstrapTimeout: backend.BootstrapTimeout,
		},
		Status: infrav1.DockerMachineStatus{
			Conditions: dev.Status.Conditions, Addresses: dev.Status.Addresses, FailureDomain: dev.Status.FailureDomain,
			Initialization: infrav1.DockerMachineInitializationStatus(dev.Status.Initialization),
		},
	}
}

// ToDevMachine reverses ToDockerMachine.
func ToDevMachine(docker *infrav1.DockerMachine) *infrav1.DevMachine {
	return &infrav1.DevMachine{
		ObjectMeta: docker.ObjectMeta,
		Spec: infrav1.DevMachineSpec{
			ProviderID: docker.Spec.ProviderID,
			Backend: infrav1.DevMachineBackendSpec{Docker: &infrav1.DockerMachineBackendSpec{
				CustomImage: docker.Spec.CustomImage, PreLoadImages: docker.Spec.PreLoadImages,
				ExtraMounts: docker.Spec.ExtraMounts, BootstrapTimeout: docker.Spec.BootstrapTimeout,
			}},
		},
		Status: ToDevMachineStatus(docker.Status),
	}
}

// ToDevMachineStatus converts the status. A DevMachine has no field for LoadBalancerConfigured.
func ToDevMachineStatus(docker infrav1.DockerMachineStatus) infrav1.DevMachineStatus {
	return infrav1.DevMachineStatus{
		Conditions: docker.Conditions, Addresses: docker.Addresses, FailureDomain: docker.FailureDomain,
		Initialization: infrav1.DevMachineInitializationStatus(docker.Initialization),
	}
}
