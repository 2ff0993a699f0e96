// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

const (
	// MachineHealthCheckFinalizer keeps a MachineHealthCheck until its conditions are removed from Machines.
	MachineHealthCheckFinalizer = "machinehealthcheck.cluster.x-k8s.io"

	// DefaultHealthCheckAnnotation on a MachineHealthCheck, with any value, limits it to Machines that no other
	// MachineHealthCheck selects. slipway create cluster sets it. Only Slipway uses it.
	DefaultHealthCheckAnnotation = "slipway.dev/default-health-check"

	// RemediationAllowedCondition of a MachineHealthCheck: unhealthy Machines can be remediated. It is Unknown while
	// the health of the Machines cannot be determined.
	RemediationAllowedCondition = "RemediationAllowed"

	// RemediationAllowedReason: the number of unhealthy Machines allows remediation.
	RemediationAllowedReason = "RemediationAllowed"

	// TooManyUnhealthyReason: more Machines are not healthy than spec.remediation.triggerIf allows.
	TooManyUnhealthyReason = "TooManyUnhealthy"

	// TooFewUnhealthyReason: fewer Machines are not healthy than spec.remediation.triggerIf.unhealthyInRange requires.
	TooFewUnhealthyReason = "TooFewUnhealthy"
)

// MachineHealthCheck detects unhealthy Machines and requests their remediation.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=machinehealthchecks,shortName=mhc;mhcs,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=cluster-api","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".spec.clusterName",description="Cluster of this MachineHealthCheck"
// +kubebuilder:printcolumn:name="Replicas",type="integer",JSONPath=".status.expectedMachines",description="Machines that are checked"
// +kubebuilder:printcolumn:name="Healthy",type="integer",JSONPath=".status.currentHealthy",description="Machines that are healthy"
// +kubebuilder:printcolumn:name="Paused",type="string",JSONPath=".status.conditions[?(@.type==\"Paused\")].status",description="Whether controllers leave the MachineHealthCheck alone",priority=10
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the MachineHealthCheck was created"
type MachineHealthCheck struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec defines the Machines to check, the checks, and the remediation of unhealthy Machines.
	// +required
	Spec MachineHealthCheckSpec `json:"spec,omitempty,omitzero"`

	// status is the observed state of the MachineHealthCheck.
	// +optional
	Status MachineHealthCheckStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the object without copying them.
func (m *MachineHealthCheck) GetConditions() []metav1.Condition { return m.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (m *MachineHealthCheck) SetConditions(conditions []metav1.Condition) {
	m.Status.Conditions = conditions
}

// MachineHealthCheckList is a list of MachineHealthChecks.
//
// +kubebuilder:object:root=true
type MachineHealthCheckList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the MachineHealthChecks.
	Items []MachineHealthCheck `json:"items"`
}

