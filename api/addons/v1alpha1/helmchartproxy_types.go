// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// HelmChartProxy installs a Helm chart on the Clusters that it selects. It creates a HelmReleaseProxy for each of them.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=helmchartproxies,scope=Namespaced,categories=cluster-api,shortName=hcp
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"clusterctl.cluster.x-k8s.io=","clusterctl.cluster.x-k8s.io/move-hierarchy="}
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 63",message="the name of a HelmChartProxy is the value of a label: use at most 63 characters"
// +kubebuilder:printcolumn:name="Ready",type="string",JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="Whether all selected Clusters have the chart"
// +kubebuilder:printcolumn:name="Reason",type="string",JSONPath=`.status.conditions[?(@.type=="Ready")].reason`,description="Reason of the condition Ready"
// +kubebuilder:printcolumn:name="Message",type="string",JSONPath=`.status.conditions[?(@.type=="Ready")].message`,description="Message of the condition Ready",priority=1
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=`.metadata.creationTimestamp`,description="Time since the HelmChartProxy was created"
type HelmChartProxy struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state.
	// +required
	Spec HelmChartProxySpec `json:"spec"`

	// status is the observed state.
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status HelmChartProxyStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the status.
func (p *HelmChartProxy) GetConditions() []metav1.Condition { return p.Status.Conditions }

// SetConditions replaces the conditions of the status.
func (p *HelmChartProxy) SetConditions(conditions []metav1.Condition) {
	p.Status.Conditions = conditions
}

// HelmChartProxyList is a list of HelmChartProxies.
//
// +kubebuilder:object:root=true
type HelmChartProxyList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the HelmChartProxies.
	Items []HelmChartProxy `json:"items"`
}

// HelmChartProxySpec selects Clusters, and describes their release.
//
// +kubebuilder:validation:XValidation:rule="has(self.archive) ? !has(self.repoURL) && !has(self.version) : has(self.repoURL) && has(self.chartName)",message="a chart has one source: set repoURL and chartName, or archive without repoURL and version"
// +kubebuilder:validation:XValidation:rule="(has(self.reconcileStrategy) && self.reconcileStrategy == 'InstallOnce') == (has(oldSelf.reconcileStrategy) && oldSelf.reconcileStrategy == 'InstallOnce')",message="reconcileStrategy cannot change: create another object for the same release, and then delete this one"
type HelmChartProxySpec struct {
	// clusterSelector selects Clusters in the same namespace by their labels; all of them if it is empty. The release of a Cluster that it
	// no longer selects is uninstalled.
	// +required
	// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, e.operator in ['In', 'NotIn'] ? has(e.values) && e.values.size() > 0 : e.operator in ['Exists', 'DoesNotExist'] && (!has(e.values) || e.values.size() == 0))",message="one of clusterSelector.matchExpressions is not valid: use the operator In or NotIn with values, or Exists or DoesNotExist without"
	// +kubebuilder:validation:XValidation:rule="(!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue() && !format.labelValue().validate(self.matchLabels[k]).hasValue())) && (!has(self.matchExpressions) || self.matchExpressions.all(e, !format.qualifiedName().validate(e.key).hasValue() && (!has(e.values) || e.values.all(v, !format.labelValue().validate(v).hasValue()))))",message="clusterSelector asks for a label that cannot be: write each key as a name or prefix/name, and key and value each as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit"
	ClusterSelector metav1.LabelSelector `json:"clusterSelector"`

	ReleaseSettings `json:",inline"`

	// valuesTemplate is a Go template that writes the values as YAML. It can read .Cluster, .ControlPlane and .InfraCluster, and has the
	// functions of the templates in a ClusterClass. With an expression, it can have up to 512 KiB.
	// +optional
	ValuesTemplate string `json:"valuesTemplate,omitempty"`
}

// HelmChartProxyStatus is the observed state of a HelmChartProxy.
type HelmChartProxyStatus struct {
	// conditions are Ready, HelmReleaseProxySpecsUpToDate, HelmReleaseProxiesReady, Paused and Reconciling.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// matchingClusters are the selected Clusters.
	// +optional
	// +listType=atomic
	MatchingClusters []corev1.ObjectReference `json:"matchingClusters,omitempty"`

	// observedGeneration is the metadata.generation that the controller last observed.
	// +optional
	// +kubebuilder:validation:Minimum=0
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
}
