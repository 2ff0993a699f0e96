// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// HelmReleaseProxy is the release of a Helm chart on one Cluster. A HelmChartProxy creates and updates it.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=helmreleaseproxies,scope=Namespaced,categories=cluster-api,shortName=hrp
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=`.spec.clusterRef.name`,description="Cluster of the release"
// +kubebuilder:printcolumn:name="Ready",type="string",JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="Whether the release is deployed as specified"
// +kubebuilder:printcolumn:name="Reason",type="string",JSONPath=`.status.conditions[?(@.type=="Ready")].reason`,description="Reason of the condition Ready"
// +kubebuilder:printcolumn:name="Message",type="string",JSONPath=`.status.conditions[?(@.type=="Ready")].message`,description="Message of the condition Ready",priority=1
// +kubebuilder:printcolumn:name="Status",type="string",JSONPath=`.status.status`,description="Status of the release in Helm"
// +kubebuilder:printcolumn:name="Revision",type="integer",JSONPath=`.status.revision`,description="Revision of the release in Helm"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=`.metadata.creationTimestamp`,description="Time since the HelmReleaseProxy was created"
type HelmReleaseProxy struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state.
	// +required
	Spec HelmReleaseProxySpec `json:"spec"`

	// status is the observed state.
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status HelmReleaseProxyStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the status.
func (p *HelmReleaseProxy) GetConditions() []metav1.Condition { return p.Status.Conditions }

// SetConditions replaces the conditions of the status.
func (p *HelmReleaseProxy) SetConditions(conditions []metav1.Condition) {
	p.Status.Conditions = conditions
}

// HelmReleaseProxyList is a list of HelmReleaseProxies.
//
// +kubebuilder:object:root=true
type HelmReleaseProxyList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the HelmReleaseProxies.
	Items []HelmReleaseProxy `json:"items"`
}

// HelmReleaseProxySpec describes one release.
//
// +kubebuilder:validation:XValidation:rule="has(self.archive) ? !has(self.repoURL) && !has(self.version) : has(self.repoURL) && has(self.chartName)",message="a chart has one source: set repoURL and chartName, or archive without repoURL and version"
// +kubebuilder:validation:XValidation:rule="(has(self.reconcileStrategy) && self.reconcileStrategy == 'InstallOnce') == (has(oldSelf.reconcileStrategy) && oldSelf.reconcileStrategy == 'InstallOnce')",message="reconcileStrategy cannot change: create another object for the same release, and then delete this one"
type HelmReleaseProxySpec struct {
	// clusterRef names a Cluster in the same namespace.
	// +required
	// +kubebuilder:validation:XValidation:rule="has(self.name)",message="clusterRef needs the name of a Cluster"
	// +kubebuilder:validation:XValidation:rule="!has(self.name) || !has(oldSelf.name) || self.name == oldSelf.name",message="clusterRef cannot change: create another HelmReleaseProxy"
	ClusterRef corev1.ObjectReference `json:"clusterRef"`

	ReleaseSettings `json:",inline"`

	// values are the values of the release as YAML, without the content of valuesFrom.
	// +optional
	Values string `json:"values,omitempty"`

	// chartDigest is the checksum of the chart in the repository. If it is set, other content with the same version is not installed.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	ChartDigest string `json:"chartDigest,omitempty"`

	// contentDigest identifies the content of archive and valuesFrom. If it is set, other content is not installed, so that an edited
	// Secret or ConfigMap reaches the Clusters in waves.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	ContentDigest string `json:"contentDigest,omitempty"`
}

// HelmReleaseProxyStatus is the observed state of a HelmReleaseProxy.
type HelmReleaseProxyStatus struct {
	// conditions are Ready, HelmReleaseReady, ClusterAvailable, Paused and Reconciling.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// status is the status of the last revision in Helm, such as deployed or failed.
	// +optional
	Status string `json:"status,omitempty"`

	// revision is the number of the last revision in Helm.
	// +optional
	Revision int32 `json:"revision,omitempty"`

	// observedGeneration is the metadata.generation that the controller last observed.
	// +optional
	// +kubebuilder:validation:Minimum=0
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
}
