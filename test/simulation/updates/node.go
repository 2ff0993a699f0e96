// SPDX-License-Identifier: Apache-2.0

package updates

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/restores"
)

// Settings are the parts of a spec that a node runs. Only an extension or a new Machine can change command.
type Settings struct{ Version, Flag, file, Command string }

// String is for the log, in which tests of scenarios search.
func (s Settings) String() string {
	return fmt.Sprintf("{version:%s flag:%s file:%s command:%s}", s.Version, s.Flag, s.file, s.Command)
}

var settingPattern = regexp.MustCompile(`user-(flag|file|command)-(\w+)`)

// settingsIn finds the user's values in the spec of a KubeadmConfig.
func settingsIn(version string, spec any) Settings {
	raw, _ := json.Marshal(spec)
	values := map[string]string{}
	for _, match := range settingPattern.FindAllStringSubmatch(string(raw), -1) {
		values[match[1]] = match[2]
	}
	return Settings{version, values["flag"], values["file"], values["command"]}
}

// UnitFault is the way in which one update fails on its node.
type UnitFault int

const (
	NoFault UnitFault = iota
	kubeletFails
	kubeletHangs
	rollbackFails
	changesNothing
	restartsSlowly
	unitHangs
	// refused is found during the preparation.
	refused
)

var faultDelays = map[UnitFault]time.Duration{restartsSlowly: 4 * time.Minute, kubeletHangs: 4 * time.Minute, unitHangs: 33 * time.Minute}

// Fault returns the way in which each update to these settings fails.
func (s Settings) Fault() UnitFault {
	switch {
	case s.Flag == "wrong", s.Flag == "removed" && s.Version == core.NewVersion:
		return kubeletFails
	case s.Flag == "refused" && s.Version == core.NewVersion:
		return refused
	case s.Flag == "fatal":
		return rollbackFails
	}
	return NoFault
}

// Node is an instance with the unit that updates it. The instance counts as running while its components do.
type Node struct {
	*core.Instance
	updates *Run
	// Settings are installed, previous are for a rollback, and Next are prepared.
	Settings, previous, Next Settings
	attempt                  string
	progress                 inplace.Progress
	// Stopped is true while an update keeps the components down, and off while the machine reboots.
	Stopped, off bool
	// renews is true if the attempt issues certificates, and renewed after an update for their expiry. previousExpiry is for a rollback.
	renews, renewed bool
	previousExpiry  time.Time
	// killedUntil is the time at which a killed unit continues.
	killedUntil, rolledBackAt time.Time
	// aborts counts the fences that have ended the unit.
	aborts int
}

// Node returns nil for a Machine without an instance. The first call is before any update of the Machine's objects.
func (u *Run) Node(machine string) *Node {
	i := u.Sim.InstanceOfMachine(machine)
	if i != nil && u.nodes[i] == nil {
		u.nodes[i] = &Node{Instance: i, updates: u, Settings: u.Recorded(machine)}
	}
	return u.nodes[i]
}

// Recorded returns the settings in the objects of a Machine.
func (u *Run) Recorded(name string) Settings {
	machine, config := u.Sim.Find(core.MachineKind, name), u.Sim.Find(core.KubeadmConfigKind, name)
	if machine == nil || config == nil {
		return Settings{}
	}
	version, _, _ := unstructured.NestedString(machine.Object, "spec", "version")
	return settingsIn(version, config.Object["spec"])
}

func (n *Node) Answers() bool {
	return n != nil && !n.off && !n.Terminated && !n.host().Off && !n.host().CutOff
}

func (n *Node) Busy() bool {
	return n.progress.State == inplace.NodeRunning || n.progress.State == inplace.NodeRollingBack
}

// Progress implements machineupdate.Nodes.
func (u *Run) Progress(_ context.Context, machine *clusterv1.Machine, id string) (inplace.Progress, error) {
	switch n := u.Node(machine.Name); {
	case !n.Answers() || u.silent:
		return inplace.Progress{}, core.ErrNoAnswer
	case n.attempt != id:
		return inplace.Progress{}, nil
	default:
		return n.progress, nil
	}
}

// nodeOperator runs the operations of package inplace. They fail in the ways of writes.
type nodeOperator struct{ process *core.Process }

func (o nodeOperator) Operate(_ context.Context, operation plan.Operation) error {
	return o.process.Operate(operation, func() error {
		return runOf(o.process.Sim).Node(operation.Target().Name).operate(operation)
	})
}

