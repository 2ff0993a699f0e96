// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// IPAddressClaim requests an address from a pool of an IPAM provider.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=ipaddressclaims,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=cluster-api","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Pool Name",type="string",JSONPath=".spec.poolRef.name",description="Name of the pool to allocate from"
// +kubebuilder:printcolumn:name="Pool Kind",type="string",JSONPath=".spec.poolRef.kind",description="Kind of the pool to allocate from"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the IPAddressClaim was created"
type IPAddressClaim struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the request. Immutable.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="the spec of an IPAddressClaim cannot be changed: create another one"
	Spec IPAddressClaimSpec `json:"spec,omitempty,omitzero"`

	// status is the answer of the IPAM provider.
	// +optional
	Status IPAddressClaimStatus `json:"status,omitempty,omitzero"`
}

// IPAddressClaimList is a list of IPAddressClaims.
//
// +kubebuilder:object:root=true
type IPAddressClaimList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the IPAddressClaims.
	Items []IPAddressClaim `json:"items"`
}

// IPAddressClaimSpec is a request for an address.
type IPAddressClaimSpec struct {
	// clusterName is the name of the Cluster that uses the address.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	ClusterName string `json:"clusterName,omitempty"`

	// poolRef names the pool to allocate from.
	// +required
	PoolRef IPPoolReference `json:"poolRef,omitempty,omitzero"`
}

// IPAddressClaimStatus is the observed state of an IPAddressClaim.
//
// +kubebuilder:validation:MinProperties=1
type IPAddressClaimStatus struct {
	// conditions are the current conditions of the IPAddressClaim.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// addressRef names the allocated IPAddress.
	// +optional
	AddressRef LocalReference `json:"addressRef,omitempty,omitzero"`

	// deprecated holds status fields of earlier API versions.
	// +optional
	Deprecated *IPAddressClaimDeprecatedStatus `json:"deprecated,omitempty"`
}

// IPAddressClaimDeprecatedStatus holds status fields of earlier API versions.
type IPAddressClaimDeprecatedStatus struct {
	// v1beta1 holds the status fields of API version v1beta1.
	// +optional
	V1Beta1 *IPAddressClaimV1Beta1DeprecatedStatus `json:"v1beta1,omitempty"`
}

// IPAddressClaimV1Beta1DeprecatedStatus holds the status fields of API version v1beta1.
type IPAddressClaimV1Beta1DeprecatedStatus struct {
	// conditions are the conditions in v1beta1 form.
	// +optional
	Conditions clusterv1.Conditions `json:"conditions,omitempty"`
}