// MachineHealthCheckSpec defines the Machines to check, the checks, and the remediation of unhealthy Machines.
//
// +kubebuilder:validation:XValidation:rule="!has(self.selector.matchLabels) || !('cluster.x-k8s.io/cluster-name' in self.selector.matchLabels) || self.selector.matchLabels['cluster.x-k8s.io/cluster-name'] == self.clusterName || (oldSelf.hasValue() && oldSelf.value().selector == self.selector)",optionalOldSelf=true,fieldPath=".selector",message="the selector names another cluster than clusterName, so it would pick no Machine: remove cluster.x-k8s.io/cluster-name from it, or correct clusterName"
type MachineHealthCheckSpec struct {
	// clusterName is the name of the Machines' Cluster, in the same namespace.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="clusterName cannot be changed: delete the MachineHealthCheck and make one for the other Cluster"
	ClusterName string `json:"clusterName,omitempty"`

	// selector selects the Machines to check by their labels. It must not be empty. If several MachineHealthChecks
	// select a Machine, the oldest one checks it.
	// +required
	// +kubebuilder:validation:XValidation:rule="(has(self.matchLabels) && self.matchLabels.size() > 0) || (has(self.matchExpressions) && self.matchExpressions.size() > 0)",message="an empty selector would pick every Machine of the Cluster: name a label of those to check, such as cluster.x-k8s.io/deployment-name or cluster.x-k8s.io/control-plane"
	// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, e.operator in ['In', 'NotIn'] ? has(e.values) && e.values.size() > 0 : e.operator in ['Exists', 'DoesNotExist'] && (!has(e.values) || e.values.size() == 0))",message="one of selector.matchExpressions is not valid: use the operator In or NotIn with values, or Exists or DoesNotExist without"
	// +kubebuilder:validation:XValidation:rule="(!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue() && !format.labelValue().validate(self.matchLabels[k]).hasValue())) && (!has(self.matchExpressions) || self.matchExpressions.all(e, !format.qualifiedName().validate(e.key).hasValue() && (!has(e.values) || e.values.all(v, !format.labelValue().validate(v).hasValue()))))",message="selector asks for a label that cannot be: write each key as a name or prefix/name, and key and value each as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit"
	Selector metav1.LabelSelector `json:"selector,omitempty,omitzero"`

	// checks define when a Machine is unhealthy. One failed check is enough.
	//
	// In addition, a Machine is unhealthy if its Node was deleted or if it has the annotation
	// cluster.x-k8s.io/remediate-machine.
	// +optional
	// +kubebuilder:default={nodeStartupTimeoutSeconds: 600}
	Checks MachineHealthCheckChecks `json:"checks,omitempty,omitzero"`

	// remediation defines the remediation of unhealthy Machines. By default, their owner replaces them, regardless of
	// their number.
	// +optional
	Remediation MachineHealthCheckRemediation `json:"remediation,omitempty,omitzero"`
}

// MachineHealthCheckChecks define when a Machine is unhealthy.
//
// +kubebuilder:validation:MinProperties=1
type MachineHealthCheckChecks struct {
	// nodeStartupTimeoutSeconds is the time that a Machine can be without a Node. It counts from the latest of three
	// events: the Machine was created, the Cluster's infrastructure became ready, the control plane was initialized.
	// Defaults to 600; 0 disables the check.
	// +optional
	// +kubebuilder:default=600
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:XValidation:rule="self == 0 || self >= 30",message="a machine cannot have a node within less than 30 seconds: set nodeStartupTimeoutSeconds to 30 or more, or to 0 for no check"
	NodeStartupTimeoutSeconds *int32 `json:"nodeStartupTimeoutSeconds,omitempty"`

	// unhealthyNodeConditions are conditions of the Node that make the Machine unhealthy.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:XValidation:rule="self.all(a, self.exists_one(b, a.type == b.type && a.status == b.status))",message="unhealthyNodeConditions names one type with the same status twice: keep the entry with the timeoutSeconds that you want"
	UnhealthyNodeConditions []UnhealthyNodeCondition `json:"unhealthyNodeConditions,omitempty"`

	// unhealthyMachineConditions are conditions of the Machine that make it unhealthy. They are ignored while the
	// Machine is being deleted. A condition that only reports an unreachable workload cluster does not count.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:XValidation:rule="self.all(a, self.exists_one(b, a.type == b.type && a.status == b.status))",message="unhealthyMachineConditions names one type with the same status twice: keep the entry with the timeoutSeconds that you want"
	UnhealthyMachineConditions []UnhealthyMachineCondition `json:"unhealthyMachineConditions,omitempty"`

	// unhealthyExpressions are CEL expressions on the conditions of Node and Machine. One that is true makes the
	// Machine unhealthy.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=10
	UnhealthyExpressions []UnhealthyExpression `json:"unhealthyExpressions,omitempty"`
}

// UnhealthyExpression is a CEL expression that makes a Machine unhealthy while it is true.
type UnhealthyExpression struct {
	// expression has the variables node and machine. Both have the functions has_condition(type, status) and
	// has_condition_since(type, status, duration), with an optional reason after the status. An example is
	// node.has_condition_since("Ready", "False", "5m"). An expression that uses node is false for a Machine without a
	// Node. An invalid expression makes no Machine unhealthy, and the MachineHealthCheck reports it.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=4096
	Expression string `json:"expression,omitempty"`

	// message appears in the condition HealthCheckSucceeded of an unhealthy Machine. Defaults to the expression.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Message string `json:"message,omitempty"`
}