func (n *Node) operate(operation plan.Operation) error {
	if !n.Answers() {
		return core.ErrNoAnswer
	}
	switch operation := operation.(type) {
	case inplace.Prepare:
		next := settingsIn(operation.To, operation.New)
		next.Command = n.Settings.Command
		return n.prepare(operation.ID, next, n.ControlPlane && (operation.Renew || operation.From != operation.To))
	case inplace.Start:
		if n.attempt != operation.ID {
			return errors.New("the update is not prepared")
		}
		if n.host().Fenced {
			return errors.New("a restore has fenced the machine")
		}
		n.start(!operation.Irreversible)
	case inplace.RollBack:
		if n.attempt == operation.ID && n.progress.State == inplace.NodeSucceeded {
			n.rollBack(NoFault)
		}
	case inplace.CleanUp:
		if n.attempt == operation.ID && !n.Busy() {
			n.attempt, n.progress = "", inplace.Progress{}
		}
	default:
		return fmt.Errorf("unsupported operation %T", operation)
	}
	return nil
}

func (n *Node) prepare(id string, next Settings, renews bool) error {
	switch {
	case n.attempt == id:
		return nil
	case n.Busy():
		return errors.New("another update runs")
	case n.updates.diskFull:
		return errors.New("no space left on device")
	case !n.Stopped:
		n.previous, n.previousExpiry = n.Settings, n.updates.expiries[n.Name]
	}
	n.attempt, n.Next, n.renews, n.progress = id, next, renews, inplace.Progress{State: inplace.NodePrepared}
	if next.Fault() == refused {
		n.progress = inplace.Progress{State: inplace.NodeRolledBack, Problem: "the new programs refuse a flag"}
	}
	return nil
}

func (n *Node) start(mayRollBack bool) {
	if n.progress.State != inplace.NodePrepared {
		return
	}
	u, fault := n.updates, n.Next.Fault()
	if fault == NoFault && len(u.nextFaults) > 0 {
		fault, u.nextFaults = u.nextFaults[0], u.nextFaults[1:]
	}
	u.checkStart(n)
	if fault == changesNothing && n.Next.Version != n.Settings.Version { // the cluster reports no other setting
		n.progress.State = inplace.NodeSucceeded
		return
	}
	n.progress.State = inplace.NodeRunning
	n.setStopped(true)
	n.work(faultDelays[fault], func() {
		if n.renews {
			u.expiries[n.Name] = u.Sim.Now.Add(core.CertificateValidity)
		}
		if n.install(n.Next); fault != kubeletFails && fault != kubeletHangs && fault != rollbackFails {
			n.progress.State = inplace.NodeSucceeded
			n.setStopped(false)
			return
		}
		if n.progress = (inplace.Progress{State: inplace.NodeFailed, Problem: "the kubelet does not start"}); mayRollBack {
			n.rollBack(fault)
		}
	})
}

func (n *Node) rollBack(fault UnitFault) {
	n.progress.State = inplace.NodeRollingBack
	n.setStopped(true)
	n.work(0, func() {
		if n.progress.State = inplace.NodeFailed; fault != rollbackFails {
			n.install(n.previous)
			n.updates.expiries[n.Name] = n.previousExpiry
			n.progress.State, n.rolledBackAt = inplace.NodeRolledBack, n.updates.Sim.Now
			n.setStopped(false)
		}
	})
}

// work is one step of the unit, which repeats it after an interruption.
func (n *Node) work(delay time.Duration, done func()) {
	sim, aborts := n.updates.Sim, n.aborts
	sim.After(delay+sim.RandomDuration(time.Second, 8*time.Second), func() {
		switch {
		case n.Terminated || n.aborts != aborts:
		case n.off || n.host().Off || sim.Now.Before(n.killedUntil):
			n.work(0, done)
		default:
			done()
		}
	})
}

func (n *Node) install(installed Settings) {
	c := n.updates.Sim.Workload
	c.Sim.Logf("%s: installs %s", n.Name, installed)
	if n.Settings = installed; n.Version == installed.Version {
		return
	}
	c.ForgetVersion(n.Instance)
	n.Version = installed.Version
	c.Sim.Invariants.CheckVersionSkew(n.Instance)
}

func (n *Node) setStopped(stopped bool) {
	n.Stopped = stopped
	if r := n.updates.restores; r != nil {
		r.Change(n.Instance, func(*restores.Host) {})
		return
	}
	n.updates.Sim.Workload.SetRunning(n.Instance, !n.Stopped && !n.off)
}

func (n *Node) reboot(duration time.Duration) {
	n.updates.Sim.Logf("%s: is off for %s", n.Name, duration)
	n.off = true
	n.setStopped(n.Stopped)
	n.updates.Sim.After(duration, func() {
		n.off = false
		n.setStopped(n.Stopped)
	})
}
