// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// System is the name of the operator in plans.
const System = "hosts"

// On is the part that all operations have.
type On struct {
	// Ref is the reconciled object.
	Ref plan.Ref
	// Host is the name of the Host in the namespace of Ref.
	Host   string
	Server hostsv1.SSHServer
	Jump   *hostsv1.SSHServer
	// ClaimID is the id that the host's claim file must have.
	ClaimID string
}

// OnHost returns the common part for a Host that has a claim.
func OnHost(reconciled plan.Ref, host *hostsv1.Host) On {
	on := On{Ref: reconciled, Host: host.Name, Server: host.Spec.SSHServer, Jump: host.Spec.Jump}
	if host.Spec.Claim != nil {
		on.ClaimID = host.Spec.Claim.ID
	}
	return on
}

// Target implements plan.Operation.
func (o On) Target() plan.Ref { return o.Ref }

// Common returns the part that all operations have.
func (o On) Common() On { return o }

// Operation is one of the operations of this package.
type Operation interface {
	plan.Operation
	Common() On
}

// Do returns the action for an operation.
func Do(operation Operation, reason string) plan.Operate {
	return plan.Operate{System: System, Operation: operation, Reason: reason}
}

// Claim creates the claim file, unless the host has one. It fails if that has another id.
type Claim struct {
	On
	// Owner describes the machine to people.
	Owner string
}

func (o Claim) String() string { return "record the assignment on Host " + o.Host }

// Upload sends a file of a bundle from an offset on. It stops after some seconds, so that the next plan can report and decide again.
type Upload struct {
	On
	File   File
	Offset int64
}

func (o Upload) String() string {
	return fmt.Sprintf("send %s to Host %s from byte %d of %d", o.File.Name, o.Host, o.Offset, o.File.Size)
}

// Install verifies the uploaded agent and archive, and installs a node that has not joined a cluster yet.
type Install struct {
	On
	Agent    string // its SHA-256
	Settings Settings
}

func (o Install) String() string {
	text := fmt.Sprintf("install the binaries of a node at %s on Host %s", o.Settings.NodeAddress, o.Host)
	if endpoint := o.Settings.Endpoint; endpoint != nil {
		text += fmt.Sprintf(", with the virtual IP %s for port %d", endpoint.Address, endpoint.Port)
	}
	return text
}

// Settings are the agent's settings.json.
type Settings struct {
	Archive       string `json:"archive"` // its SHA-256
	NodeAddress   string `json:"nodeAddress"`
	Container     bool   `json:"container"`
	AllowCgroupV1 bool   `json:"allowCgroupV1"`
	// Endpoint is the virtual IP of a control plane; nil for none.
	Endpoint *Endpoint `json:"endpoint,omitempty"`
}

// Endpoint is a virtual IP, and the port of the API servers.
type Endpoint struct {
	Address string `json:"address"`
	Port    int32  `json:"port"`
}

// ImportImages verifies and imports the uploaded add-on images of another version.
type ImportImages struct {
	On
	Version string
	Archive string // its SHA-256
}

func (o ImportImages) String() string {
	return fmt.Sprintf("import the add-on images of %s on Host %s", o.Version, o.Host)
}

// StartBootstrap starts the bootstrap, unless it was started before.
type StartBootstrap struct {
	On
	// Secret contains the bootstrap data under the key "value".
	Secret     string
	ProviderID string
	Hostname   string
	Settings   Settings
	// IgnoreSize lets kubeadm accept a small control plane.
	IgnoreSize bool
	// AllowFiles is spec.allowFiles of the Host.
	AllowFiles bool
	Timeout    time.Duration
}

func (o StartBootstrap) String() string {
	return fmt.Sprintf("bootstrap Host %s with Secret %s as %s within %s", o.Host, o.Secret, o.ProviderID, o.Timeout)
}

// HandOver stops the API server of a control plane gracefully, and gives the virtual IP to another.
type HandOver struct{ On }

func (o HandOver) String() string {
	return "hand the clients of the API server on Host " + o.Host + " over"
}

// RestartServices restarts containerd and the kubelet, and does not wait for them.
type RestartServices struct{ On }

func (o RestartServices) String() string { return "restart the services of the node on Host " + o.Host }

// Stop stops the node and keeps its data.
type Stop struct{ On }

func (o Stop) String() string { return "stop the node on Host " + o.Host }

// Clean returns the host to its earlier state, and removes the claim file last.
type Clean struct{ On }

func (o Clean) String() string { return "clean Host " + o.Host }
