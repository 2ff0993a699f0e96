// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

var (
	volumeKind = corev1.SchemeGroupVersion.WithKind("PersistentVolume")
	claimKind  = corev1.SchemeGroupVersion.WithKind("PersistentVolumeClaim")
)

// disks is the additional state of a run with local volumes. Its checks do nothing in other kinds of runs.
type disks struct {
	sim  *simulation
	data []*localData
	// atDeletion makes the next deleted Machine get a volume.
	atDeletion bool
}

// localData is a volume as the user knows it. Its claim has the same name.
type localData struct {
	name, machine string
	given, lost   bool
}

// runWithVolumes is a run with updates whose user also answers the requests for consent.
func (sim *simulation) runWithVolumes(seed uint64, start initialCluster, steps []Step) {
	sim.disks = &disks{sim: sim}
	sim.after(0, func() {
		sim.setField(clusterKind, clusterName, addons.Storage, "metadata", "annotations", addons.SelectionAnnotation)
	})
	sim.after(8*time.Minute, sim.disks.followConditions)
	sim.runWithUpdates(seed, start, steps)
}

// LocalVolumes implements engine.VolumeWatcher. Its cache has no answer while that of the Nodes is stale.
func (w workloads) LocalVolumes(cluster engine.Key, host string) ([]volumes.Volume, bool) {
	if w.process.sim.disks == nil || w.connected(cluster) != nil || !w.cluster().reachable() || w.cluster().staleNodes != nil {
		return nil, false
	}
	var list []corev1.PersistentVolume
	for _, volume := range apistore.TypedObjects[corev1.PersistentVolume](w.cluster().store, volumeKind) {
		list = append(list, *volume)
	}
	return volumes.OnHost(list, host), true
}

// provision needs a Node on which the scheduler would place a Pod.
func (d *disks) provision(i *instance) {
	c := d.sim.workload
	if i == nil || !i.running || !c.apiAvailable() || c.node(i) == nil || isCordoned(c.node(i)) {
		return
	}
	if host := d.sim.find(infraMachineKind, i.name); host == nil || host.GetDeletionTimestamp() != nil {
		return
	}
	data := &localData{name: fmt.Sprint("data-", len(d.data)), machine: i.name}
	d.data = append(d.data, data)
	d.sim.logf("%s gets the volume %s", i.name, data.name)
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: data.name}}
	c.create(claim)
	onHost := []corev1.NodeSelectorRequirement{{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{i.name}}}
	c.create(&corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: data.name, Annotations: map[string]string{"pv.kubernetes.io/provisioned-by": volumes.Provisioner}},
		Spec: corev1.PersistentVolumeSpec{
			ClaimRef:     &corev1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: onHost}}}},
		},
	})
	d.announce()
}

// announce sends the event when the watch would deliver it.
func (d *disks) announce() {
	if c := d.sim.workload; c.reachable() && c.staleNodes == nil {
		c.broadcast(engine.WorkloadEvent{Cluster: clusterKey})
		return
	}
	d.sim.after(100*time.Millisecond, d.announce)
}

// consent covers the volumes that a Machine has now.
func (d *disks) consent(machine string) {
	var names []string
	for _, data := range d.data {
		if data.machine == machine {
			data.given, names = true, append(names, data.name)
		}
	}
	if d.sim.find(machineKind, machine) != nil {
		d.sim.setField(machineKind, machine, strings.Join(names, ","), "metadata", "annotations", volumes.ConsentAnnotation)
	}
}

// followConditions updates in place where a condition proposes it, and consents to one other request.
func (d *disks) followConditions() {
	sim := d.sim
	sim.after(2*time.Minute, d.followConditions)
	asked := ""
	note := func(text string) { asked = cmp.Or(min(asked, volumes.AskedFor(text)), asked, volumes.AskedFor(text)) }
	for _, g := range bothGroups {
		status := statusOf(sim.find(g.kind, g.name))
		if mentions(status, string(volumes.UpdateInPlace)) {
			sim.updates.setStrategy(g, inplace.Only)
			return
		}
		eachString(status, note)
	}
	for _, machine := range sim.store.All(machineKind.GroupKind()) {
		eachString(statusOf(machine), note)
	}
	d.consent(asked)
}

// onChange checks the deletions of Machines and of their hosts.
func (d *disks) onChange(before, after *unstructured.Unstructured) {
	if d == nil || before == nil || before.GetDeletionTimestamp() != nil || after != nil && after.GetDeletionTimestamp() == nil {
		return
	}
	sim, name := d.sim, before.GetName()
	for _, data := range d.data {
		switch {
		case data.machine != name:
		case before.GetKind() == infraMachineKind.Kind:
			if data.lost = true; !data.given {
				sim.reportViolation(invariantVolumesKept, "%s deletes the host of %s with the volume %s", sim.actor, name, data.name)
			}
		case before.GetKind() == machineKind.Kind && !data.given && d.actorKnows(data):
			sim.reportViolation(invariantConsentFirst, "%s deletes Machine %s with the volume %s", sim.actor, name, data.name)
		}
	}
	if before.GetKind() == machineKind.Kind && d.atDeletion {
		d.atDeletion = false
		sim.after(0, func() { d.provision(sim.instanceOfMachine(name)) })
	}
}

// actorKnows reports whether the Machine has had a volume in its record ever since the state that the acting controller has read.
func (d *disks) actorKnows(data *localData) bool {
	sim, kind := d.sim, machineKind.GroupKind()
	states := sim.statesSince(kind, types.NamespacedName{Namespace: namespace, Name: data.machine}, sim.actor.changesSeen[kind])
	return sim.actor.process != nil && !slices.ContainsFunc(states, func(state *unstructured.Unstructured) bool {
		return state == nil || !strings.Contains(state.GetAnnotations()[volumes.RecordAnnotation], strconv.Quote(data.name))
	})
}

// checkClaimKept checks a controller's write to the workload cluster.
func (d *disks) checkClaimKept(before, after *unstructured.Unstructured) {
	if d != nil && after == nil && slices.ContainsFunc(d.data, func(data *localData) bool { return data.name == before.GetName() && !data.lost }) {
		d.sim.reportViolation(invariantVolumesKept, "%s deletes %s, whose host exists", d.sim.actor, kindAndName(before))
	}
}

func (d *disks) unmetGoals() (problems []string) {
	if d == nil {
		return nil
	}
	for _, data := range d.data {
		if !data.lost && !mentions(d.sim.find(machineKind, data.machine).Object["metadata"], "default/"+data.name) {
			problems = append(problems, "the volume "+data.name+" is not recorded")
		}
		if data.lost && d.sim.workload.store.Find(claimKind.GroupKind(), types.NamespacedName{Namespace: "default", Name: data.name}) != nil {
			problems = append(problems, "the claim "+data.name+" is bound to a lost volume")
		}
	}
	return problems
}
