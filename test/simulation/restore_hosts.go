// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
	"github.com/slipway-project/slipway/internal/model/restore"
)

// etcdHost is the machine below an instance. The instance counts as running only while it takes part in the cluster, which a host that is
// cut off or fenced does not.
type etcdHost struct {
	// off hosts may start again unless they are retired by the user.
	off, retired bool
	// cutOff hosts reach only each other. Their provider gives them up at a deletion, as the provider for hosts does, and they keep running.
	cutOff bool
	// fenced hosts run neither kubelet nor control plane, and starting ones not yet.
	fenced, starting bool
	// These are the IDs of the last restores that ran each operation.
	fencedBy, installedBy, restartedBy int64
	// data is the database as of the last stop, and staged the one that waits for kubeadm init.
	data, staged *database
	// mayRegister is true from a start of the kubelet to its first contact with the API.
	mayRegister bool
	// fragmented is true while most of the database is free. The member answers no status while it is defragmenting.
	fragmented, defragmenting bool
}

func (r *recovery) host(providerID string) *etcdHost {
	if r.hosts[providerID] == nil {
		r.hosts[providerID] = &etcdHost{}
	}
	return r.hosts[providerID]
}

// instances returns all instances that there ever were, in a stable order.
func (r *recovery) instances() []*instance {
	return slices.SortedFunc(maps.Values(r.sim.cloud.instances), func(a, b *instance) int { return strings.Compare(a.providerID, b.providerID) })
}

// change changes the host of an instance, and stops or starts the instance accordingly.
func (r *recovery) change(i *instance, change func(*etcdHost)) {
	h := r.host(i.providerID)
	if m, _ := r.sim.workload.memberOn(i); m.Running {
		h.data = r.currentDatabase()
	}
	change(h)
	h.mayRegister = h.mayRegister || h.off || h.fenced
	r.sim.workload.setRunning(i, !h.off && !h.cutOff && !h.fenced && !h.starting && !r.sim.updates.stops(i))
	r.checkOneWritable()
}

func (r *recovery) destroy(i *instance) {
	r.sim.logf("  %s is destroyed", i.name)
	i.terminated = true
	r.change(i, func(h *etcdHost) { h.off, h.cutOff = true, false })
}

func (r *recovery) switchOff(i *instance, period time.Duration) {
	r.sim.logf("  %s is off", i.name)
	r.change(i, func(h *etcdHost) { h.off = true })
	r.sim.after(period, func() { r.switchOn(i) })
}

func (r *recovery) switchOn(i *instance) {
	if h := r.host(i.providerID); h.off && !h.retired && !i.terminated {
		r.sim.logf("%s starts again", i.name)
		r.change(i, func(h *etcdHost) { h.off = false })
	}
}

func (r *recovery) cutOff(i *instance, period time.Duration) {
	r.sim.logf("  %s is cut off", i.name)
	r.change(i, func(h *etcdHost) { h.cutOff = true })
	r.sim.after(period, func() { r.change(i, func(h *etcdHost) { h.cutOff = i.terminated }) })
}

// hasData reports whether etcd has ever run on an instance.
func (r *recovery) hasData(i *instance) bool {
	m, _ := r.sim.workload.memberOn(i)
	return m.Started() || i.controlPlane && i.registered || r.host(i.providerID).data != nil
}

// reach returns the state of a Machine, and its host if that answers. The instance is nil before the bootstrap.
func (r *recovery) reach(machine string) (restore.State, *etcdHost, *instance) {
	object, i := r.sim.find(infraMachineKind, machine), r.sim.instanceOfMachine(machine)
	if object == nil || i == nil && !slices.Contains(object.GetFinalizers(), infraMachineFinalizer) {
		return restore.Silent, nil, nil
	}
	h := r.host("cloud:////" + string(lifecycle.FirstUID(object)))
	switch m, _ := r.sim.workload.memberOn(i); {
	case i == nil:
		return restore.Empty, h, nil
	case i.terminated && !h.cutOff:
		return restore.Gone, nil, i
	case h.off || h.cutOff:
		return restore.Silent, nil, i
	case !r.hasData(i):
		return restore.Empty, h, i
	case m.Running, !h.fenced && r.sim.updates.runsOnlyEtcd(i):
		return restore.Running, h, i
	}
	return restore.Stopped, h, i
}

// Inspect implements etcdrestore.Systems.
func (r *recovery) Inspect(_ context.Context, machines []*clusterv1.Machine) map[string]restore.Member {
	members := map[string]restore.Member{}
	for _, machine := range machines {
		state, h, _ := r.reach(machine.Name)
		member := restore.Member{State: state}
		switch {
		case h != nil:
			member.FencedBy = h.fencedBy
		case machine.Spec.ProviderID != "" && r.sim.find(infraMachineKind, machine.Name) == nil:
			member.State = restore.Gone
		case state == restore.Silent:
			member.Problem = errNoAnswer.Error()
		}
		members[machine.Name] = member
	}
	return members
}

// registerAgain creates a missing Node, which a kubelet does only after its start. The marks of kubeadm do not return.
func (r *recovery) registerAgain(i *instance) {
	h := r.host(i.providerID)
	if h.mayRegister && r.sim.workload.node(i) == nil {
		r.sim.logf("%s: registers its Node again", i.name)
		r.sim.workload.createNode(i, false)
	}
	h.mayRegister = false
}

// renewLease is the first heartbeat of a kubelet after its start or a restore. The controllers need no later ones.
func (r *recovery) renewLease(i *instance) {
	c := r.sim.workload
	lease := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": map[string]any{"namespace": corev1.NamespaceNodeLease, "name": i.name},
	}}
	if earlier := findSame(c.store, lease); earlier != nil {
		c.store.Remove(earlier)
	}
	c.create(lease)
}
