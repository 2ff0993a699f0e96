// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// objectsOf returns the site's objects of some kinds, in their order.
func (s *site) objectsOf(kinds ...schema.GroupVersionKind) (all []*unstructured.Unstructured) {
	for _, kind := range kinds {
		all = append(all, s.Store.All(kind.GroupKind())...)
	}
	return all
}

// restoreEarlierState takes a snapshot of etcd, and returns to it at the end of the step.
func (s *site) restoreEarlierState(step core.Step) {
	if len(s.arriving) > 0 {
		return
	}
	snapshot := s.objectsOf(core.SecretKind, core.ClusterKind, hostClusterKind, hosts.HostKind, core.MachineKind, hosts.MachineKind)
	s.During(step, func() {}, func() {
		s.arriving = nil
		s.useStore(snapshot)
		s.unpause()
		for _, machine := range s.objectsOf(core.MachineKind) {
			s.setFailed(machine.GetName(), false) // a health check would look again
		}
		// Machines return whose hosts were given back since.
		for _, machine := range s.hostMachines() {
			if claim := machine.Spec.Claim; claim != nil {
				key, one := claimKey{claim.Host, claim.ID}, s.center.server(claim.Host)
				s.center.forfeited[key] = s.center.forfeited[key] || one.claim != claim.ID || one.releasing
				if one.claim != claim.ID && machine.Spec.ProviderID == "" {
					delete(s.center.bootstrapped, key)
				}
			}
		}
	})
}

// move creates the objects in a new management cluster one by one, with new UIDs and without statuses, while the controllers run.
// As clusterctl does, it pauses the Cluster meanwhile. As backup tools do, it leaves out objects that are being deleted.
func (s *site) move(step core.Step) {
	if len(s.arriving) > 0 {
		return
	}
	s.SetField(core.ClusterKind, core.ClusterName, true, "spec", "paused")
	order := []schema.GroupVersionKind{hosts.HostKind, core.MachineKind, hosts.MachineKind}
	if step.Choice%2 == 0 {
		order = []schema.GroupVersionKind{core.MachineKind, hosts.MachineKind, hosts.HostKind}
	}
	first := s.objectsOf(core.SecretKind, core.ClusterKind, hostClusterKind)
	s.arriving = slices.DeleteFunc(s.objectsOf(order...), func(object *unstructured.Unstructured) bool {
		owner := s.Find(core.MachineKind, object.GetName())
		return object.GetDeletionTimestamp() != nil || owner != nil && owner.GetDeletionTimestamp() != nil
	})
	s.useStore(nil)
	for _, object := range first {
		s.createCopy(object)
	}
	restores, pause := s.restores, step.Duration/time.Duration(len(s.arriving)+1)
	var next func()
	next = func() {
		switch {
		case s.restores != restores:
		case len(s.arriving) == 0:
			s.unpause()
		default:
			s.createCopy(s.arriving[0])
			s.arriving = s.arriving[1:]
			s.After(pause, next)
		}
	}
	s.After(pause, next)
}

func (s *site) createCopy(original *unstructured.Unstructured) {
	object := original.DeepCopy()
	delete(object.Object, "status")
	for _, field := range []string{"uid", "resourceVersion", "generation", "managedFields", "creationTimestamp"} {
		unstructured.RemoveNestedField(object.Object, "metadata", field)
	}
	owners := object.GetOwnerReferences()
	for i, owner := range owners {
		if found := s.Find(schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind), owner.Name); found != nil {
			owners[i].UID = found.GetUID()
		}
	}
	core.SetOwnerReferences(object, owners)
	s.Logf("%s: %s arrives", s.name, core.KindAndName(object))
	s.create(object)
}

// unpause ends all pauses, except that of a move.
func (s *site) unpause() {
	if len(s.arriving) > 0 {
		return
	}
	s.RemoveField(core.ClusterKind, core.ClusterName, "spec", "paused")
	for _, host := range s.hosts() {
		s.RemoveField(hosts.HostKind, host.Name, "metadata", "annotations")
	}
}
