// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Host is a Linux machine that the controllers reach by SSH. It serves one Machine of its namespace at a time.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=hosts,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1alpha1","clusterctl.cluster.x-k8s.io=","clusterctl.cluster.x-k8s.io/move="}
// +kubebuilder:printcolumn:name="Address",type="string",JSONPath=".spec.address",description="Address of the SSH server"
// +kubebuilder:printcolumn:name="State",type="string",JSONPath=".status.state",description="Whether the host can be used"
// +kubebuilder:printcolumn:name="Machine",type="string",JSONPath=".spec.claim.machine",description="HostMachine that uses the host"
// +kubebuilder:printcolumn:name="Failure domain",type="string",JSONPath=".spec.failureDomain",description="Failure domain of the host"
// +kubebuilder:printcolumn:name="Files",type="boolean",JSONPath=".spec.allowFiles",description="Whether Clusters may write files",priority=10
// +kubebuilder:printcolumn:name="CPUs",type="integer",JSONPath=".status.system.cpus",description="Number of processors",priority=10
// +kubebuilder:printcolumn:name="Memory",type="string",JSONPath=".status.system.memory",description="Size of the memory",priority=10
// +kubebuilder:printcolumn:name="System",type="string",JSONPath=".status.system.operatingSystem",description="Distribution",priority=10
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the Host was created"
type Host struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec has the access to the host, and its claim.
	// +required
	Spec HostSpec `json:"spec"`

	// status is the observed state of the host.
	// +optional
	Status HostStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the object without copying them.
func (o *Host) GetConditions() []metav1.Condition { return o.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (o *Host) SetConditions(conditions []metav1.Condition) { o.Status.Conditions = conditions }

// HostList is a list of Hosts.
//
// +kubebuilder:object:root=true
type HostList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the Hosts.
	Items []Host `json:"items"`
}

// HostSpec has the access to a host, and its claim.
type HostSpec struct {
	SSHServer `json:",inline"`

	// jump is the SSH server through which the host is reached.
	// +optional
	Jump *SSHServer `json:"jump,omitempty"`

	// site names the host's network, if others have the same private addresses. Only a HostCluster of this site takes the Host.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[-a-z0-9]*$`
	Site string `json:"site,omitempty"`

	// nodeAddress is the host's IPv4 address in the cluster. Defaults to the one in the network of the cluster's endpoint, else to
	// the one at which the SSH connection arrives.
	// +optional
	// +kubebuilder:validation:Format=ipv4
	// +kubebuilder:validation:MaxLength=15
	NodeAddress string `json:"nodeAddress,omitempty"`

	// failureDomain is a group of hosts that can fail together, such as a rack. Control planes spread over failure domains.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	FailureDomain string `json:"failureDomain,omitempty"`

	// ignoreChecks are checks whose errors count as warnings for this host.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:Enum=CgroupV2;Clock;Disk;Firewall;Identity;Kernel;Routes;Size
	IgnoreChecks []Check `json:"ignoreChecks,omitempty"`

	// allowFiles lets Clusters of the built-in classes write files, set sysctls and load kernel modules on the host. That makes everyone
	// who may edit such a Cluster root on it. Setting it back to false removes nothing from the host.
	// +optional
	AllowFiles bool `json:"allowFiles,omitempty"`

	// claim names the machine that uses the host. The controllers and "slipway host release" write it.
	// +optional
	Claim *HostClaim `json:"claim,omitempty"`
}

// SSHServer is an account on an SSH server.
type SSHServer struct {
	// address is the server's IP address or DNS name.
	// +required
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="isIP(self) || self.matches('^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9.])?$')",message="write an IP address or a DNS name, without user and port"
	Address string `json:"address"`

	// port is the server's port.
	// +optional
	// +kubebuilder:default=22
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port,omitempty"`

	// user is the account. On a host it is root, or may use sudo without a password.
	// +required
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_][-A-Za-z0-9_.@$]*$`
	User string `json:"user"`

	// keySecret names a Secret of the type kubernetes.io/ssh-auth in the Host's namespace. Its key has no passphrase. The entry
	// ssh-certificate may have a user certificate for the key.
	// +required
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$`
	KeySecret string `json:"keySecret"`

	// hostKey is the server's public key, as in "ssh-ed25519 AAAA...". A server with another key is refused.
	// +required
	// +kubebuilder:validation:MaxLength=4096
	// +kubebuilder:validation:Pattern=`^[-a-z0-9@.]+ [A-Za-z0-9+/]+=*( .*)?\n?$`
	HostKey string `json:"hostKey"`
}

// HostClaim names the machine that uses a host. A file on the host has its id too, which excludes other management clusters.
type HostClaim struct {
	// id identifies the claim. It stays the same when the objects are restored or moved.
	// +required
	// +kubebuilder:validation:MaxLength=100
	// +kubebuilder:validation:Pattern=`^[-A-Za-z0-9.]+$`
	ID string `json:"id"`

	// machine is the HostMachine that made the claim.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Machine string `json:"machine,omitempty"`

	// cluster is the Cluster of that HostMachine.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Cluster string `json:"cluster,omitempty"`

	// nodeAddress is the address that the machine has chosen, if the host has several.
	// +optional
	// +kubebuilder:validation:Format=ipv4
	// +kubebuilder:validation:MaxLength=15
	NodeAddress string `json:"nodeAddress,omitempty"`

	// phase is Active while the machine exists, then Releasing. It is Quarantined if the host could not be cleaned.
	// +required
	// +kubebuilder:validation:Enum=Active;Releasing;Quarantined
	Phase ClaimPhase `json:"phase"`

	// message is the cause of a quarantine.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	Message string `json:"message,omitempty"`
}

