// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"errors"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// Reader reads hosts and bundles for the controllers. Client implements it. Errors are a *hosts.Problem if no command could run.
type Reader interface {
	// Inspect returns the facts of a host, with any claim or none.
	Inspect(ctx context.Context, host *hostsv1.Host) (hosts.Facts, error)
	// Progress returns how far the machine on a host has come.
	Progress(ctx context.Context, host *hostsv1.Host) (Progress, error)
	// WaitForBootstrap returns when the bootstrap has ended, or after about a minute.
	WaitForBootstrap(ctx context.Context, host *hostsv1.Host) error
	// Bundle returns the files for a Kubernetes version and an architecture.
	Bundle(version, architecture string) (Bundle, error)
}

// PortProber is a Reader whose hosts have a network. Client implements it.
type PortProber interface {
	// TryPorts connects to a host from each peer, and without peers on the way that SSH takes. It omits trials that could not be made.
	TryPorts(ctx context.Context, host *hostsv1.Host, facts hosts.Facts, peers []hostsv1.Host) []hosts.PortTrial
}

var _ PortProber = (*Client)(nil)

// Progress is a host's record of its machine.
type Progress struct {
	// ClaimID is the id in the claim file; empty without one.
	ClaimID string
	// BootID changes with each reboot.
	BootID string
	// HasAPIServers is true after SetAPIServers.
	HasAPIServers bool
	// Received has the size of each upload by its SHA-256.
	Received map[string]int64
	// Installed is true after Install. Settings and Bootstrap are set only then.
	Installed bool
	Settings  Settings
	Bootstrap cloudconfig.State
	// Imported are the versions of ImportImages.
	Imported []string
	// Kept has the SHA-256 of each Supply by its place.
	Kept map[string]string
}

// Bundle has the files for the hosts of one Kubernetes version and architecture.
type Bundle struct{ Agent, Node, Addons File }

// File is a file of a bundle.
type File struct {
	// Name describes the file to people.
	Name, Path, SHA256 string
	Size               int64
}

// ProblemOf returns an error of a Reader as a problem; nil for nil.
func ProblemOf(err error) *hosts.Problem {
	if problem := (*hosts.Problem)(nil); err == nil || errors.As(err, &problem) {
		return problem
	}
	return &hosts.Problem{Reason: hostsv1.HostUnreachableReason, Message: err.Error(), Remedy: "check the host"}
}
