// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// Topology describes a whole cluster based on a ClusterClass.
type Topology struct {
	// classRef refers to the ClusterClass.
	// +required
	ClassRef ClusterClassRef `json:"classRef,omitempty,omitzero"`

	// version is the Kubernetes version of the control plane and of all workers without a version of their own, for
	// example v1.37.1. The v is optional.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="self.startsWith('v') ? isSemver(self.substring(1)) : isSemver(self)",message="not a version of Kubernetes: write all three numbers, such as v1.37.1"
	Version string `json:"version,omitempty"`

	// controlPlane configures the control plane.
	// +optional
	ControlPlane ControlPlaneTopology `json:"controlPlane,omitempty,omitzero"`

	// workers defines the groups of worker machines.
	// +optional
	Workers WorkersTopology `json:"workers,omitempty,omitzero"`

	// variables are the values of the ClusterClass's variables.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=1000
	Variables []ClusterVariable `json:"variables,omitempty"`
}

// IsDefined reports whether the topology refers to a ClusterClass.
func (t *Topology) IsDefined() bool { return t != nil && t.ClassRef != ClusterClassRef{} }

// ClusterClassRef refers to a ClusterClass.
type ClusterClassRef struct {
	// name is the name of the ClusterClass.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	Name string `json:"name,omitempty"`

	// namespace is the namespace of the ClusterClass. Defaults to the Cluster's namespace.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Namespace string `json:"namespace,omitempty"`
}

// ControlPlaneTopology configures the control plane of a cluster.
//
// +kubebuilder:validation:MinProperties=1
type ControlPlaneTopology struct {
	// metadata is the metadata of the control plane and its machines.
	// +optional
	Metadata ObjectMeta `json:"metadata,omitempty,omitzero"`

	// replicas is the desired number of control-plane machines, at most 9.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=9
	Replicas *int32 `json:"replicas,omitempty"`

	// rollout defines when machines are replaced.
	// +optional
	Rollout ControlPlaneTopologyRolloutSpec `json:"rollout,omitempty,omitzero"`

	// healthCheck overrides the ClusterClass's health check for the control plane.
	// +optional
	HealthCheck ControlPlaneTopologyHealthCheck `json:"healthCheck,omitempty,omitzero"`

	// deletion limits the steps of a machine's deletion.
	// +optional
	Deletion TopologyMachineDeletionSpec `json:"deletion,omitempty,omitzero"`

	// taints are the taints of the nodes.
	// +optional
	// +listType=map
	// +listMapKey=key
	// +listMapKey=effect
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	Taints []MachineTaint `json:"taints,omitempty"`

	// readinessGates are additional conditions that a machine needs to be Ready.
	// +optional
	// +listType=map
	// +listMapKey=conditionType
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	ReadinessGates []MachineReadinessGate `json:"readinessGates,omitempty"`

	// variables override variables for the control plane.
	// +optional
	Variables ControlPlaneVariables `json:"variables,omitempty,omitzero"`
}

// ControlPlaneTopologyRolloutSpec defines when control-plane machines are replaced.
//
// +kubebuilder:validation:MinProperties=1
type ControlPlaneTopologyRolloutSpec struct {
	// after is a time. Once it has passed, machines that were created earlier are replaced, even if they are up to
	// date.
	// +optional
	After metav1.Time `json:"after,omitempty,omitzero"`
}

// ControlPlaneTopologyHealthCheck is a health check for control-plane machines.
//
// +kubebuilder:validation:MinProperties=1
type ControlPlaneTopologyHealthCheck struct {
	// enabled turns the health check on or off, regardless of the ClusterClass.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`

	// checks define when a machine is unhealthy.
	// +optional
	Checks ControlPlaneTopologyHealthCheckChecks `json:"checks,omitempty,omitzero"`

	// remediation defines the remediation of unhealthy machines.
	// +optional
	Remediation ControlPlaneTopologyHealthCheckRemediation `json:"remediation,omitempty,omitzero"`
}

