// SPDX-License-Identifier: Apache-2.0

package core

import (
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// Hooks are the places at which a kind of runs extends the simulation. All are optional. The functions of a list run in their order,
// which is part of each seed, because they draw random numbers.
type Hooks struct {
	// Controllers change the list of controllers, which are of the next version if next is true.
	Controllers []func(list []forecast.Controller, next bool) []forecast.Controller
	// OnStart adds the operators of a new process. It returns further controllers that depend on the process.
	OnStart []func(p *Process, operators map[string]engine.Operator) []forecast.Controller
	// KillsActor decides whether the acting process dies at its next write.
	KillsActor []func() bool
	// OnChange follows each change in a management cluster.
	OnChange []func(side *Simulation, before, after *unstructured.Unstructured)
	// OnWorkloadWrite follows each write of a controller to the workload cluster.
	OnWorkloadWrite []func(before, after *unstructured.Unstructured)
	// OnKubeletStart precedes the first report of a kubelet.
	OnKubeletStart []func(*Instance)
	// OnVersion is called when an instance begins to run a version.
	OnVersion []func(*Instance)
	// UnmetGoals returns further reasons why the cluster has not converged.
	UnmetGoals []func(cluster *unstructured.Unstructured) []string

	// StartLimit is the number of new clusters that a process starts at a time; 0 for no queue.
	StartLimit int
	// Environment reacts to changes instead of the cloud, the garbage collector and the invariants of writes.
	Environment func(before, after *unstructured.Unstructured)
	// CertificateExpiry returns zero for a node with its first certificates. It is called concurrently.
	CertificateExpiry func(node string) time.Time
	// Addons returns the Pods of the add-ons, as a connection follows them.
	Addons func() addons.View
	// LocalVolumes returns the volumes on a host.
	LocalVolumes func(host string) []volumes.Volume
	EtcdData     EtcdData
}

// EtcdData models the databases of etcd and their restores. Without it, etcd has only members.
type EtcdData interface {
	// WithSize adds the size of the database to the answer of a member.
	WithSize(etcd.MemberStatus) etcd.MemberStatus
	Defragment(etcdcare.Defragment) error
	// BootRestored runs kubeadm init on restored data.
	BootRestored(*Instance)
	// InProgress reports whether a restore runs.
	InProgress() bool
	// RemovesControlPlane reports whether a restore deletes a Machine that it need not own.
	RemovesControlPlane(*unstructured.Unstructured) bool
	// CheckWorkerKept checks a Machine that an action would cost its Node.
	CheckWorkerKept(machine, action string)
}

// Restoring reports whether a restore of etcd runs.
func (sim *Simulation) Restoring() bool {
	return sim.Hooks.EtcdData != nil && sim.Hooks.EtcdData.InProgress()
}

// Attach adds the state of a kind of runs, so that its steps find it with StateOf.
func (sim *Simulation) Attach(state any) { sim.states = append(sim.states, state) }

// StateOf returns the attached state of a type, or nil.
func StateOf[T any](sim *Simulation) *T {
	for _, state := range sim.states {
		if found, ok := state.(*T); ok {
			return found
		}
	}
	return nil
}
