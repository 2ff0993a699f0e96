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
	// WaitingForWaveReason: a Cluster is not healthy with the change, and others wait for it.
	WaitingForWaveReason = "WaitingForWave"
	// RemovalStartsSoonReason: a removed value waits a few seconds for the rest of its commit.
	RemovalStartsSoonReason = "RemovalStartsSoon"
	// OverriddenReason: all Clusters have got the settings, and the annotation of one gives a field another value. The condition is true.
	OverriddenReason = "Overridden"
	// WithoutEffectReason: a value has come too late for a Cluster, or lacks another one that it needs.
	WithoutEffectReason = "WithoutEffect"
)

// WaitingForSettingsReason is that of a rollout of Machines which starts when its Cluster has got another update strategy.
const WaitingForSettingsReason = "WaitingForSettings"

// ProgramsAvailableCondition of a Cluster is present, and false, while the controllers lack a bundle or an image for its machines.
const ProgramsAvailableCondition = "ProgramsAvailable"

// Reasons of ProgramsAvailableCondition.
const (
	// BuildingReason: the controllers download or compile the programs.
	BuildingReason = "Building"
	// BuildFailedReason: they try again later, and the message has the cause.
	BuildFailedReason = "BuildFailed"
)