// ControlPlaneTopologyHealthCheckChecks define when a control-plane machine is unhealthy.
//
// +kubebuilder:validation:MinProperties=1
type ControlPlaneTopologyHealthCheckChecks struct {
	// nodeStartupTimeoutSeconds is the time that a machine can be without a Node. 0 disables the check.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:XValidation:rule="self == 0 || self >= 30",message="a machine cannot have a node within less than 30 seconds: set nodeStartupTimeoutSeconds to 30 or more, or to 0 for no check"
	NodeStartupTimeoutSeconds *int32 `json:"nodeStartupTimeoutSeconds,omitempty"`

	// unhealthyNodeConditions are conditions of the Node that make the machine unhealthy. One is enough.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	UnhealthyNodeConditions []UnhealthyNodeCondition `json:"unhealthyNodeConditions,omitempty"`

	// unhealthyMachineConditions are conditions of the Machine that make it unhealthy. One is enough.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	UnhealthyMachineConditions []UnhealthyMachineCondition `json:"unhealthyMachineConditions,omitempty"`

	// unhealthyExpressions are CEL expressions on the conditions of Node and Machine. One that is true makes the
	// Machine unhealthy.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=10
	UnhealthyExpressions []UnhealthyExpression `json:"unhealthyExpressions,omitempty"`
}

// ControlPlaneTopologyHealthCheckRemediation defines the remediation of unhealthy control-plane machines.
//
// +kubebuilder:validation:MinProperties=1
type ControlPlaneTopologyHealthCheckRemediation struct {
	// triggerIf limits when unhealthy machines are remediated.
	// +optional
	TriggerIf HealthCheckRemediationTriggerIf `json:"triggerIf,omitempty,omitzero"`

	// templateRef refers to a template for remediation objects. By default, the machine's owner replaces the machine.
	// +optional
	TemplateRef MachineHealthCheckRemediationTemplateReference `json:"templateRef,omitempty,omitzero"`
}

// HealthCheckRemediationTriggerIf limits when unhealthy machines are remediated, because many unhealthy machines
// indicate a cause outside the machines.
//
// +kubebuilder:validation:MinProperties=1
type HealthCheckRemediationTriggerIf struct {
	// unhealthyLessThanOrEqualTo is the maximum number of unhealthy machines: a number or a percentage.
	// +optional
	UnhealthyLessThanOrEqualTo *intstr.IntOrString `json:"unhealthyLessThanOrEqualTo,omitempty"`

	// unhealthyInRange is the range in which the number of unhealthy machines must be, for example [3-5].
	// +optional
	// +kubebuilder:validation:Pattern=^\[[0-9]+-[0-9]+\]$
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=32
	UnhealthyInRange string `json:"unhealthyInRange,omitempty"`
}

// MachineHealthCheckRemediationTemplateReference refers to a template in the same namespace, with its API version.
type MachineHealthCheckRemediationTemplateReference struct {
	// kind is the kind of the template.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$`
	Kind string `json:"kind,omitempty"`

	// name is the name of the template.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	Name string `json:"name,omitempty"`

	// apiVersion is the API version of the template, in the form group/version.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/[a-z]([-a-z0-9]*[a-z0-9])?$`
	APIVersion string `json:"apiVersion,omitempty"`
}

// UnhealthyNodeCondition is a condition of a Node that makes the machine unhealthy after a timeout.
type UnhealthyNodeCondition struct {
	// type is the type of the Node's condition.
	// +required
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=316
	Type corev1.NodeConditionType `json:"type,omitempty"`

	// status is the unhealthy status of the condition.
	// +required
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=316
	Status corev1.ConditionStatus `json:"status,omitempty"`

	// timeoutSeconds is the time after which the condition makes the machine unhealthy.
	// +required
	// +kubebuilder:validation:Minimum=0
	TimeoutSeconds *int32 `json:"timeoutSeconds,omitempty"`
}

