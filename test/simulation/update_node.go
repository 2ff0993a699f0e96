// SPDX-License-Identifier: Apache-2.0

package simulation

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
)

// settings are the parts of a spec that a node runs. Only an extension or a new Machine can change command.
type settings struct{ version, flag, file, command string }

var settingPattern = regexp.MustCompile(`user-(flag|file|command)-(\w+)`)

// settingsIn finds the user's values in the spec of a KubeadmConfig.
func settingsIn(version string, spec any) settings {
	raw, _ := json.Marshal(spec)
	values := map[string]string{}
	for _, match := range settingPattern.FindAllStringSubmatch(string(raw), -1) {
		values[match[1]] = match[2]
	}
	return settings{version, values["flag"], values["file"], values["command"]}
}

// unitFault is the way in which one update fails on its node.
type unitFault int

const (
	noFault unitFault = iota
	kubeletFails
	kubeletHangs
	rollbackFails
	changesNothing
	restartsSlowly
	unitHangs
	// refused is found during the preparation.
	refused
)

var faultDelays = map[unitFault]time.Duration{restartsSlowly: 4 * time.Minute, kubeletHangs: 4 * time.Minute, unitHangs: 33 * time.Minute}

// fault returns the way in which each update to these settings fails.
func (s settings) fault() unitFault {
	switch {
	case s.flag == "wrong", s.flag == "removed" && s.version == newVersion:
		return kubeletFails
	case s.flag == "refused" && s.version == newVersion:
		return refused
	case s.flag == "fatal":
		return rollbackFails
	}
	return noFault
}

// updatedNode is an instance with the unit that updates it. The instance counts as running while its components do.
type updatedNode struct {
	*instance
	updates *updates
	// settings are installed, previous are for a rollback, and next are prepared.
	settings, previous, next settings
	attempt                  string
	progress                 inplace.Progress
	// stopped is true while an update keeps the components down, and off while the machine reboots.
	stopped, off bool
	// renews is true if the attempt issues certificates, and renewed after an update for their expiry. previousExpiry is for a rollback.
	renews, renewed bool
	previousExpiry  time.Time
	// killedUntil is the time at which a killed unit continues.
	killedUntil, rolledBackAt time.Time
	// aborts counts the fences that have ended the unit.
	aborts int
}

// node returns nil for a Machine without an instance. The first call is before any update of the Machine's objects.
func (u *updates) node(machine string) *updatedNode {
	i := u.sim.instanceOfMachine(machine)
	if i != nil && u.nodes[i] == nil {
		u.nodes[i] = &updatedNode{instance: i, updates: u, settings: u.recorded(machine)}
	}
	return u.nodes[i]
}

// recorded returns the settings in the objects of a Machine.
func (u *updates) recorded(name string) settings {
	machine, config := u.sim.find(machineKind, name), u.sim.find(kubeadmConfigKind, name)
	if machine == nil || config == nil {
		return settings{}
	}
	version, _, _ := unstructured.NestedString(machine.Object, "spec", "version")
	return settingsIn(version, config.Object["spec"])
}

func (n *updatedNode) answers() bool {
	return n != nil && !n.off && !n.terminated && !n.host().off && !n.host().cutOff
}

func (n *updatedNode) busy() bool {
	return n.progress.State == inplace.NodeRunning || n.progress.State == inplace.NodeRollingBack
}

// Progress implements machineupdate.Nodes.
func (u *updates) Progress(_ context.Context, machine *clusterv1.Machine, id string) (inplace.Progress, error) {
	switch n := u.node(machine.Name); {
	case !n.answers() || u.silent:
		return inplace.Progress{}, errNoAnswer
	case n.attempt != id:
		return inplace.Progress{}, nil
	default:
		return n.progress, nil
	}
}

// nodeOperator runs the operations of package inplace. They fail in the ways of writes.
type nodeOperator struct{ process *process }

func (o nodeOperator) Operate(_ context.Context, operation plan.Operation) error {
	return (&apiClient{process: o.process}).write(operation.String(), nil, func() error {
		return o.process.sim.updates.node(operation.Target().Name).operate(operation)
	})
}

