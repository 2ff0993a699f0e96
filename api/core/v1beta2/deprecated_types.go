// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The types in this file define status.deprecated.v1beta1, which stores the conditions that clients of API version v1beta1
// write. Slipway's own conditions in that form are computed during the conversion, and are not stored.

// ConditionSeverity is the severity of a v1beta1 condition that is not True.
//
// +kubebuilder:validation:MaxLength=32
type ConditionSeverity string

// ConditionType is the type of a v1beta1 condition.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=256
type ConditionType string

// Condition is a condition in the form of API version v1beta1.
type Condition struct {
	// type is the type of the condition.
	// +required
	Type ConditionType `json:"type"`

	// status is the status of the condition: True, False or Unknown.
	// +required
	Status corev1.ConditionStatus `json:"status"`

	// severity is the severity of a condition that is not True.
	// +optional
	Severity ConditionSeverity `json:"severity,omitempty"`

	// lastTransitionTime is the time when the status last changed.
	// +required
	LastTransitionTime metav1.Time `json:"lastTransitionTime"`

	// reason is a CamelCase reason for the status.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Reason string `json:"reason,omitempty"`

	// message is a human-readable explanation of the status.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=10240
	Message string `json:"message,omitempty"`
}

// Conditions are conditions in the form of API version v1beta1.
type Conditions []Condition
