// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Host is the machine below an instance. The instance counts as running only while it takes part in the cluster, which a host that is
// cut off or fenced does not.
type Host struct {
	// Off hosts may start again unless they are Retired by the user.
	Off, Retired bool
	// CutOff hosts reach only each other. Their provider gives them up at a deletion, as the provider for hosts does, and they keep running.
	CutOff bool
	// Fenced hosts run neither kubelet nor control plane, and starting ones not yet.
	Fenced, starting bool
	// These are the IDs of the last restores that ran each operation.
	fencedBy, installedBy, restartedBy int64
	// Data is the database as of the last stop, and staged the one that waits for kubeadm init.
	Data, staged *Database
	// mayRegister is true from a start of the kubelet to its first contact with the API.
	mayRegister bool
	// fragmented is true while most of the database is free. The member answers no status while it is defragmenting.
	fragmented, defragmenting bool
}

func (r *Run) Host(providerID string) *Host {
	if r.hosts[providerID] == nil {
		r.hosts[providerID] = &Host{}
	}
	return r.hosts[providerID]
}

// Instances returns all instances that there ever were, in a stable order.
func (r *Run) Instances() []*core.Instance {
	return slices.SortedFunc(maps.Values(r.Sim.Cloud.Instances), func(a, b *core.Instance) int { return strings.Compare(a.ProviderID, b.ProviderID) })
}

// Change changes the host of an instance, and stops or starts the instance accordingly.
func (r *Run) Change(i *core.Instance, change func(*Host)) {
	h := r.Host(i.ProviderID)
	if m, _ := r.Sim.Workload.MemberOn(i); m.Running {
		h.Data = r.currentDatabase()
	}
	change(h)
	h.mayRegister = h.mayRegister || h.Off || h.Fenced
	r.Sim.Workload.SetRunning(i, !h.Off && !h.CutOff && !h.Fenced && !h.starting && !r.Updater.Stops(i))
	r.checkOneWritable()
}

func (r *Run) Destroy(i *core.Instance) {
	r.Sim.Logf("  %s is destroyed", i.Name)
	i.Terminated = true
	r.Change(i, func(h *Host) { h.Off, h.CutOff = true, false })
}

func (r *Run) switchOff(i *core.Instance, period time.Duration) {
	r.Sim.Logf("  %s is off", i.Name)
	r.Change(i, func(h *Host) { h.Off = true })
	r.Sim.After(period, func() { r.switchOn(i) })
}

func (r *Run) switchOn(i *core.Instance) {
	if h := r.Host(i.ProviderID); h.Off && !h.Retired && !i.Terminated {
		r.Sim.Logf("%s starts again", i.Name)
		r.Change(i, func(h *Host) { h.Off = false })
	}
}

func (r *Run) cutOff(i *core.Instance, period time.Duration) {
	r.Sim.Logf("  %s is cut off", i.Name)
	r.Change(i, func(h *Host) { h.CutOff = true })
	r.Sim.After(period, func() { r.Change(i, func(h *Host) { h.CutOff = i.Terminated }) })
}

// HasData reports whether etcd has ever run on an instance.
func (r *Run) HasData(i *core.Instance) bool {
	m, _ := r.Sim.Workload.MemberOn(i)
	return m.Started() || i.ControlPlane && i.Registered || r.Host(i.ProviderID).Data != nil
}

// reach returns the state of a Machine, and its host if that answers. The instance is nil before the bootstrap.
func (r *Run) reach(machine string) (restore.State, *Host, *core.Instance) {
	object, i := r.Sim.Find(core.InfraMachineKind, machine), r.Sim.InstanceOfMachine(machine)
	if object == nil || i == nil && !slices.Contains(object.GetFinalizers(), core.InfraMachineFinalizer) {
		return restore.Silent, nil, nil
	}
	h := r.Host("cloud:////" + string(lifecycle.FirstUID(object)))
	switch m, _ := r.Sim.Workload.MemberOn(i); {
	case i == nil:
		return restore.Empty, h, nil
	case i.Terminated && !h.CutOff:
		return restore.Gone, nil, i
	case h.Off || h.CutOff:
		return restore.Silent, nil, i
	case !r.HasData(i):
		return restore.Empty, h, i
	case m.Running, !h.Fenced && r.Updater.RunsOnlyEtcd(i):
		return restore.Running, h, i
	}
	return restore.Stopped, h, i
}

// Inspect implements etcdrestore.Systems.
func (r *Run) Inspect(_ context.Context, machines []*clusterv1.Machine) map[string]restore.Member {
	members := map[string]restore.Member{}
	for _, machine := range machines {
		state, h, _ := r.reach(machine.Name)
		member := restore.Member{State: state}
		switch {
		case h != nil:
			member.FencedBy = h.fencedBy
		case machine.Spec.ProviderID != "" && r.Sim.Find(core.InfraMachineKind, machine.Name) == nil:
			member.State = restore.Gone
		case state == restore.Silent:
			member.Problem = core.ErrNoAnswer.Error()
		}
		members[machine.Name] = member
	}
	return members
}

// registerAgain creates a missing Node, which a kubelet does only after its start. The marks of kubeadm do not return.
func (r *Run) registerAgain(i *core.Instance) {
	h := r.Host(i.ProviderID)
	if h.mayRegister && r.Sim.Workload.Node(i) == nil {
		r.Sim.Logf("%s: registers its Node again", i.Name)
		r.Sim.Workload.CreateNode(i, false)
	}
	h.mayRegister = false
}

// renewLease is the first heartbeat of a kubelet after its start or a restore. The controllers need no later ones.
func (r *Run) renewLease(i *core.Instance) {
	c := r.Sim.Workload
	lease := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": map[string]any{"namespace": corev1.NamespaceNodeLease, "name": i.Name},
	}}
	if earlier := core.FindSame(c.Store, lease); earlier != nil {
		c.Store.Remove(earlier)
	}
	c.Create(lease)
}
