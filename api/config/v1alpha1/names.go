// SPDX-License-Identifier: Apache-2.0

package v1alpha1

// SettingsAppliedCondition of ClusterSettings is true when all their Clusters have them. On a Cluster it is present, and false, while its
// settings are refused.
const SettingsAppliedCondition = "SettingsApplied"

// Reasons of SettingsAppliedCondition.
const (
	// SettingsRefusedReason: two ClusterSettings conflict, or a value does not fit the Cluster, which keeps its earlier settings.
	SettingsRefusedReason = "SettingsRefused"
	// NoClustersReason: the settings select no Cluster.
	NoClustersReason = "NoClusters"
)

// ProgramsAvailableCondition of a Cluster is present, and false, while the controllers lack a bundle or an image for its machines.
const ProgramsAvailableCondition = "ProgramsAvailable"

// Reasons of ProgramsAvailableCondition.
const (
	// BuildingReason: the controllers download or compile the programs.
	BuildingReason = "Building"
	// BuildFailedReason: they try again later, and the message has the cause.
	BuildFailedReason = "BuildFailed"
)
