// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"fmt"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// System names the operator of these operations.
const System = "node"

// Attempt identifies an update of a Machine. A node remembers its last attempt only. Each operation can be repeated.
type Attempt struct {
	Machine plan.Ref
	ID      string
}

// Target implements plan.Operation.
func (a Attempt) Target() plan.Ref { return a.Machine }

// Prepare brings everything that the update needs to the node, and changes nothing that runs. It fails while another attempt runs.
// If the last one has failed, its copy of the old files stays.
type Prepare struct {
	Attempt
	From, To string
	// Image is the node image with the programs of a container; empty for the default image of version To, and for hosts.
	Image    string
	Old, New bootstrapv1.KubeadmConfigSpec `json:"-"`
	// Renew asks for new certificates, which a control plane also gets with another version.
	Renew bool
}

func (o Prepare) String() string { return fmt.Sprintf("prepare the update of %s", o.Machine) }

// Stage brings the programs of a later update to the node, for Prepare to take over. It may need several calls. It fails if the node has
// the files of an attempt, or little space.
type Stage struct {
	Machine        plan.Ref
	Version, Image string
}

// Target implements plan.Operation.
func (o Stage) Target() plan.Ref { return o.Machine }

func (o Stage) String() string {
	return fmt.Sprintf("send the binaries of %s to %s", o.Version, o.Machine)
}

// Unstage removes the files of Stage, unless an attempt has taken them over.
type Unstage struct{ Machine plan.Ref }

// Target implements plan.Operation.
func (o Unstage) Target() plan.Ref { return o.Machine }

func (o Unstage) String() string { return fmt.Sprintf("remove unused binaries from %s", o.Machine) }

// Start starts the unit that carries out a prepared update, when the endpoint sends no new clients to the machine. The unit needs no
// management cluster, continues after a reboot, checks its result, and rolls back after a failure.
type Start struct {
	Attempt
	// Irreversible forbids a rollback after the new etcd has started.
	Irreversible bool
}

func (o Start) String() string { return fmt.Sprintf("start the update of %s", o.Machine) }

// RollBack makes the unit return to the old files, also after it has succeeded.
type RollBack struct{ Attempt }

func (o RollBack) String() string { return fmt.Sprintf("roll back the update of %s", o.Machine) }

// CleanUp removes the files of an attempt that does not run.
type CleanUp struct{ Attempt }

func (o CleanUp) String() string {
	return fmt.Sprintf("remove the files of the update of %s", o.Machine)
}

// NodeState is the state of an Attempt on its node.
type NodeState string

// The states of an Attempt.
const (
	// NodeUnprepared is also the state of an incomplete preparation.
	NodeUnprepared NodeState = ""
	NodePrepared   NodeState = "Prepared"
	NodeRunning    NodeState = "Running"
	// NodeRollingBack follows a failure or RollBack.
	NodeRollingBack NodeState = "RollingBack"
	NodeSucceeded   NodeState = "Succeeded"
	// NodeRolledBack is a node that works with the files from before.
	NodeRolledBack NodeState = "RolledBack"
	NodeFailed     NodeState = "Failed"
)

// Progress is a node's report of an Attempt. Its texts are short and contain no secrets.
type Progress struct {
	State NodeState
	// Detail is the current work, such as "restarting the kubelet", and Problem the cause of a failure.
	Detail, Problem string
}