// UnhealthyMachineCondition is a condition of a Machine that makes it unhealthy after a timeout.
type UnhealthyMachineCondition struct {
	// type is the type of the Machine's condition. Conditions that health checks themselves set are not allowed.
	// +required
	// +kubebuilder:validation:Pattern=`^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$`
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=316
	// +kubebuilder:validation:XValidation:rule="!(self in ['Ready','Available','HealthCheckSucceeded','OwnerRemediated','ExternallyRemediated'])",message="conditions that follow from health checks (Ready, Available, HealthCheckSucceeded, OwnerRemediated, ExternallyRemediated) cannot be checked: name another condition"
	Type string `json:"type,omitempty"`

	// status is the unhealthy status of the condition.
	// +required
	// +kubebuilder:validation:Enum=True;False;Unknown
	Status metav1.ConditionStatus `json:"status,omitempty"`

	// timeoutSeconds is the time after which the condition makes the Machine unhealthy.
	// +required
	// +kubebuilder:validation:Minimum=0
	TimeoutSeconds *int32 `json:"timeoutSeconds,omitempty"`
}

// TopologyMachineDeletionSpec limits the steps of a machine's deletion in a managed topology.
//
// +kubebuilder:validation:MinProperties=1
type TopologyMachineDeletionSpec struct {
	// nodeDrainTimeoutSeconds limits the time for draining the node. 0 means no limit.
	// +optional
	// +kubebuilder:validation:Minimum=0
	NodeDrainTimeoutSeconds *int32 `json:"nodeDrainTimeoutSeconds,omitempty"`

	// nodeVolumeDetachTimeoutSeconds limits the wait until all volumes are detached. 0 means no limit.
	// +optional
	// +kubebuilder:validation:Minimum=0
	NodeVolumeDetachTimeoutSeconds *int32 `json:"nodeVolumeDetachTimeoutSeconds,omitempty"`

	// nodeDeletionTimeoutSeconds limits the attempts to delete the Node object. 0 means no limit.
	// +optional
	// +kubebuilder:validation:Minimum=0
	NodeDeletionTimeoutSeconds *int32 `json:"nodeDeletionTimeoutSeconds,omitempty"`
}

// WorkersTopology defines the groups of worker machines of a cluster.
//
// +kubebuilder:validation:MinProperties=1
type WorkersTopology struct {
	// machineDeployments are the MachineDeployments of the cluster.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2000
	MachineDeployments []MachineDeploymentTopology `json:"machineDeployments,omitempty"`

	// machinePools are the MachinePools of the cluster.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2000
	MachinePools []MachinePoolTopology `json:"machinePools,omitempty"`
}

// MachineDeploymentTopology is one MachineDeployment of a managed topology.
//
// +kubebuilder:validation:XValidation:rule="!has(self.replicas) || !has(self.metadata) || !has(self.metadata.annotations) || !('cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size' in self.metadata.annotations || 'cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size' in self.metadata.annotations)",message="replicas is the autoscaler's to choose where metadata.annotations hold its bounds: take replicas out, or the annotations"
type MachineDeploymentTopology struct {
	// metadata is the metadata of the MachineDeployment and its machines.
	// +optional
	Metadata ObjectMeta `json:"metadata,omitempty,omitzero"`

	// class is the name of a worker class in the ClusterClass.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Class string `json:"class,omitempty"`

	// name is the name of the group in the topology. The name of the MachineDeployment is derived from it.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	Name string `json:"name,omitempty"`

	// version pins the Kubernetes version of this group, which then takes no part in upgrades of the cluster. It cannot
	// be lower than the version that the group has, higher than the control plane's, or more than three minor versions
	// behind it. Defaults to the version of the topology. The v is optional.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="self.startsWith('v') ? isSemver(self.substring(1)) : isSemver(self)",message="not a version of Kubernetes: write all three numbers, such as v1.37.1"
	Version string `json:"version,omitempty"`

	// failureDomain is the failure domain for the machines.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	FailureDomain string `json:"failureDomain,omitempty"`

	// replicas is the desired number of machines, at most 10000. Omit it if an autoscaler or another controller sets
	// the number.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=10000
	Replicas *int32 `json:"replicas,omitempty"`

	// healthCheck overrides the ClusterClass's health check for this group.
	// +optional
	HealthCheck MachineDeploymentTopologyHealthCheck `json:"healthCheck,omitempty,omitzero"`

	// deletion defines the order in which machines are deleted and limits the steps of a deletion.
	// +optional
	Deletion MachineDeploymentTopologyMachineDeletionSpec `json:"deletion,omitempty,omitzero"`

	// taints are the taints of the nodes.
	// +optional
	// +listType=map
	// +listMapKey=key
	// +listMapKey=effect
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	Taints []MachineTaint `json:"taints,omitempty"`

	// minReadySeconds is the time that a machine must be continuously Ready to be Available.
	// +optional
	// +kubebuilder:validation:Minimum=0
	MinReadySeconds *int32 `json:"minReadySeconds,omitempty"`

	// readinessGates are additional conditions that a machine needs to be Ready.
	// +optional
	// +listType=map
	// +listMapKey=conditionType
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	ReadinessGates []MachineReadinessGate `json:"readinessGates,omitempty"`

	// rollout defines when and how machines are replaced.
	// +optional
	Rollout MachineDeploymentTopologyRolloutSpec `json:"rollout,omitempty,omitzero"`

	// variables override variables for this group.
	// +optional
	Variables MachineDeploymentVariables `json:"variables,omitempty,omitzero"`
}

