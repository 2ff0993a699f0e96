// SPDX-License-Identifier: Apache-2.0

package v1beta2

// Annotations for runtime extensions.
const (
	// InjectCAFromSecretAnnotation on an ExtensionConfig names a Secret as NAMESPACE/NAME, whose ca.crt becomes the caBundle.
	InjectCAFromSecretAnnotation = "runtime.cluster.x-k8s.io/inject-ca-from-secret"
	// PendingHooksAnnotation lists the hooks that are still due for an object, separated by commas.
	PendingHooksAnnotation = "runtime.cluster.x-k8s.io/pending-hooks"
	// OkToDeleteAnnotation on a deleted Cluster records that the hook BeforeClusterDelete has allowed the deletion.
	OkToDeleteAnnotation = "runtime.cluster.x-k8s.io/ok-to-delete"
)

// Condition types and reasons of an ExtensionConfig.
const (
	// DiscoveredCondition: the extension has listed its handlers.
	DiscoveredCondition = "Discovered"
	DiscoveredReason    = "Discovered"
	NotDiscoveredReason = "NotDiscovered"
)

// Reasons of objects that depend on an extension.
const (
	// LifecycleHookBlockingReason: an extension has not allowed the next step yet.
	LifecycleHookBlockingReason = "LifecycleHookBlocking"
	// WaitingForExtensionReason: a call is in progress.
	WaitingForExtensionReason = "WaitingForExtension"
	// ExtensionFailedReason: an extension cannot be called, or reports a failure.
	ExtensionFailedReason = "ExtensionFailed"
)

// Annotations that hold or record the steps of an upgrade, and that locate an extension.
const (
	// BeforeUpgradeAnnotationPrefix starts annotations of a Cluster with a class that delay its upgrade until they are removed.
	BeforeUpgradeAnnotationPrefix = "before-upgrade.hook.cluster.cluster.x-k8s.io"
	// AllowedUpgradeAnnotation on a Cluster is the version that the hook BeforeClusterUpgrade has allowed.
	AllowedUpgradeAnnotation = "slipway.dev/allowed-upgrade"
	// AllowedStepAnnotation on a Cluster is the version that the hook BeforeControlPlaneUpgrade has allowed.
	AllowedStepAnnotation = "slipway.dev/allowed-step"
	// LoopbackPortAnnotation on a Service is the port on 127.0.0.1 of the program that replaces its Pods beside slipway up.
	LoopbackPortAnnotation = "slipway.dev/loopback-port"
)
