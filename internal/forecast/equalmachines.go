// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// errUnequal ends a simulation in which copies of a Machine may be wrong. It must be repeated in full.
var errUnequal = errors.New("new Machines have not stayed equal")

const (
	// playedMembers of a batch are simulated. The first is the model, and the second shows whether a copy of it is right.
	playedMembers = 2
	// minBatch is the size from which the saving outweighs the risk of a second run.
	minBatch = 10
)

var machineGroupKind = schema.GroupKind{Group: clusterGroup, Kind: clusterv1.MachineKind}

// batch has the Machines that a MachineSet has created at once, sorted by name. Most of them get no reconciles and no host, but copies of
// the first one's objects. Controllers of many Machines read and write all of them as usual.
type batch struct {
	cluster client.ObjectKey
	// kinds cover the Machine, its Node, and its provider objects.
	kinds   []schema.GroupKind
	members []*member
}

type member struct {
	batch *batch
	identity
	isCopy bool
	// states are its objects when they were last equal to the model's, in the order of the kinds.
	states []*unstructured.Unstructured
}

// equalMachines is the state of all batches.
type equalMachines struct {
	enabled bool
	batches []*batch
	members map[client.ObjectKey]*member
	// changes and actions are the counts at the last alignment.
	changes uint64
	actions int
}

// copyOf returns the member to which an object belongs; nil if the object is simulated itself.
func (e *equalMachines) copyOf(kind schema.GroupKind, key client.ObjectKey) *member {
	if m := e.members[key]; m != nil && m.isCopy && slices.Contains(m.batch.kinds, kind) {
		return m
	}
	return nil
}

func createdMachines(actions []plan.Action) (names []string) {
	for _, action := range actions {
		if _, creates := action.(plan.Create); creates && action.Target().GroupKind() == machineGroupKind {
			names = append(names, action.Target().Name)
		}
	}
	return names
}

// addBatch groups the new Machines of a MachineSet, unless they compete for Hosts or for etcd, or something has the name of one already.
func (s *Simulator) addBatch(namespace string, names []string) {
	if !s.equal.enabled || len(names) < minBatch {
		return
	}
	b := &batch{}
	for i, name := range slices.Sorted(slices.Values(names)) {
		key := client.ObjectKey{Namespace: namespace, Name: name}
		stored := s.Store.Find(machineGroupKind, key)
		if stored == nil || s.Store.Find(secretKind.GroupKind(), key) != nil {
			return
		}
		machine, ok := s.Store.Typed(stored).(*clusterv1.Machine)
		if !ok || machines.IsControlPlane(machine) || refersTo(machine.Spec.InfrastructureRef, hosts.MachineKind) {
			return
		}
		b.cluster = client.ObjectKey{Namespace: namespace, Name: machine.Spec.ClusterName}
		b.kinds = []schema.GroupKind{
			machineGroupKind, nodeKind.GroupKind(),
			contract.RefFrom(machine.Spec.InfrastructureRef).GroupKind(), contract.RefFrom(machine.Spec.Bootstrap.ConfigRef).GroupKind(),
		}
		b.members = append(b.members, &member{
			batch: b, identity: identity{name, string(machine.UID), exampleAddress(namespace, name)}, isCopy: i >= playedMembers,
			states: make([]*unstructured.Unstructured, len(b.kinds)),
		})
	}
	if s.alignBatch(b, false) != nil {
		return
	}
	s.equal.batches = append(s.equal.batches, b)
	for _, m := range b.members {
		s.equal.members[client.ObjectKey{Namespace: namespace, Name: m.name}] = m
	}
}

// alignBatches follows each turn of a controller of a kind, or of the environment, which counts as one of Machines.
func (s *Simulator) alignBatches(actor schema.GroupKind) error {
	e := &s.equal
	if len(e.batches) == 0 || e.changes == s.changeCount() {
		return nil
	}
	for _, b := range e.batches {
		// Actions are not copied, so the model may have none that the forecast shows.
		if slices.ContainsFunc(s.actions[e.actions:], func(a Action) bool { return !a.Detail && b.isPlayed(a.Subject) }) {
			return errUnequal
		}
		if err := s.alignBatch(b, slices.Contains(b.kinds, actor)); err != nil {
			return err
		}
	}
	e.changes, e.actions = s.changeCount(), len(s.actions)
	return nil
}

