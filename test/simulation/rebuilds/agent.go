// SPDX-License-Identifier: Apache-2.0

package rebuilds

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// disk is the state of etcd's files on a machine.
type disk struct {
	damaged, parked bool
	// joined is the ID of the last rebuild that has started a new member.
	joined int64
}

var errNoEtcd = errors.New("etcd does not answer")

func peerURL(i *core.Instance) string { return "https://" + i.Name + ":2380" }

// serves reports whether the member of an instance answers a linearizable read.
func (r *run) serves(i *core.Instance) bool {
	m, _ := r.MemberOn(i)
	return m.Running && !m.Learner && r.APIAvailable()
}

// Kept implements machineheal.Nodes. These runs lose no manifests.
func (r *run) Kept(*clusterv1.Machine) (bool, time.Time) { return true, time.Time{} }

// Inspect implements machineheal.Nodes. It is called concurrently.
func (r *run) Inspect(_ context.Context, machine *clusterv1.Machine) (healing.Report, error) {
	i := r.Sim.InstanceOfMachine(machine.Name)
	if i == nil || !i.Running {
		return healing.Report{}, core.ErrNoAnswer
	}
	own := healing.Member{Name: i.Name, PeerURL: peerURL(i), Parked: r.disks[i].parked, Room: 1 << 40, Err: errNoEtcd.Error()}
	if m, _ := r.MemberOn(i); m.Running {
		own.ID, own.ClusterID = m.ID, 1
	}
	switch {
	case r.serves(i):
		own.Err, own.Members = "", r.EtcdView(nil).Members
	case own.Parked:
		own.Damage = "its data was set aside"
	case r.disks[i].damaged:
		own.Damage = "its database is invalid"
	}
	return healing.Report{Etcd: own}, nil
}

// Operate implements engine.Operator. Like the real one, it reads the record again.
func (r *run) Operate(_ context.Context, operation plan.Operation) error {
	sim, command := r.Sim, operation.(healing.Operation)
	return sim.Actor.Process.Operate(operation, func() error {
		machine, i, on := sim.Find(core.MachineKind, command.Machine.Name), sim.InstanceOfMachine(command.Machine.Name), sim.InstanceOfMachine(command.On.Name)
		if machine == nil || i == nil || on == nil || !i.Running || !on.Running {
			return core.ErrNoAnswer
		}
		if record := healing.RecordOf(machine); record.ID != command.ID || record.Step != command.Step || machine.GetDeletionTimestamp() != nil {
			return errors.New("the Machine has changed meanwhile")
		}
		args := command.Args
		if args[0] == "member" {
			if args = args[1:]; !r.serves(on) {
				return errNoEtcd
			}
		}
		for _, fault := range r.onCommand[args[0]] {
			sim.After(0, func() { fault(i) })
		}
		delete(r.onCommand, args[0])
		number, _ := strconv.ParseUint(args[1], 10, 64)
		return r.ChangeEtcd(func() error { return r.perform(i, args[0], number) })
	})
}

// perform takes the ID of a member or of a rebuild.
func (r *run) perform(i *core.Instance, verb string, id uint64) (err error) {
	switch sim := r.Sim; verb {
	case "start":
	case "remove":
		r.checkRemoval(id)
		return r.Etcd.Remove(id, sim.Now)
	case "set-aside":
		if r.disks[i].joined >= int64(id) {
			return errors.New("this rebuild has already started the new member")
		}
		if m, _ := r.MemberOn(i); m.Started() {
			sim.ReportViolation(invariantRemovedFirst, "the data of %s is set aside while it is a member", i.Name)
		}
		r.disks[i], i.EtcdDown = disk{parked: true, joined: r.disks[i].joined}, true
	case "add":
		if id, err = r.Etcd.Add(peerURL(i), true, sim.Now); err == nil {
			r.MemberInstances[id] = i
		}
	case "join":
		if r.disks[i].parked {
			r.disks[i], i.EtcdDown = disk{joined: int64(id)}, false
			sim.After(sim.RandomDuration(time.Second, 15*time.Second), func() { r.startMember(i) })
		}
	case "promote":
		return r.Etcd.Promote(id)
	default:
		return fmt.Errorf("unsupported command %s", verb)
	}
	return err
}

func (r *run) startMember(i *core.Instance) {
	if m, listed := r.MemberOn(i); listed && !m.Running && i.Running && !i.EtcdDown {
		r.Etcd.Start(m.ID, i.Name, r.Sim.Now)
	}
}

// checkRemoval wants a majority of all voters without the member, which is more than etcd does.
func (r *run) checkRemoval(id uint64) {
	left := 0
	for _, m := range r.Members() {
		if m.ID != id && !m.Learner && (m.Running || r.Sim.Now.Sub(m.Instance.StoppedAt) < time.Second) {
			left++
		}
	}
	if voters := len(r.Etcd.Voters()); left < etcdmodel.Quorum(voters) {
		r.Sim.ReportViolation(core.InvariantEtcdQuorum, "%s removes a member while %d others of %d voters run", r.Sim.Actor, left, voters)
	}
}
