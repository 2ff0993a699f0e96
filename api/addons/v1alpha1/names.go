// SPDX-License-Identifier: Apache-2.0

package v1alpha1

// Finalizers, labels and annotations.
const (
	// HelmChartProxyFinalizer keeps a HelmChartProxy until its HelmReleaseProxies are gone.
	HelmChartProxyFinalizer = "helmchartproxy.addons.cluster.x-k8s.io"
	// HelmReleaseProxyFinalizer keeps a HelmReleaseProxy until its release is uninstalled.
	HelmReleaseProxyFinalizer = "helmreleaseproxy.addons.cluster.x-k8s.io"
	// HelmChartProxyLabel on a HelmReleaseProxy names its HelmChartProxy.
	HelmChartProxyLabel = "helmreleaseproxy.addons.cluster.x-k8s.io/helmchartproxy-name"
	// InstalledAnnotation on a HelmReleaseProxy means that its release has been deployed at least once.
	InstalledAnnotation = "helmreleaseproxy.addons.cluster.x-k8s.io/release-successfully-installed"
	// GeneratedNameAnnotation on a HelmReleaseProxy means that its HelmChartProxy names no release.
	GeneratedNameAnnotation = "helmreleaseproxy.addons.cluster.x-k8s.io/is-release-name-generated"
	// ReleaseAnnotation on a HelmReleaseProxy records the name and namespace under which its release is installed. The controllers write it.
	ReleaseAnnotation = "slipway.dev/helm-release"
	// WaveAnnotation on a HelmReleaseProxy means that the next wave depends on its health. The controllers write it.
	WaveAnnotation = "slipway.dev/in-wave"
	// ResolvedAnnotation on a HelmChartProxy records the version and the checksum that its repository has named. The controllers write it.
	ResolvedAnnotation = "slipway.dev/resolved-chart"
	// RetryAnnotation on a HelmReleaseProxy repeats a failed operation at once, each time that its value changes.
	RetryAnnotation = "slipway.dev/retry"
	// KeepReleaseAnnotation on a HelmChartProxy or HelmReleaseProxy, with the value true, leaves releases in their clusters instead of uninstalling them.
	KeepReleaseAnnotation = "slipway.dev/keep-release"
	// ShareAnnotation on a Secret lists, with commas, other namespaces whose charts may use it as credentials or caSecret; * means all.
	ShareAnnotation = "slipway.dev/share-with-namespaces"
)

// Condition types, besides Ready, Paused and Reconciling.
const (
	// HelmReleaseProxySpecsUpToDateCondition of a HelmChartProxy is true if exactly the selected Clusters have a HelmReleaseProxy with its spec.
	HelmReleaseProxySpecsUpToDateCondition = "HelmReleaseProxySpecsUpToDate"
	// HelmReleaseProxiesReadyCondition of a HelmChartProxy is true if all its HelmReleaseProxies are ready.
	HelmReleaseProxiesReadyCondition = "HelmReleaseProxiesReady"
	// HelmReleaseReadyCondition of a HelmReleaseProxy is true if its release is deployed as specified.
	HelmReleaseReadyCondition = "HelmReleaseReady"
	// ClusterAvailableCondition of a HelmReleaseProxy is true if the API server of its Cluster answers.
	ClusterAvailableCondition = "ClusterAvailable"
)

// Reasons of a HelmChartProxy.
const (
	// HelmReleaseProxySpecsUpdatingReason means that some Clusters have not got the current spec yet.
	HelmReleaseProxySpecsUpdatingReason = "HelmReleaseProxySpecsUpdating"
	// WaveStoppedReason means that Clusters wait because a changed one has a failed release or is not available.
	WaveStoppedReason = "WaveStopped"
	// InvalidWavesReason means that an annotation for waves is invalid.
	InvalidWavesReason = "InvalidWaves"
	// ValueParsingFailedReason means that valuesTemplate fails for a Cluster.
	ValueParsingFailedReason = "ValueParsingFailed"
	// ClusterSelectionFailedReason means that clusterSelector is invalid.
	ClusterSelectionFailedReason = "ClusterSelectionFailed"
	// DependencyCycleReason means that dependsOn leads back to the chart.
	DependencyCycleReason = "DependencyCycle"
	// ChartVersionUnknownReason means that the repository has not answered, or lacks the version.
	ChartVersionUnknownReason = "ChartVersionUnknown"
	// ContentUnavailableReason means that a Secret or ConfigMap is missing, invalid or not allowed. A HelmReleaseProxy has this reason too.
	ContentUnavailableReason = "ContentUnavailable"
)

// Reasons of a HelmReleaseProxy.
const (
	// HelmReleaseDeployedReason means that the release is deployed as specified.
	HelmReleaseDeployedReason = "HelmReleaseDeployed"
	// HelmReleasePendingReason means that Helm installs, upgrades or uninstalls the release.
	HelmReleasePendingReason = "HelmReleasePending"
	// PreparingToHelmInstallReason means that Helm has not started yet.
	PreparingToHelmInstallReason = "PreparingToHelmInstall"
	// HelmInstallOrUpgradeFailedReason means that the last installation or upgrade has failed; it is repeated.
	HelmInstallOrUpgradeFailedReason = "HelmInstallOrUpgradeFailed"
	// HelmReleaseDeletionFailedReason means that the release could not be uninstalled; that is repeated.
	HelmReleaseDeletionFailedReason = "HelmReleaseDeletionFailed"
	// HelmReleaseGetFailedReason means that the revisions cannot be read from the workload cluster.
	HelmReleaseGetFailedReason = "HelmReleaseGetFailed"
	// GetClusterFailedReason means that the Cluster does not exist in the namespace.
	GetClusterFailedReason = "GetClusterFailed"
	// WaitingForDependencyReason means that another release has to be ready or uninstalled first.
	WaitingForDependencyReason = "WaitingForDependency"
	// ReleaseConflictReason means that another HelmReleaseProxy manages the same release.
	ReleaseConflictReason = "ReleaseConflict"
)