// MachineDeploymentTopologyHealthCheck is a health check for the machines of a group.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentTopologyHealthCheck struct {
	// enabled turns the health check on or off, regardless of the ClusterClass.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`

	// checks define when a machine is unhealthy.
	// +optional
	Checks ControlPlaneTopologyHealthCheckChecks `json:"checks,omitempty,omitzero"`

	// remediation defines the remediation of unhealthy machines.
	// +optional
	Remediation MachineDeploymentTopologyHealthCheckRemediation `json:"remediation,omitempty,omitzero"`
}

// MachineDeploymentTopologyHealthCheckRemediation defines the remediation of a group's unhealthy machines.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentTopologyHealthCheckRemediation struct {
	// maxInFlight is the maximum number of unhealthy machines that are replaced at the same time: a number or a
	// percentage.
	// +optional
	MaxInFlight *intstr.IntOrString `json:"maxInFlight,omitempty"`

	// triggerIf limits when unhealthy machines are remediated.
	// +optional
	TriggerIf HealthCheckRemediationTriggerIf `json:"triggerIf,omitempty,omitzero"`

	// templateRef refers to a template for remediation objects. By default, the machine's owner replaces the machine.
	// +optional
	TemplateRef MachineHealthCheckRemediationTemplateReference `json:"templateRef,omitempty,omitzero"`
}

// MachineDeploymentTopologyMachineDeletionSpec defines the order in which a group's machines are deleted and limits the
// steps of a deletion.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentTopologyMachineDeletionSpec struct {
	// order is the order among machines with the same deletion priority.
	// +optional
	Order MachineSetDeletionOrder `json:"order,omitempty"`

	// nodeDrainTimeoutSeconds limits the time for draining the node. 0 means no limit.
	// +optional
	// +kubebuilder:validation:Minimum=0
	NodeDrainTimeoutSeconds *int32 `json:"nodeDrainTimeoutSeconds,omitempty"`

	// nodeVolumeDetachTimeoutSeconds limits the wait until all volumes are detached. 0 means no limit.
	// +optional
	// +kubebuilder:validation:Minimum=0
	NodeVolumeDetachTimeoutSeconds *int32 `json:"nodeVolumeDetachTimeoutSeconds,omitempty"`

	// nodeDeletionTimeoutSeconds limits the attempts to delete the Node object. 0 means no limit.
	// +optional
	// +kubebuilder:validation:Minimum=0
	NodeDeletionTimeoutSeconds *int32 `json:"nodeDeletionTimeoutSeconds,omitempty"`
}

// MachineDeploymentTopologyRolloutSpec defines when and how a group's machines are replaced.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentTopologyRolloutSpec struct {
	// after is a time. Once it has passed, machines that were created earlier are replaced, even if they are up to
	// date.
	// +optional
	After metav1.Time `json:"after,omitempty,omitzero"`

	// strategy defines how outdated machines are replaced.
	// +optional
	Strategy MachineDeploymentTopologyRolloutStrategy `json:"strategy,omitempty,omitzero"`
}

