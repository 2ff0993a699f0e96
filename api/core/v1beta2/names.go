// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	corev1 "k8s.io/api/core/v1"
)

// Labels that are part of the API.
const (
	// ClusterNameLabel names the Cluster of an object. All objects of a cluster have it.
	ClusterNameLabel = "cluster.x-k8s.io/cluster-name"

	// MachineControlPlaneLabel marks the Machines of a control plane and their bootstrap and infrastructure objects.
	// Its value is empty.
	MachineControlPlaneLabel = "cluster.x-k8s.io/control-plane"

	// MachineControlPlaneNameLabel names the control-plane object, by a hash if the name is longer than 63 characters.
	MachineControlPlaneNameLabel = "cluster.x-k8s.io/control-plane-name"

	// MachineDeploymentNameLabel names the MachineDeployment of an object.
	MachineDeploymentNameLabel = "cluster.x-k8s.io/deployment-name"

	// MachineSetNameLabel names the MachineSet of an object, by a hash if the name is longer than 63 characters.
	MachineSetNameLabel = "cluster.x-k8s.io/set-name"

	// MachinePoolNameLabel names the MachinePool of an object.
	MachinePoolNameLabel = "cluster.x-k8s.io/pool-name"

	// MachineDeploymentUniqueLabel distinguishes the MachineSets of one MachineDeployment and their Machines.
	MachineDeploymentUniqueLabel = "machine-template-hash"

	// ProviderNameLabel marks all objects that a provider installs. Its value is the provider's name, for example
	// infrastructure-docker.
	ProviderNameLabel = "cluster.x-k8s.io/provider"

	// WatchLabel assigns objects to managers that run with a filter.
	WatchLabel = "cluster.x-k8s.io/watch-filter"

	// InterruptibleLabel marks nodes that the infrastructure can remove at any time.
	InterruptibleLabel = "cluster.x-k8s.io/interruptible"

	// PodDrainLabel on a pod of the workload cluster is `skip` or `wait-completed` and overrides how draining treats
	// the pod.
	PodDrainLabel = "cluster.x-k8s.io/drain"

	// ClusterTopologyOwnedLabel marks objects that a managed topology created.
	ClusterTopologyOwnedLabel = "topology.cluster.x-k8s.io/owned"

	// ClusterTopologyMachineDeploymentNameLabel holds the name of a MachineDeployment in its topology.
	ClusterTopologyMachineDeploymentNameLabel = "topology.cluster.x-k8s.io/deployment-name"

	// ClusterTopologyMachinePoolNameLabel holds the name of a MachinePool in its topology.
	ClusterTopologyMachinePoolNameLabel = "topology.cluster.x-k8s.io/pool-name"

	// ContractLabelPrefix followed by a contract version (v1beta2, v1beta1) is a label on the CRDs of providers. Its
	// value lists the API versions of the CRD that implement the contract, separated by '_'. The highest of them is
	// used.
	ContractLabelPrefix = "cluster.x-k8s.io/"

	// AggregateToManagerLabel on a ClusterRole adds its rules to the manager's role.
	AggregateToManagerLabel = "cluster.x-k8s.io/aggregate-to-manager"

	// ClusterctlLabel marks CRDs and objects for discovery by clusterctl.
	ClusterctlLabel = "clusterctl.cluster.x-k8s.io"

	// ClusterctlMoveLabel marks objects to move between management clusters.
	ClusterctlMoveLabel = "clusterctl.cluster.x-k8s.io/move"

	// ClusterctlMoveHierarchyLabel marks objects to move between management clusters together with the objects that
	// they own.
	ClusterctlMoveHierarchyLabel = "clusterctl.cluster.x-k8s.io/move-hierarchy"
)

// Labels and annotations with these prefixes or in these domains are copied from a Machine to its Node.
const (
	// NodeRoleLabelPrefix is the part of role labels before the '/'.
	NodeRoleLabelPrefix = "node-role.kubernetes.io"

	// NodeRestrictionLabelDomain is the domain, with its subdomains, of labels that kubelets cannot set on their own
	// Node.
	NodeRestrictionLabelDomain = "node-restriction.kubernetes.io"

	// ManagedNodeLabelDomain is the domain, with its subdomains, of labels that the Machine controller manages.
	ManagedNodeLabelDomain = "node.cluster.x-k8s.io"

	// ManagedNodeAnnotationDomain is the domain, with its subdomains, of annotations that the Machine controller
	// manages.
	ManagedNodeAnnotationDomain = "node.cluster.x-k8s.io"
)