// HostStatus is the observed state of a host.
type HostStatus struct {
	// conditions are the current conditions of the Host.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// state is Available, Unreachable, Unfit, Foreign, Claimed, Cleaning or Quarantined.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	State HostState `json:"state,omitempty"`

	// system describes the host as it was when it last answered.
	// +optional
	System HostSystem `json:"system,omitempty,omitzero"`

	// findings are the problems of the host. An error keeps a free host from being used.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	Findings []Finding `json:"findings,omitempty"`

	// admittedNodes are the addresses for which Slipway has opened the internal ports. It is empty if Slipway has no rules on the host.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=5000
	AdmittedNodes []string `json:"admittedNodes,omitempty"`

	// internalPortsClosed is true if Slipway's rules on the host admit only admittedNodes to etcd, the kubelet and the tunnel.
	// +optional
	InternalPortsClosed bool `json:"internalPortsClosed,omitempty"`

	// foreignClaimID is the id of a claim that is on the host but not in spec.claim.
	// +optional
	// +kubebuilder:validation:MaxLength=100
	ForeignClaimID string `json:"foreignClaimID,omitempty"`

	// checked is the value that the annotation slipway.dev/check had when the host was last checked.
	// +optional
	Checked string `json:"checked,omitempty"`
}

// HostSystem describes a host.
type HostSystem struct {
	// hostname is the host's name in lower case, which its Node gets.
	// +optional
	Hostname string `json:"hostname,omitempty"`

	// operatingSystem is the distribution with its version.
	// +optional
	OperatingSystem string `json:"operatingSystem,omitempty"`

	// kernel is the version of Linux.
	// +optional
	Kernel string `json:"kernel,omitempty"`

	// architecture is the processor architecture, such as amd64.
	// +optional
	Architecture string `json:"architecture,omitempty"`

	// container is true if the host shares its kernel with others.
	// +optional
	Container bool `json:"container,omitempty"`

	// cloud is the cloud that the firmware names, such as Amazon EC2, if Slipway knows it.
	// +optional
	Cloud string `json:"cloud,omitempty"`

	// firewall is ufw or firewalld, if one of them is active.
	// +optional
	Firewall string `json:"firewall,omitempty"`

	// rebootRequired is true if updated packages ask for a reboot.
	// +optional
	RebootRequired bool `json:"rebootRequired,omitempty"`

	// machineID is the content of /etc/machine-id.
	// +optional
	MachineID string `json:"machineID,omitempty"`

	// productUUID is the UUID in the firmware.
	// +optional
	ProductUUID string `json:"productUUID,omitempty"`

	// cpus is the number of processors.
	// +optional
	CPUs int32 `json:"cpus,omitempty"`

	// memory is the size of the memory.
	// +optional
	Memory resource.Quantity `json:"memory,omitempty,omitzero"`

	// storage is the size of the file system of /var/lib.
	// +optional
	Storage resource.Quantity `json:"storage,omitempty,omitzero"`

	// disks are the host's disks.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=128
	Disks []Disk `json:"disks,omitempty"`

	// nodeAddress is the host's address in the cluster with the length of its network's prefix, as in 10.0.0.5/24.
	// +optional
	NodeAddress string `json:"nodeAddress,omitempty"`

	// macAddress is the hardware address of the interface with nodeAddress.
	// +optional
	MACAddress string `json:"macAddress,omitempty"`

	// mtu is the MTU of that interface.
	// +optional
	MTU int32 `json:"mtu,omitempty"`

	// otherAddresses are the host's addresses in other networks, in the form of nodeAddress. They are omitted while it has a node.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=256
	OtherAddresses []string `json:"otherAddresses,omitempty"`

	// routes are further destinations in the host's main routing table, without default routes. They are omitted while it has a node.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=256
	Routes []string `json:"routes,omitempty"`
}

// Disk is a block device of a host.
type Disk struct {
	// name is the name below /dev.
	// +required
	Name string `json:"name"`

	// size is the size of the disk.
	// +required
	Size resource.Quantity `json:"size"`
}

// FindingCause is a case of a check.
type FindingCause string

const (
	// CauseJumpHostFails proves nothing about the host itself.
	CauseJumpHostFails FindingCause = "JumpHostFails"
	// CauseNoRoute is a fault that can be on either of two hosts.
	CauseNoRoute FindingCause = "NoRoute"
	// CauseRulesNotWritten means that the firewall refuses the rules for the cluster.
	CauseRulesNotWritten FindingCause = "RulesNotWritten"
)

// Finding is a problem of a host.
type Finding struct {
	// check is the check that found it.
	// +required
	Check Check `json:"check"`

	// cause distinguishes some findings of a check for programs: AddressChanging, AddressLost, DiskFills, JumpHostFails, NoRoute,
	// RulesNotWritten or VolumeDiskFills.
	// +optional
	Cause FindingCause `json:"cause,omitempty"`

	// severity is Error or Warning.
	// +required
	Severity Severity `json:"severity"`

	// message describes the problem.
	// +required
	Message string `json:"message"`

	// remedy is the next step.
	// +required
	Remedy string `json:"remedy"`
}
