// SPDX-License-Identifier: Apache-2.0

package healing

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// System names the operator of these operations.
const System = "healing"

// ErrUnsupported reports a Machine without the agent.
var ErrUnsupported = errors.New("only containers and hosts can be repaired; delete the Machine to replace it")

// Operation is a command of the agent. The operator refuses it if the Machine has another Record by then.
type Operation struct {
	Machine plan.Ref
	ID      int64
	Step    Step
	// On is the Machine that runs it: for a change of etcd's members, a healthy one.
	On   plan.Ref
	Args []string
}

// Target implements plan.Operation.
func (o Operation) Target() plan.Ref { return o.Machine }

func (o Operation) String() string { return fmt.Sprintf("%s on %s", strings.Join(o.Args, " "), o.On) }

// Keep copies the manifests of a working control plane, on its host.
type Keep struct {
	Machine plan.Ref
	Stamp   string
}

// Target implements plan.Operation.
func (o Keep) Target() plan.Ref { return o.Machine }

func (o Keep) String() string { return fmt.Sprintf("copy the static Pod manifests of %s", o.Machine) }

// Report is the answer of a machine.
type Report struct {
	// Busy names other work that stops parts on purpose, Starting a service that does not answer, and FullDisk a path.
	Busy, Starting, FullDisk string
	// Stopped has units, and Missing the components without a manifest.
	Stopped, Missing []string
	// Kept is the Stamp of the copies of the manifests.
	Kept string
	// Expiry is the first one among the certificates of a control plane, and AuthorityExpiry among their CAs. Both are zero on a worker.
	Expiry, AuthorityExpiry time.Time
	Etcd                    Member
	// Damage is empty in a container, and on a host without a record. NeedsBundle is true if the host has no intact copy of a damaged file.
	Damage      Damage
	NeedsBundle bool
	// TestsPods is false if the kubelet runs no static Pods, and in the step Testing also if its Node has no room.
	TestsPods bool
}

// Member is the state of a machine's own etcd member.
type Member struct {
	// Name and PeerURL are from its manifest. Damage is evidence from its files and its log, and Obstacle prevents a rebuild.
	Name, PeerURL, Damage, Obstacle string
	// Parked is true from the moment at which the data is set aside to the start of the new member.
	Parked bool
	// Room is the number of bytes for new data.
	Room int64

	// Err is empty if it is a voter that has caught up with a leader. Only then are the other fields complete.
	Err           string
	ID, ClusterID uint64
	Size          int64
	Members       []etcd.Member
	// Corrupt has the IDs in the alarms CORRUPT. Hash identifies the data while there is one.
	Corrupt []uint64
	Hash    string
}