// alignBatch updates the copies if they were skipped in the last turn, and compares all other members with the model.
func (s *Simulator) alignBatch(b *batch, skipped bool) error {
	model := b.members[0]
	for i, kind := range b.kinds {
		store, original := s.objectOf(model, kind)
		changed := original != model.states[i]
		if changed && (original == nil || original.GetDeletionTimestamp() != nil) {
			return fmt.Errorf("%w: %s %s is deleted", errUnequal, kind.Kind, model.name)
		}
		model.states[i] = original
		copyFor := model.copier(original)
		for _, m := range b.members[1:] {
			_, object := s.objectOf(m, kind)
			switch untouched := object == m.states[i]; {
			case untouched && !changed:
			case untouched && skipped && m.isCopy:
				object = copyFor(m.identity)
				store.Accept(object)
			case object == nil || original == nil || !apistore.EqualJSON(withoutVersion(object).Object, copyFor(m.identity).Object):
				return fmt.Errorf("%w: %s %s differs from %s", errUnequal, kind.Kind, m.name, model.name)
			}
			m.states[i] = object
		}
	}
	return nil
}

// objectOf returns a nil object if the member has none of the kind.
func (s *Simulator) objectOf(m *member, kind schema.GroupKind) (*apistore.Store, *unstructured.Unstructured) {
	if c := s.clusters[m.batch.cluster]; c != nil && kind == nodeKind.GroupKind() {
		return c.store, c.store.Find(kind, client.ObjectKey{Name: c.nodePrefix + m.name + c.nodeSuffix})
	}
	return s.Store, s.Store.Find(kind, client.ObjectKey{Namespace: m.batch.cluster.Namespace, Name: m.name})
}

// followHost lists the host of a copy if that of its model has booted earlier in this turn.
func (s *Simulator) followHost(m *member, machine *clusterv1.Machine) {
	ref := machine.Spec.InfrastructureRef
	object := s.providerObject(ref, machine.Namespace)
	if object == nil || object.Provisioned() {
		return
	}
	ref.Name = m.batch.members[0].name
	if model := s.providerObject(ref, machine.Namespace); model != nil && model.Provisioned() {
		s.hosts = append(s.hosts, Host{Machine: client.ObjectKeyFromObject(machine), Version: machine.Spec.Version, Object: object.Unstructured})
	}
}

// isPlayed reports whether "Kind namespace/name" belongs to a member that is simulated.
func (b *batch) isPlayed(object string) bool {
	return slices.ContainsFunc(b.members[:playedMembers], func(m *member) bool { return m.has(object) })
}

func (m *member) has(object string) bool {
	return strings.HasSuffix(object, " "+m.batch.cluster.Namespace+"/"+m.name)
}

// pendingCopies returns the pending objects of the models under the names of their copies. That is exact enough only for a forecast that
// has reached its time limit, because a message can name a token.
func (e *equalMachines) pendingCopies(pending []PendingObject) (copies []PendingObject) {
	for _, b := range e.batches {
		model := b.members[0]
		for _, p := range pending {
			if !model.has(p.Object) {
				continue
			}
			for _, m := range b.members[playedMembers:] {
				copies = append(copies, PendingObject{model.rename(p.Object, m.identity), p.Outcome, p.Reason, model.rename(p.Message, m.identity)})
			}
		}
	}
	return copies
}

// hasPendingBatch reports whether the Machines of a batch have met an obstacle.
func (s *Simulator) hasPendingBatch() bool {
	return slices.ContainsFunc(s.pendingObjects(), func(p PendingObject) bool {
		return slices.ContainsFunc(s.equal.batches, func(b *batch) bool { return b.isPlayed(p.Object) })
	})
}
