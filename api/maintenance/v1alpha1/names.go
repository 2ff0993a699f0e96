// SPDX-License-Identifier: Apache-2.0

package v1alpha1

const (
	// OpenUntilAnnotation on a Cluster allows planned work until a time in RFC 3339, regardless of the windows and freezes of its policies.
	OpenUntilAnnotation = "maintenance.slipway.dev/open-until"
	// AgedAnnotation marks a MachineSet that is replaced because one of its Machines has reached the maximum age.
	AgedAnnotation = "maintenance.slipway.dev/aged"
)

// Conditions of a MaintenancePolicy.
const (
	// ValidCondition is false for a policy that cannot be evaluated. It allows no planned work then.
	ValidCondition = "Valid"
	// OpenCondition is true while the policy allows planned work.
	OpenCondition = "Open"
	// PatchedCondition is true when all Clusters have their patch version.
	PatchedCondition = "Patched"
)

// Reasons of objects whose planned work does not start.
const (
	// WaitingForWindowReason means that the work continues when the next maintenance window opens.
	WaitingForWindowReason = "WaitingForMaintenanceWindow"
	// NoWindowReason means that a MaintenancePolicy is invalid, or that no window opens within a year.
	NoWindowReason = "NoMaintenanceWindow"
)
