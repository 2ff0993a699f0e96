// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

// updates is the additional state of a run with updates in place. It is also the machineupdate.Nodes of all processes.
type updates struct {
	sim       *simulation
	nodes     map[*instance]*updatedNode
	extension updatingExtension
	// wanted are the user's settings for each group.
	wanted map[*group]settings
	// expiries are those of the certificates on nodes, if a step or an update has changed them.
	expiries map[string]time.Time
	// cordoned has the names of the Nodes that the user has cordoned.
	cordoned map[string]bool
	// onSecret is a fault that waits for the Secret of an update.
	onSecret func()
	// nextFaults are for the next units that start, and onStep has the faults that wait for a step of a Machine.
	nextFaults []unitFault
	onStep     map[inplace.Step][]func(*updatedNode)
	// killing kills processes at the writes and operations of updates.
	diskFull, killing bool
	// silent is true while the nodes work, and report no progress.
	silent bool
	// dataMinor is the highest minor version that all members of etcd have run. No earlier one can read their data.
	dataMinor int
}

// group is the owner of Machines in which the user changes them.
type group struct {
	kind         schema.GroupVersionKind
	name         string
	versionField []string
}

var (
	controlPlaneGroup = &group{controlPlaneKind, controlPlaneName, []string{"spec", "version"}}
	workerGroup       = &group{deploymentKind, workersName, []string{"spec", "template", "spec", "version"}}
	bothGroups        = []*group{controlPlaneGroup, workerGroup}
)

func groupOf(machine metav1.Object) *group {
	if _, controlPlane := machine.GetLabels()[clusterv1.MachineControlPlaneLabel]; controlPlane {
		return controlPlaneGroup
	}
	return workerGroup
}

func newUpdates(sim *simulation) *updates {
	u := &updates{
		sim: sim, nodes: map[*instance]*updatedNode{}, cordoned: map[string]bool{}, onStep: map[inplace.Step][]func(*updatedNode){},
		wanted: map[*group]settings{controlPlaneGroup: {version: oldVersion}, workerGroup: {version: oldVersion}}, expiries: map[string]time.Time{},
	}
	u.extension.updates = u
	return u
}

// runWithUpdates plays the steps, after which the cluster must converge with a user who follows its conditions.
func (sim *simulation) runWithUpdates(seed uint64, _ initialCluster, steps []Step) {
	u := newUpdates(sim)
	sim.updates = u
	sim.startProcess()
	end := sim.scheduleSteps(steps)
	if seed%4 == 2 { // it is slow
		sim.checkWakeups(seed, end)
	}
	sim.runUntil(end)
	sim.after(2*time.Minute, u.followConditions)
	sim.checkConvergence(2 * convergenceTimeout) // each fault may use up the deadline of a step
}

// killsActor is false in other kinds of runs.
func (u *updates) killsActor() bool {
	return u != nil && u.killing && u.sim.actor.controller == "machineupdate" && u.sim.chance(0.2)
}

// onChange is called after each change in the management cluster.
func (u *updates) onChange(before, after *unstructured.Unstructured) {
	if u != nil && u.onSecret != nil && before == nil && isTargetSecret(after) {
		u.sim.after(0, u.onSecret)
		u.onSecret = nil
	}
	if u == nil || after == nil || after.GetKind() != machineKind.Kind {
		return
	}
	u.checkKept(before, after)
	if before == nil {
		return
	}
	u.checkHealthCheck(before, after)
	last, record, n := inplace.RecordOf(before), inplace.RecordOf(after), u.node(after.GetName())
	if last.Step == record.Step || n == nil {
		return
	}
	u.sim.logf("the update of %s is at step %s: %s", n.name, cmp.Or(record.Step, "Done"), cmp.Or(record.Problem, record.Fields, last.Fields))
	if record.Active() && !last.Active() && record.RevertedBy == 0 {
		u.checkBegin(n, before, record)
		u.checkRenewal(n, record)
	}
	if last.Cancelable() && last.Step != inplace.Draining && (record.Step == inplace.Draining || record.Step == inplace.Updating) {
		u.checkBudget(n, before)
	}
	n.renewed = n.renewed || record.Renew && record.Step == inplace.Recording
	if !record.OutOfService() {
		u.checkRecorded(n)
	}
	for _, fault := range u.onStep[record.Step] {
		u.sim.after(0, func() { fault(n) })
	}
	delete(u.onStep, record.Step)
}

// unmetGoals is empty in other kinds of runs.
func (u *updates) unmetGoals() (problems []string) {
	if u == nil {
		return nil
	}
	unless := func(met bool, object *unstructured.Unstructured, problem string) {
		if !met {
			problems = append(problems, kindAndName(object)+" "+problem)
		}
	}
	store, workload := u.sim.store, u.sim.workload.store
	for _, machine := range store.All(machineKind.GroupKind()) {
		n := u.node(machine.GetName())
		upToDate, _ := condition(machine, clusterv1.UpToDateCondition)
		unless(inplace.RecordOf(machine).Step == "", machine, "has a record")
		unless(n != nil && n.settings == u.wanted[groupOf(machine)], machine, "does not run the settings of the user")
		unless(upToDate == "True", machine, "is not UpToDate")
		unless(u.hasLastingCertificates(machine.GetName(), machine.GetAnnotations()), machine, "has certificates that expire soon")
	}
	for _, set := range store.All(clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind).GroupKind()) {
		unless(set.GetAnnotations()[inplace.RolloutAnnotation] == "", set, "has a record")
	}
	for _, secret := range store.All(secretKind.GroupKind()) {
		unless(!isTargetSecret(secret), secret, "remains")
	}
	for _, node := range workload.All(nodeKind.GroupKind()) {
		unless(isCordoned(node) == u.cordoned[node.GetName()] && node.GetAnnotations()[inplace.CordonAnnotation] == "", node, "keeps the cordon of an update")
	}
	proxy := workload.Find(schema.GroupKind{Group: "apps", Kind: "DaemonSet"}, types.NamespacedName{Namespace: "kube-system", Name: "kube-proxy"})
	for _, object := range []*unstructured.Unstructured{proxy, u.kubeadmConfig()} {
		unless(mentions(object.Object, u.wanted[controlPlaneGroup].version), object, "has another version")
	}
	return problems
}

func (u *updates) kubeadmConfig() *unstructured.Unstructured {
	return u.sim.workload.store.Find(configMapKind.GroupKind(), types.NamespacedName{Namespace: "kube-system", Name: "kubeadm-config"})
}

// isTargetSecret reports whether an object holds the change of an update. Owners do not read it, and create it until the record has left Starting.
func isTargetSecret(object *unstructured.Unstructured) bool {
	return object.GetKind() == secretKind.Kind && strings.Contains(object.GetName(), "-update-")
}

func mentions(value any, part string) (found bool) {
	eachString(value, func(text string) { found = found || strings.Contains(text, part) })
	return found
}

func isCordoned(node *unstructured.Unstructured) bool {
	cordoned, _, _ := unstructured.NestedBool(node.Object, "spec", "unschedulable")
	return cordoned
}
