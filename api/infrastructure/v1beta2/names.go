// SPDX-License-Identifier: Apache-2.0

package v1beta2

// Finalizers.
const (
	// ClusterFinalizer keeps a DockerCluster until its load balancer and network are deleted.
	ClusterFinalizer = "dockercluster.infrastructure.cluster.x-k8s.io"

	// MachineFinalizer keeps a DockerMachine until its container and volumes are deleted.
	MachineFinalizer = "dockermachine.infrastructure.cluster.x-k8s.io"

	// DevClusterFinalizer keeps a DevCluster until its endpoint is closed.
	DevClusterFinalizer = "devcluster.infrastructure.cluster.x-k8s.io"

	// DevMachineFinalizer keeps a DevMachine until its machine is deleted.
	DevMachineFinalizer = "devmachine.infrastructure.cluster.x-k8s.io"

	// MachinePoolFinalizer keeps a DockerMachinePool until its machines are deleted.
	MachinePoolFinalizer = "dockermachinepool.infrastructure.cluster.x-k8s.io"

	// DevMachinePoolFinalizer keeps a DevMachinePool until its machines are deleted.
	DevMachinePoolFinalizer = "devmachinepool.infrastructure.cluster.x-k8s.io"
)

// LoadBalancerWeightAnnotation on a control-plane DockerMachine is its weight in the load balancer, 0 to 256.
const LoadBalancerWeightAnnotation = "devmachine.infrastructure.cluster.x-k8s.io/weight"

// Condition types, besides Ready and Paused of the core group.
const (
	// LoadBalancerAvailableCondition of a DockerCluster: the load balancer is running.
	LoadBalancerAvailableCondition = "LoadBalancerAvailable"

	// ContainerProvisionedCondition of a DockerMachine: its container is running.
	ContainerProvisionedCondition = "ContainerProvisioned"

	// PreLoadedImagesReadyCondition of a DockerMachine: the images in preLoadImages are loaded.
	PreLoadedImagesReadyCondition = "PreLoadedImagesReady"

	// BootstrapCompletedCondition of a DockerMachine: the bootstrap data was executed completely.
	BootstrapCompletedCondition = "BootstrapCompleted"

	// EndpointAvailableCondition of a DevCluster: its endpoint is open.
	EndpointAvailableCondition = "EndpointAvailable"

	// VMProvisionedCondition of a DevMachine in memory: the machine is running.
	VMProvisionedCondition = "VMProvisioned"

	// NodeProvisionedCondition of a DevMachine in memory: its Node is Ready.
	NodeProvisionedCondition = "NodeProvisioned"

	// EtcdProvisionedCondition of a control-plane DevMachine in memory: its etcd member votes.
	EtcdProvisionedCondition = "EtcdProvisioned"

	// APIServerProvisionedCondition of a control-plane DevMachine in memory: its API server accepts requests.
	APIServerProvisionedCondition = "APIServerProvisioned"
)

// Reasons, in addition to the reasons of the core group (Available, NotAvailable, Provisioned, NotProvisioned, Deleting,
// Waiting..., InternalError).
const (
	// WaitingForContainerReason: the container is not running yet.
	WaitingForContainerReason = "WaitingForContainer"

	// WaitingForPreloadedImagesReason: the images are not loaded yet.
	WaitingForPreloadedImagesReason = "WaitingForPreloadedImages"

	// Reasons of BootstrapCompleted.
	CompletedReason    = "Completed"
	NotCompletedReason = "NotCompleted"
	FailedReason       = "Failed"
)
