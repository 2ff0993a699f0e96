// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
)

// Facts are the results of an inspection. The zero value of each problem means that the host does not have it.
type Facts struct {
	System hostsv1.HostSystem
	// ClaimID is the id in the host's claim file, and ClaimOwner its description; both are empty without a claim.
	ClaimID, ClaimOwner string

	NoSystemd       bool
	MissingPrograms []string
	CgroupV1        bool
	// MissingControllers are controllers of cgroups, and MissingModules are modules that the kernel neither has nor can load.
	MissingControllers, MissingModules []string
	// ReadOnly, Full and NoExec are folders in which a file could not be created, filled or executed.
	ReadOnly, Full, NoExec []string
	// FreeBytes is the free space of the fuller one of /var/lib and /opt, and FreePercent the free share of /var/lib.
	FreeBytes, FreePercent int64
	// ClockOffset is how far the host's clock is ahead, at least.
	ClockOffset time.Duration
	Swap        bool
	NoLogind    bool // or no D-Bus, by which the kubelet reaches it
	// Chains belong to other rule sets than those of ufw and firewalld.
	Chains []Chain
	// Admitted are the nodes in Slipway's rules, and RulesDigest identifies these while they are kept in effect.
	Admitted    []string
	RulesDigest string
	// APIDigest identifies the servers to which the host leads an endpoint that is a name.
	APIDigest string
	// Joined is true after kubeadm has configured the kubelet.
	Joined bool
	// Firewalls lists unsupported firewall settings. Runtimes are programs, Leftovers are paths, and Ports are Kubernetes' ports in use.
	Firewalls, Runtimes, Leftovers []string
	Ports                          []int
	NoDefaultRoute                 bool
	NetworkManager, SELinux        bool
	// BadResolver is the file from which Pods get the host's name servers, if it has none or one on loopback.
	BadResolver string
	// CertificateEnd is when the first user certificate of the login expires; zero if none does.
	CertificateEnd time.Time
	// Trials are the attempts to connect to the host's ports.
	Trials []PortTrial

	// Installed is true after the installation, and Stopped after the services were stopped for a quarantine.
	Installed, Stopped bool
	// StoppedServices are the units of the node that should run and do not.
	StoppedServices []string
	// Recorded is true if the host has a record of its installed files, from which Damage differs.
	Recorded bool
	Damage   healing.Damage
	// FileSystems are those of a node that has joined.
	FileSystems []FileSystem
	// EndpointUser is the MAC address of a machine outside the cluster that has the virtual IP.
	EndpointUser string
	// NodeName is the name in the kubelet's certificate; empty before the join. NamePinned is true if the kubelet ignores the host name.
	NodeName   string
	NamePinned bool
	// AddressLost is true if no interface has the node's address any more, and NoForwarding if the node does not forward packets.
	AddressLost, NoForwarding bool
	// Move has the facts about a new address of the node.
	Move Move `json:",omitzero"`
}

// RebootPatience is the time in which a host that does not answer may be rebooting.
const RebootPatience = 5 * time.Minute

// Problem is why the controllers cannot run commands on a host.
type Problem struct {
	// Reason is HostUnreachable, HostKeyChanged, LoginFailed or SudoFailed.
	Reason string
	// Message is the cause, and Remedy the next step.
	Message, Remedy string
	// Cause is that of its finding; empty for most.
	Cause hostsv1.FindingCause `json:",omitempty"`
}

func (p *Problem) Error() string { return p.Message + "; " + p.Remedy }

// FailureReason is the reason for conditions.
func (p *Problem) FailureReason() string { return p.Reason }

// Finding returns the problem as the result of a check.
func (p *Problem) Finding() hostsv1.Finding {
	check := hostsv1.CheckConnection
	switch p.Reason {
	case hostsv1.HostKeyChangedReason:
		check = hostsv1.CheckHostKey
	case hostsv1.LoginFailedReason:
		check = hostsv1.CheckLogin
	case hostsv1.SudoFailedReason:
		check = hostsv1.CheckSudo
	}
	return hostsv1.Finding{Check: check, Cause: p.Cause, Severity: hostsv1.SeverityError, Message: p.Message, Remedy: p.Remedy}
}