// MachineDeploymentTopologyRolloutStrategy defines how a group's outdated machines are replaced.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentTopologyRolloutStrategy struct {
	// type is the type of the strategy.
	// +required
	Type MachineDeploymentRolloutStrategyType `json:"type,omitempty"`

	// rollingUpdate configures the strategy RollingUpdate.
	// +optional
	RollingUpdate MachineDeploymentTopologyRolloutStrategyRollingUpdate `json:"rollingUpdate,omitempty,omitzero"`
}

// MachineDeploymentTopologyRolloutStrategyRollingUpdate configures a rolling update.
//
// +kubebuilder:validation:XValidation:rule="!has(self.maxSurge) || !has(self.maxUnavailable) || !((self.maxSurge == 0 || self.maxSurge == '0%') && (self.maxUnavailable == 0 || self.maxUnavailable == '0%'))",message="with maxSurge and maxUnavailable both 0 no Machine could ever be replaced: raise one of them"
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentTopologyRolloutStrategyRollingUpdate struct {
	// maxUnavailable is the maximum number of unavailable machines: a number or a percentage.
	// +optional
	MaxUnavailable *intstr.IntOrString `json:"maxUnavailable,omitempty"`

	// maxSurge is the maximum number of machines above replicas: a number or a percentage.
	// +optional
	MaxSurge *intstr.IntOrString `json:"maxSurge,omitempty"`
}

// MachinePoolTopology is one MachinePool of a managed topology.
type MachinePoolTopology struct {
	// metadata is the metadata of the MachinePool.
	// +optional
	Metadata ObjectMeta `json:"metadata,omitempty,omitzero"`

	// class is the name of a pool class in the ClusterClass.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Class string `json:"class,omitempty"`

	// name is the name of the pool in the topology. The name of the MachinePool is derived from it.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	Name string `json:"name,omitempty"`

	// version pins the Kubernetes version of this pool, which then takes no part in upgrades of the cluster. It cannot
	// be lower than the version that the pool has, higher than the control plane's, or more than three minor versions
	// behind it. Defaults to the version of the topology. The v is optional.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="self.startsWith('v') ? isSemver(self.substring(1)) : isSemver(self)",message="not a version of Kubernetes: write all three numbers, such as v1.37.1"
	Version string `json:"version,omitempty"`

	// failureDomains are the failure domains for the machines.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=256
	FailureDomains []string `json:"failureDomains,omitempty"`

	// deletion limits the steps of a machine's deletion.
	// +optional
	Deletion TopologyMachineDeletionSpec `json:"deletion,omitempty,omitzero"`

	// taints are the taints of the nodes.
	// +optional
	// +listType=map
	// +listMapKey=key
	// +listMapKey=effect
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	Taints []MachineTaint `json:"taints,omitempty"`

	// minReadySeconds is the time that a machine must be continuously Ready to be Available.
	// +optional
	// +kubebuilder:validation:Minimum=0
	MinReadySeconds *int32 `json:"minReadySeconds,omitempty"`

	// replicas is the desired number of machines, at most 10000. Omit it if an autoscaler or another controller sets
	// the number.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=10000
	Replicas *int32 `json:"replicas,omitempty"`

	// variables override variables for this pool.
	// +optional
	Variables MachinePoolVariables `json:"variables,omitempty,omitzero"`
}

// ClusterVariable is the value of a ClusterClass's variable.
type ClusterVariable struct {
	// name is the name of the variable.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Name string `json:"name,omitempty"`

	// value is any JSON value that matches the schema in the ClusterClass.
	// +required
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	Value JSON `json:"value,omitempty,omitzero"`
}

// ControlPlaneVariables override variables for the control plane.
//
// +kubebuilder:validation:MinProperties=1
type ControlPlaneVariables struct {
	// overrides replace the topology's variables of the same name.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=1000
	Overrides []ClusterVariable `json:"overrides,omitempty"`
}

// MachineDeploymentVariables override variables for one MachineDeployment.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentVariables struct {
	// overrides replace the topology's variables of the same name.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=1000
	Overrides []ClusterVariable `json:"overrides,omitempty"`
}

// MachinePoolVariables override variables for one MachinePool.
//
// +kubebuilder:validation:MinProperties=1
type MachinePoolVariables struct {
	// overrides replace the topology's variables of the same name.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=1000
	Overrides []ClusterVariable `json:"overrides,omitempty"`
}
