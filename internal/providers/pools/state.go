// SPDX-License-Identifier: Apache-2.0

package pools

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

// state is a Snapshot with the facts that several decisions use.
type state struct {
	Snapshot
	kind, hostKind schema.GroupVersionKind
	replicas       int
	// all are the hosts of the pool. Each of them is in one of the other lists.
	all, current, outdated, deleting []*host
}

// host is an infrastructure machine with its Machine, which is nil until the MachinePool controller creates it.
type host struct {
	*infrav1.DevMachine
	machine   *clusterv1.Machine
	available bool
	// difference explains why the host is outdated; empty if it is not.
	difference string
}

func (h *host) failureDomain() string { return h.Annotations[hosts.FailureDomainAnnotation] }

func newState(snapshot Snapshot) state {
	s := state{Snapshot: snapshot, kind: snapshot.Kinds.PoolGVK(), hostKind: snapshot.Kinds.MachineGVK()}
	if s.inUse() {
		s.replicas = int(ptr.Deref(s.MachinePool.Spec.Replicas, 1))
	}
	for _, object := range s.Hosts {
		h := &host{DevMachine: object}
		if machine := s.Machines[h.Name]; machine != nil && refersTo(machine.Spec.InfrastructureRef, s.hostKind, h) {
			h.machine, h.available = machine, machines.Available(machine)
		}
		if !s.owns(h) && !adoptable(h) {
			continue
		}
		if s.inUse() {
			h.difference = difference(s, h)
		}
		s.all = append(s.all, h)
		switch {
		case h.DeletionTimestamp != nil || h.machine != nil && machines.Deleting(h.machine):
			s.deleting = append(s.deleting, h)
		case h.difference != "":
			s.outdated = append(s.outdated, h)
		default:
			s.current = append(s.current, h)
		}
	}
	return s
}

func refersTo(ref clusterv1.ContractVersionedObjectReference, kind schema.GroupVersionKind, object metav1.Object) bool {
	return ref.APIGroup == kind.Group && ref.Kind == kind.Kind && ref.Name == object.GetName()
}

// inUse reports whether a MachinePool owns the pool and still refers to it.
func (s Snapshot) inUse() bool {
	return s.MachinePool != nil && refersTo(s.MachinePool.Spec.Template.Spec.InfrastructureRef, s.Kinds.PoolGVK(), s.Pool)
}

func (s Snapshot) owns(host metav1.Object) bool { return machines.Owns(s.Pool, host) }

// selects reports whether a host has the labels of the MachinePool. It may belong to an earlier infrastructureRef, or have lost
// its owner.
func (s Snapshot) selects(host metav1.Object) bool {
	return s.inUse() && s.Pool.DeletionTimestamp == nil && host.GetLabels()[clusterv1.ClusterNameLabel] == s.MachinePool.Spec.ClusterName &&
		host.GetLabels()[clusterv1.MachinePoolNameLabel] == machines.LabelValue(s.MachinePool.Name)
}

// adoptable reports whether a pool created the host. The template of a MachineDeployment can have a pool's label by mistake.
func adoptable(h *host) bool { return h.Annotations[hosts.BootstrapSecretAnnotation] != "" }

func (s Snapshot) paused() (paused bool, why string) {
	paused, why = lifecycle.Paused(s.Cluster, s.Pool)
	if paused || s.MachinePool == nil {
		return paused, why
	}
	paused, _ = lifecycle.Paused(nil, s.MachinePool)
	if paused {
		why = fmt.Sprintf("MachinePool %s has the annotation %s", s.MachinePool.Name, clusterv1.PausedAnnotation)
	}
	return paused, why
}

// bootstrapSecret returns the Secret for new hosts; empty if there is none yet.
func (s Snapshot) bootstrapSecret() string {
	return ptr.Deref(s.MachinePool.Spec.Template.Spec.Bootstrap.DataSecretName, "")
}

// failureDomains returns the failure domains for new hosts; none if any is allowed.
func (s Snapshot) failureDomains() []string {
	spec := &s.MachinePool.Spec
	if len(spec.FailureDomains) == 0 && spec.Template.Spec.FailureDomain != "" {
		return []string{spec.Template.Spec.FailureDomain}
	}
	return spec.FailureDomains
}

// backend returns the backend of new hosts.
func (s Snapshot) backend() infrav1.DevMachineBackendSpec {
	backend := infrav1.DevMachineBackendSpec{InMemory: s.Pool.Spec.Backend.InMemory}
	if docker := s.Pool.Spec.Backend.Docker; docker != nil {
		backend.Docker = &infrav1.DockerMachineBackendSpec{CustomImage: docker.CustomImage, PreLoadImages: docker.PreLoadImages, ExtraMounts: docker.ExtraMounts}
	}
	return backend
}

// difference returns the first difference between a host and a new one; empty if there is none.
func difference(s state, h *host) string {
	backend, domains := s.backend(), s.failureDomains()
	if backend.Docker != nil && h.Spec.Backend.Docker != nil {
		backend.Docker.BootstrapTimeout = h.Spec.Backend.Docker.BootstrapTimeout // pools have no such field
	}
	version, wanted := h.Annotations[clusterv1.PoolMachineVersionAnnotation], s.MachinePool.Spec.Template.Spec.Version
	switch secret := s.bootstrapSecret(); {
	case wanted != "" && version != wanted:
		return fmt.Sprintf("its version is %s instead of %s", cmp.Or(version, "unknown"), wanted)
	case !equality.Semantic.DeepEqual(backend, h.Spec.Backend):
		return fmt.Sprintf("its spec differs from %s %s", s.kind.Kind, s.Pool.Name)
	case secret != "" && secret != h.Annotations[hosts.BootstrapSecretAnnotation]:
		return "its bootstrap data is not from Secret " + secret
	case len(domains) > 0 && !slices.Contains(domains, h.failureDomain()):
		return "it is in none of the failure domains of MachinePool " + s.MachinePool.Name
	case isAged(s, h):
		return windows.AgedMessage
	default:
		return ""
	}
}

func where(list []*host, matches func(*host) bool) []*host {
	return slices.DeleteFunc(slices.Clone(list), func(h *host) bool { return !matches(h) })
}

func countAvailable(list []*host) int {
	return len(where(list, func(h *host) bool { return h.available }))
}

func countByFailureDomain(list []*host) map[string]int {
	counts := map[string]int{}
	for _, h := range list {
		counts[h.failureDomain()]++
	}
	return counts
}

func namesOf(list []*host) []string {
	names := make([]string, len(list))
	for i, h := range list {
		names[i] = h.Name
	}
	return names
}