// MachineHealthCheckRemediation defines the remediation of unhealthy Machines.
//
// +kubebuilder:validation:MinProperties=1
type MachineHealthCheckRemediation struct {
	// triggerIf limits when unhealthy Machines are remediated.
	// +optional
	TriggerIf MachineHealthCheckRemediationTriggerIf `json:"triggerIf,omitempty,omitzero"`

	// templateRef refers to a template for remediation objects. The controller creates one for each unhealthy Machine,
	// with the Machine's name, and deletes it when the Machine is healthy again. By default, the Machine's owner
	// replaces the Machine.
	// +optional
	TemplateRef MachineHealthCheckRemediationTemplateReference `json:"templateRef,omitempty,omitzero"`
}

// MachineHealthCheckRemediationTriggerIf limits when unhealthy Machines are remediated, because many unhealthy Machines
// indicate a cause outside the Machines. All Machines that are not known to be healthy count, including Machines that
// are starting, being deleted or waiting for a timeout.
//
// +kubebuilder:validation:MinProperties=1
type MachineHealthCheckRemediationTriggerIf struct {
	// unhealthyLessThanOrEqualTo is the maximum number of unhealthy Machines: a number, or a percentage of the checked
	// Machines, rounded down. Defaults to 100%. Ignored if unhealthyInRange is set.
	// +optional
	// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 0 : self.matches('^[0-9]+%$')",message="give unhealthyLessThanOrEqualTo as a number that is not negative, or as a percentage such as 40%"
	UnhealthyLessThanOrEqualTo *intstr.IntOrString `json:"unhealthyLessThanOrEqualTo,omitempty"`

	// unhealthyInRange is the range in which the number of unhealthy Machines must be, for example [3-5].
	// +optional
	// +kubebuilder:validation:Pattern=^\[[0-9]+-[0-9]+\]$
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="!self.matches('^.[0-9]{1,9}-[0-9]{1,9}.$') ? false : int(self.substring(1, self.indexOf('-'))) <= int(self.substring(self.indexOf('-') + 1, self.size() - 1))",message="unhealthyInRange has to go from the smaller number to the larger one, each of at most nine digits, such as [3-5]"
	UnhealthyInRange string `json:"unhealthyInRange,omitempty"`
}

// MachineHealthCheckStatus is the observed state of a MachineHealthCheck.
//
// +kubebuilder:validation:MinProperties=1
type MachineHealthCheckStatus struct {
	// conditions are the current conditions of the MachineHealthCheck: RemediationAllowed and Paused.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// expectedMachines is the number of checked Machines.
	// +optional
	// +kubebuilder:validation:Minimum=0
	ExpectedMachines *int32 `json:"expectedMachines,omitempty"`

	// currentHealthy is the number of healthy Machines.
	// +optional
	// +kubebuilder:validation:Minimum=0
	CurrentHealthy *int32 `json:"currentHealthy,omitempty"`

	// remediationsAllowed is the number of additional Machines that can become unhealthy before remediation stops.
	// +optional
	// +kubebuilder:validation:Minimum=0
	RemediationsAllowed *int32 `json:"remediationsAllowed,omitempty"`

	// observedGeneration is the metadata.generation that the controller last observed.
	// +optional
	// +kubebuilder:validation:Minimum=1
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// targets are the names of the checked Machines, sorted.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=10000
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=253
	Targets []string `json:"targets,omitempty"`

	// deprecated holds status fields of earlier API versions. Clients of v1beta1 write them.
	// +optional
	Deprecated *MachineHealthCheckDeprecatedStatus `json:"deprecated,omitempty"`
}

// MachineHealthCheckDeprecatedStatus holds status fields of earlier API versions.
type MachineHealthCheckDeprecatedStatus struct {
	// v1beta1 holds the status fields of API version v1beta1.
	// +optional
	V1Beta1 *MachineHealthCheckV1Beta1DeprecatedStatus `json:"v1beta1,omitempty"`
}

// MachineHealthCheckV1Beta1DeprecatedStatus holds the status fields of API version v1beta1.
type MachineHealthCheckV1Beta1DeprecatedStatus struct {
	// conditions are the conditions in v1beta1 form.
	// +optional
	Conditions Conditions `json:"conditions,omitempty"`
}
