// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"fmt"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// System is the name of the operator for the operations in this file.
const System = "etcd-restore"

// State is the result of looking for etcd on a machine.
type State string

const (
	// Running and Stopped machines answer and have a database.
	Running State = "Running"
	Stopped State = "Stopped"
	// Empty machines answer and have no database.
	Empty State = "Empty"
	// Gone means that the provider proves that the machine does not exist.
	Gone State = "Gone"
	// Silent machines do not answer, and may run.
	Silent State = "Silent"
	// Unsupported means that the provider runs no commands on its machines.
	Unsupported State = "Unsupported"
)

// Member is the state of etcd on one machine.
type Member struct {
	State State
	// Problem explains Silent.
	Problem string
	// Alive is true for a Silent machine that answers, but cannot be inspected. It may have the newest data.
	Alive bool
	// Reinstalled is true for a Gone machine whose host can take its successor.
	Reinstalled bool
	// FencedBy is the ID of the restore that has stopped the old member, and InstalledBy that of the last Install; 0 for none.
	FencedBy, InstalledBy int64
}

// HasData reports whether the machine's database can be read.
func (m Member) HasData() bool { return m.State == Running || m.State == Stopped }

// Verify reads the whole source of an Install, and changes nothing.
type Verify Install

// Target returns the Cluster.
func (o Verify) Target() plan.Ref { return o.Cluster }
func (o Verify) String() string {
	if o.Snapshot == "" {
		return "verify the surviving databases"
	}
	return "verify snapshot " + o.Snapshot
}

// Fence stops the kubelet and the control plane of a machine. The control plane stays off after a reboot, and the data stays. It does nothing
// after the Install of the same restore, and fails after an operation of a later one.
type Fence struct {
	Machine plan.Ref
	ID      int64
}

// Target returns the Machine.
func (o Fence) Target() plan.Ref { return o.Machine }
func (o Fence) String() string   { return "stop the control plane on Machine " + o.Machine.Name }

// Install gives a machine the data of a new etcd cluster with one member, once for each restore. A fenced machine then starts its control
// plane again. A New one keeps the data for its bootstrap.
type Install struct {
	Cluster, Machine plan.Ref
	ID               int64
	New              bool
	// Snapshot is the source. Without one it is the intact database with the highest revision among the Survivors.
	Snapshot  string
	Survivors []plan.Ref
	// Undo is that of the Proposal.
	Undo string
	// Revert first gives the machine the programs and files from before its unfinished or failed updates in place, if it has any.
	Revert bool
}

// Target returns the Machine.
func (o Install) Target() plan.Ref { return o.Machine }

func (o Install) String() string {
	if o.Snapshot != "" {
		return fmt.Sprintf("restore snapshot %s on Machine %s", o.Snapshot, o.Machine.Name)
	}
	return "restore the best surviving database on Machine " + o.Machine.Name
}

// RestartKubelets makes kubelets register their Nodes and list their Pods again, once for each restore. Containers keep running. It leaves
// out machines that do not answer.
type RestartKubelets struct {
	Cluster  plan.Ref
	ID       int64
	Machines []plan.Ref
}

// Target returns the Cluster.
func (o RestartKubelets) Target() plan.Ref { return o.Cluster }

func (o RestartKubelets) String() string {
	return "restart the kubelet on " + plan.Pluralize(len(o.Machines), "Machine", "Machines")
}