// Annotations on objects of the management cluster that are part of the API.
const (
	// PausedAnnotation, with any value, stops controllers from acting on the object.
	PausedAnnotation = "cluster.x-k8s.io/paused"

	// ManagedByAnnotation on an infrastructure cluster means that an external system sets its spec and status.
	ManagedByAnnotation = "cluster.x-k8s.io/managed-by"

	// ReplicasManagedByAnnotation on a MachinePool means that an external system sets its replicas.
	ReplicasManagedByAnnotation = "cluster.x-k8s.io/replicas-managed-by"

	// TemplateClonedFromNameAnnotation holds the name of the template from which an object was created.
	TemplateClonedFromNameAnnotation = "cluster.x-k8s.io/cloned-from-name"

	// TemplateClonedFromGroupKindAnnotation holds the kind and group of that template, in the form Kind.group.
	TemplateClonedFromGroupKindAnnotation = "cluster.x-k8s.io/cloned-from-groupkind"

	// DeleteMachineAnnotation, with any value, makes a Machine the first to be deleted when there are too many.
	DeleteMachineAnnotation = "cluster.x-k8s.io/delete-machine"

	// MachineSkipRemediationAnnotation excludes a Machine from remediation by health checks.
	MachineSkipRemediationAnnotation = "cluster.x-k8s.io/skip-remediation"

	// RemediateMachineAnnotation makes health checks remediate a Machine regardless of its health.
	RemediateMachineAnnotation = "cluster.x-k8s.io/remediate-machine"

	// DisableMachineCreateAnnotation on a MachineSet, with the value true, stops it from creating Machines.
	DisableMachineCreateAnnotation = "cluster.x-k8s.io/disable-machine-create"

	// ExcludeNodeDrainingAnnotation on a Machine skips draining when the Machine is deleted.
	ExcludeNodeDrainingAnnotation = "machine.cluster.x-k8s.io/exclude-node-draining"

	// ExcludeWaitForNodeVolumeDetachAnnotation on a Machine skips the wait for detached volumes when the Machine is
	// deleted.
	ExcludeWaitForNodeVolumeDetachAnnotation = "machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach"

	// MachineCertificatesExpiryDateAnnotation on a Machine or its bootstrap configuration holds the expiry time of its
	// certificates in RFC 3339 format.
	MachineCertificatesExpiryDateAnnotation = "machine.cluster.x-k8s.io/certificates-expiry"

	// PreDrainDeleteHookAnnotationPrefix is the prefix of annotations that block a deletion before draining.
	PreDrainDeleteHookAnnotationPrefix = "pre-drain.delete.hook.machine.cluster.x-k8s.io"

	// PreTerminateDeleteHookAnnotationPrefix is the prefix of annotations that block a deletion before the host is
	// deleted.
	PreTerminateDeleteHookAnnotationPrefix = "pre-terminate.delete.hook.machine.cluster.x-k8s.io"

	// MachineSetSkipPreflightChecksAnnotation lists the MachineSetPreflightChecks to skip, separated by commas.
	MachineSetSkipPreflightChecksAnnotation = "machineset.cluster.x-k8s.io/skip-preflight-checks"

	// RevisionAnnotation is the revision number of a MachineSet of a MachineDeployment.
	RevisionAnnotation = "machinedeployment.clusters.x-k8s.io/revision"

	// DesiredReplicasAnnotation on a MachineSet holds the replicas of its MachineDeployment. On a MachineSet without a
	// MachineDeployment that the autoscaler scales, it holds the last requested replicas of the MachineSet itself.
	DesiredReplicasAnnotation = "machinedeployment.clusters.x-k8s.io/desired-replicas"

	// MaxReplicasAnnotation on a MachineSet holds the replicas plus surge of its MachineDeployment.
	MaxReplicasAnnotation = "machinedeployment.clusters.x-k8s.io/max-replicas"

	// AutoscalerMinSizeAnnotation is the minimum number of machines for the autoscaler.
	AutoscalerMinSizeAnnotation = "cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size"

	// AutoscalerMaxSizeAnnotation is the maximum number of machines for the autoscaler.
	AutoscalerMaxSizeAnnotation = "cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size"

	// TopologyDryRunAnnotation on a template marks dry-run requests of a managed topology for admission webhooks.
	TopologyDryRunAnnotation = "topology.cluster.x-k8s.io/dry-run"
)

