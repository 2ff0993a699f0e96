// SPDX-License-Identifier: Apache-2.0

package v1alpha1

// Finalizers.
const (
	// HostFinalizer keeps a Host while a machine uses it, and until it is cleaned.
	HostFinalizer = "infrastructure.slipway.dev/host"

	// MachineFinalizer keeps a HostMachine until its Host is cleaned or quarantined.
	MachineFinalizer = "infrastructure.slipway.dev/hostmachine"
)

// CheckAnnotation on a Host makes the controllers check it at once whenever its value changes. They copy the value to status.checked.
const CheckAnnotation = "slipway.dev/check"

// MaintenanceAnnotation on a Host drains its node, and suspends its repair and its use by new machines. The value allow-outage consents
// to an outage of the cluster's API.
const MaintenanceAnnotation = "slipway.dev/maintenance"

// CertificateKey is the entry of a key's Secret that has a user certificate, in the format of OpenSSH's files *-cert.pub.
const CertificateKey = "ssh-certificate"

// HostState reports whether a Host can be used.
type HostState string

// The states of a Host.
const (
	// HostAvailable is free and has no errors.
	HostAvailable HostState = "Available"
	// HostUnreachable is free, but the controllers cannot run commands on it.
	HostUnreachable HostState = "Unreachable"
	// HostUnfit is free, but has errors.
	HostUnfit HostState = "Unfit"
	// HostForeign has a claim that this Host object does not know.
	HostForeign HostState = "Foreign"
	// HostClaimed serves a machine, also while it does not answer.
	HostClaimed HostState = "Claimed"
	// HostCleaning is being returned to its earlier state.
	HostCleaning HostState = "Cleaning"
	// HostQuarantined may still run its former machine. It waits for "slipway host release".
	HostQuarantined HostState = "Quarantined"
)

// ClaimPhase is the phase of a claim.
type ClaimPhase string

// The phases of a claim.
const (
	ClaimActive      ClaimPhase = "Active"
	ClaimReleasing   ClaimPhase = "Releasing"
	ClaimQuarantined ClaimPhase = "Quarantined"
)

// EndpointType selects how the endpoint of a cluster is served.
type EndpointType string

// The types of endpoints.
const (
	EndpointVirtualIP    EndpointType = "VirtualIP"
	EndpointLoadBalancer EndpointType = "LoadBalancer"
	EndpointHost         EndpointType = "Host"
	EndpointName         EndpointType = "Name"
)

// Severity decides whether a finding keeps a Host from being used.
type Severity string

// The severities.
const (
	SeverityError   Severity = "Error"
	SeverityWarning Severity = "Warning"
)

// Check names a check of hosts.
type Check string

// The checks. spec.ignoreChecks accepts only IgnorableChecks.
const (
	CheckConnection     Check = "Connection"
	CheckHostKey        Check = "HostKey"
	CheckLogin          Check = "Login"
	CheckSudo           Check = "Sudo"
	CheckClaim          Check = "Claim"
	CheckSystem         Check = "System"
	CheckKernel         Check = "Kernel"
	CheckCgroupV2       Check = "CgroupV2"
	CheckSize           Check = "Size"
	CheckDisk           Check = "Disk"
	CheckClock          Check = "Clock"
	CheckSwap           Check = "Swap"
	CheckFirewall       Check = "Firewall"
	CheckRuntime        Check = "Runtime"
	CheckOldCluster     Check = "OldCluster"
	CheckPorts          Check = "Ports"
	CheckIdentity       Check = "Identity"
	CheckNetwork        Check = "Network"
	CheckNetworkManager Check = "NetworkManager"
	CheckRoutes         Check = "Routes"
	CheckSELinux        Check = "SELinux"
	CheckServices       Check = "Services"
)

// IgnorableChecks returns the checks whose errors an administrator can accept.
func IgnorableChecks() []Check {
	return []Check{CheckCgroupV2, CheckClock, CheckDisk, CheckFirewall, CheckIdentity, CheckKernel, CheckRoutes, CheckSize}
}

// Condition types, besides Ready, Deleting and Paused of the core group.
const (
	// ReachableCondition of a Host: the controllers can run commands on it as root.
	ReachableCondition = "Reachable"

	// HostClaimedCondition of a HostMachine: a Host belongs to it.
	HostClaimedCondition = "HostClaimed"

	// HostHealthyCondition of a HostMachine: its Host answers and has no errors.
	HostHealthyCondition = "HostHealthy"
)

// Reasons, in addition to the reasons of the core group.
const (
	// NoHostFitsReason: no free Host meets the machine's requirements; the message has the causes.
	NoHostFitsReason = "NoHostFits"

	// FilesNotAllowedReason: a machine would get files from the variables of a built-in class, and its Host lacks spec.allowFiles.
	FilesNotAllowedReason = "FilesNotAllowed"

	// HostLostReason: the machine's Host was removed, released or installed again.
	HostLostReason = "HostLost"

	// BundleNotAvailableReason: the management cluster lacks the programs for the Machine's version and the Host's architecture.
	BundleNotAvailableReason = "BundleNotAvailable"

	// HostUnreachableReason: the host does not answer.
	HostUnreachableReason = "HostUnreachable"

	// HostKeyChangedReason: the host has another key than spec.hostKey.
	HostKeyChangedReason = "HostKeyChanged"

	// LoginFailedReason: the Secret has no usable key, or the host refuses it.
	LoginFailedReason = "LoginFailed"

	// SudoFailedReason: the user cannot become root without a password.
	SudoFailedReason = "SudoFailed"

	// CleanupFailedReason: the host could not be returned to its earlier state.
	CleanupFailedReason = "CleanupFailed"

	// InvalidEndpointReason: the endpoint of a HostCluster is missing, invalid or taken.
	InvalidEndpointReason = "InvalidEndpoint"
)