func (n *updatedNode) operate(operation plan.Operation) error {
	if !n.answers() {
		return errNoAnswer
	}
	switch operation := operation.(type) {
	case inplace.Prepare:
		next := settingsIn(operation.To, operation.New)
		next.command = n.settings.command
		return n.prepare(operation.ID, next, n.controlPlane && (operation.Renew || operation.From != operation.To))
	case inplace.Start:
		if n.attempt != operation.ID {
			return errors.New("the update is not prepared")
		}
		if n.host().fenced {
			return errors.New("a restore has fenced the machine")
		}
		n.start(!operation.Irreversible)
	case inplace.RollBack:
		if n.attempt == operation.ID && n.progress.State == inplace.NodeSucceeded {
			n.rollBack(noFault)
		}
	case inplace.CleanUp:
		if n.attempt == operation.ID && !n.busy() {
			n.attempt, n.progress = "", inplace.Progress{}
		}
	default:
		return fmt.Errorf("unsupported operation %T", operation)
	}
	return nil
}

func (n *updatedNode) prepare(id string, next settings, renews bool) error {
	switch {
	case n.attempt == id:
		return nil
	case n.busy():
		return errors.New("another update runs")
	case n.updates.diskFull:
		return errors.New("no space left on device")
	case !n.stopped:
		n.previous, n.previousExpiry = n.settings, n.updates.expiries[n.name]
	}
	n.attempt, n.next, n.renews, n.progress = id, next, renews, inplace.Progress{State: inplace.NodePrepared}
	if next.fault() == refused {
		n.progress = inplace.Progress{State: inplace.NodeRolledBack, Problem: "the new programs refuse a flag"}
	}
	return nil
}

func (n *updatedNode) start(mayRollBack bool) {
	if n.progress.State != inplace.NodePrepared {
		return
	}
	u, fault := n.updates, n.next.fault()
	if fault == noFault && len(u.nextFaults) > 0 {
		fault, u.nextFaults = u.nextFaults[0], u.nextFaults[1:]
	}
	u.checkStart(n)
	if fault == changesNothing && n.next.version != n.settings.version { // the cluster reports no other setting
		n.progress.State = inplace.NodeSucceeded
		return
	}
	n.progress.State = inplace.NodeRunning
	n.setStopped(true)
	n.work(faultDelays[fault], func() {
		if n.renews {
			u.expiries[n.name] = u.sim.now.Add(certificateValidity)
		}
		if n.install(n.next); fault != kubeletFails && fault != kubeletHangs && fault != rollbackFails {
			n.progress.State = inplace.NodeSucceeded
			n.setStopped(false)
			return
		}
		if n.progress = (inplace.Progress{State: inplace.NodeFailed, Problem: "the kubelet does not start"}); mayRollBack {
			n.rollBack(fault)
		}
	})
}

func (n *updatedNode) rollBack(fault unitFault) {
	n.progress.State = inplace.NodeRollingBack
	n.setStopped(true)
	n.work(0, func() {
		if n.progress.State = inplace.NodeFailed; fault != rollbackFails {
			n.install(n.previous)
			n.updates.expiries[n.name] = n.previousExpiry
			n.progress.State, n.rolledBackAt = inplace.NodeRolledBack, n.updates.sim.now
			n.setStopped(false)
		}
	})
}

// work is one step of the unit, which repeats it after an interruption.
func (n *updatedNode) work(delay time.Duration, done func()) {
	sim, aborts := n.updates.sim, n.aborts
	sim.after(delay+sim.randomDuration(time.Second, 8*time.Second), func() {
		switch {
		case n.terminated || n.aborts != aborts:
		case n.off || n.host().off || sim.now.Before(n.killedUntil):
			n.work(0, done)
		default:
			done()
		}
	})
}

func (n *updatedNode) install(installed settings) {
	c := n.updates.sim.workload
	c.sim.logf("%s: installs %+v", n.name, installed)
	if n.settings = installed; n.version == installed.version {
		return
	}
	c.forgetVersion(n.instance)
	n.version = installed.version
	c.sim.invariants.checkVersionSkew(n.instance)
}

func (n *updatedNode) setStopped(stopped bool) {
	n.stopped = stopped
	if r := n.updates.sim.recovery; r != nil {
		r.change(n.instance, func(*etcdHost) {})
		return
	}
	n.updates.sim.workload.setRunning(n.instance, !n.stopped && !n.off)
}

func (n *updatedNode) reboot(duration time.Duration) {
	n.updates.sim.logf("%s: is off for %s", n.name, duration)
	n.off = true
	n.setStopped(n.stopped)
	n.updates.sim.after(duration, func() {
		n.off = false
		n.setStopped(n.stopped)
	})
}