// Annotations that a provider may set on the infrastructure machines of a MachinePool.
const (
	// PoolMachineVersionAnnotation holds the Kubernetes version of the host, which becomes the version of its Machine.
	PoolMachineVersionAnnotation = "slipway.dev/kubernetes-version"

	// PoolMachineOutdatedAnnotation explains why the provider will replace the host. Its Machine is then not UpToDate.
	PoolMachineOutdatedAnnotation = "slipway.dev/outdated"
)

// Annotations that the Machine controller sets on Nodes of the workload cluster.
const (
	ClusterNameAnnotation            = "cluster.x-k8s.io/cluster-name"
	ClusterNamespaceAnnotation       = "cluster.x-k8s.io/cluster-namespace"
	MachineAnnotation                = "cluster.x-k8s.io/machine"
	OwnerKindAnnotation              = "cluster.x-k8s.io/owner-kind"
	OwnerNameAnnotation              = "cluster.x-k8s.io/owner-name"
	LabelsFromMachineAnnotation      = "cluster.x-k8s.io/labels-from-machine"
	AnnotationsFromMachineAnnotation = "cluster.x-k8s.io/annotations-from-machine"
	TaintsFromMachineAnnotation      = "cluster.x-k8s.io/taints-from-machine"
)

// Finalizers.
const (
	ClusterFinalizer           = "cluster.cluster.x-k8s.io"
	MachineFinalizer           = "machine.cluster.x-k8s.io"
	MachinePoolFinalizer       = "machinepool.cluster.x-k8s.io"
	MachineSetFinalizer        = "cluster.x-k8s.io/machineset"
	MachineDeploymentFinalizer = "cluster.x-k8s.io/machinedeployment"

	// ClusterClassFinalizer keeps a ClusterClass while Clusters use it.
	ClusterClassFinalizer = "slipway.dev/clusterclass"
)

// ClusterSecretType is the type of a cluster's Secrets: certificates, kubeconfigs and bootstrap data.
const ClusterSecretType corev1.SecretType = "cluster.x-k8s.io/secret"

// TemplateSuffix is the suffix of template kinds: the template for DockerMachine is DockerMachineTemplate.
const TemplateSuffix = "Template"

var (
	// NodeUninitializedTaint keeps pods off a node until the Machine controller has set the node's labels and taints.
	// Bootstrap providers register nodes with it; the Machine controller removes it.
	NodeUninitializedTaint = corev1.Taint{Key: "node.cluster.x-k8s.io/uninitialized", Effect: corev1.TaintEffectNoSchedule}

	// NodeOutdatedRevisionTaint makes pods prefer nodes of the current MachineSet of a MachineDeployment.
	NodeOutdatedRevisionTaint = corev1.Taint{Key: "node.cluster.x-k8s.io/outdated-revision", Effect: corev1.TaintEffectPreferNoSchedule}
)

// MachineSetPreflightCheck is a check that a MachineSet runs before it creates Machines.
type MachineSetPreflightCheck string

const (
	// MachineSetPreflightCheckAll selects all checks in the annotation that skips checks.
	MachineSetPreflightCheckAll MachineSetPreflightCheck = "All"

	// MachineSetPreflightCheckControlPlaneIsStable: the control plane is not being upgraded. A control plane that is
	// being created does not block new Machines: their hosts start and wait for it before they join.
	MachineSetPreflightCheckControlPlaneIsStable MachineSetPreflightCheck = "ControlPlaneIsStable"

	// MachineSetPreflightCheckKubernetesVersionSkew: workers are not newer than the control plane and at most three
	// minor versions older.
	MachineSetPreflightCheckKubernetesVersionSkew MachineSetPreflightCheck = "KubernetesVersionSkew"

	// MachineSetPreflightCheckKubeadmVersionSkew: workers have the minor version of the control plane, because kubeadm
	// joins no others.
	MachineSetPreflightCheckKubeadmVersionSkew MachineSetPreflightCheck = "KubeadmVersionSkew"

	// MachineSetPreflightCheckControlPlaneVersionSkew: in a managed topology, workers have the version of the control
	// plane.
	MachineSetPreflightCheckControlPlaneVersionSkew MachineSetPreflightCheck = "ControlPlaneVersionSkew"
)

// V1Beta1FieldsAnnotation keeps the values of an object that a client wrote as v1beta1 and that v1beta2 cannot express, so that
// the client reads them again. They have no effect.
const V1Beta1FieldsAnnotation = "slipway.dev/v1beta1-fields"

// ProviderStateAnnotation on a CRD is ProviderInstalled after slipway provider install, and ProviderRemoved after slipway provider
// remove.
const (
	ProviderStateAnnotation = "slipway.dev/provider-state"
	ProviderInstalled       = "installed"
	ProviderRemoved         = "removed"
)
