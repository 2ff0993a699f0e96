// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
)

// cloud is an infrastructure provider and its controllers, which follow the contract.
type cloud struct {
	sim *simulation
	// instances holds all instances ever created, by the first UID of their infrastructure machine.
	instances map[types.UID]*instance
	// scheduled holds the objects with a pending reconcile.
	scheduled map[types.NamespacedName]bool
	// quotaExceeded prevents new instances, losesResponses delays the result of their creation, and
	// instancesNeverJoin breaks their boot.
	quotaExceeded, losesResponses, instancesNeverJoin bool
	// delay is added to each operation.
	delay time.Duration
}

type instance struct {
	name, version          string
	controlPlane           bool
	providerID             string
	bootstrapData          string
	running                bool
	neverJoins             bool
	stoppedAt, restartedAt time.Time
	// terminated instances never run again.
	terminated bool
	// registered is true after the kubelet registered its Node, at registeredAt.
	registered   bool
	registeredAt time.Time
	// authorities are known once kubeadm has run, by the name of their file.
	authorities map[string]authority
}

var (
	infraMachineKind  = infrav1.GroupVersion.WithKind("DockerMachine")
	infraClusterKind  = infrav1.GroupVersion.WithKind("DockerCluster")
	machineKind       = clusterv1.GroupVersion.WithKind("Machine")
	clusterKind       = clusterv1.GroupVersion.WithKind("Cluster")
	kubeadmConfigKind = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")
	secretKind        = schema.GroupVersionKind{Version: "v1", Kind: "Secret"}
)

const (
	infraMachineFinalizer = "cloud.example.com/machine"
	infraClusterFinalizer = "cloud.example.com/cluster"
)

// onChange schedules a reconcile of the infrastructure objects that a change concerns.
func (c *cloud) onChange(kind schema.GroupKind, key types.NamespacedName) {
	switch kind {
	case infraMachineKind.GroupKind(), machineKind.GroupKind():
		// The Machine and its infrastructure machine have the same name.
		c.schedule(key, c.sim.randomDuration(5*time.Millisecond, 300*time.Millisecond))
	case infraClusterKind.GroupKind(), clusterKind.GroupKind():
		c.sim.after(c.sim.randomDuration(5*time.Millisecond, time.Second), c.reconcileCluster)
	}
	if kind == clusterKind.GroupKind() && c.sim.pair != nil {
		for _, object := range c.sim.store.All(infraMachineKind.GroupKind()) {
			c.onChange(infraMachineKind.GroupKind(), client.ObjectKeyFromObject(object))
		}
	}
}

func (c *cloud) schedule(key types.NamespacedName, pause time.Duration) {
	if c.scheduled[key] {
		return
	}
	c.scheduled[key] = true
	c.sim.after(pause, func() {
		delete(c.scheduled, key)
		c.reconcileMachine(key)
	})
}

func (c *cloud) reconcileCluster() {
	sim := c.sim
	object := sim.find(infraClusterKind, clusterName)
	if object == nil || sim.reportPause(object, isPaused(sim, object)) {
		return
	}
	provisioned, _, _ := unstructured.NestedBool(object.Object, "status", "initialization", "provisioned")
	switch {
	case object.GetDeletionTimestamp() != nil:
		sim.removeFinalizer(object, infraClusterFinalizer)
	case provisioned || len(object.GetOwnerReferences()) == 0 || isPaused(sim, object):
	default:
		object = sim.store.MustModify(object, "", func(content map[string]any) {
			setFinalizers(content, append(object.GetFinalizers(), infraClusterFinalizer))
			_ = unstructured.SetNestedMap(content, map[string]any{"host": "192.0.2.1", "port": int64(6443)}, "spec", "controlPlaneEndpoint")
		})
		sim.store.MustModify(object, "status", func(content map[string]any) { sim.setProvisioned(content) })
	}
}

func (sim *simulation) removeFinalizer(object *unstructured.Unstructured, finalizer string) {
	if finalizers := object.GetFinalizers(); slices.Contains(finalizers, finalizer) {
		sim.store.MustModify(object, "", func(content map[string]any) { setFinalizers(content, without(finalizers, finalizer)) })
	}
}

// setFinalizers removes an empty list, as an API server does.
func setFinalizers(content map[string]any, finalizers []string) {
	metadata, _ := content["metadata"].(map[string]any)
	delete(metadata, "finalizers")
	if len(finalizers) > 0 {
		list := make([]any, len(finalizers))
		for i, one := range finalizers {
			list[i] = one
		}
		metadata["finalizers"] = list
	}
}

func without(list []string, one string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(other string) bool { return other == one })
}

// setProvisioned sets the status fields that the contract requires.
func (sim *simulation) setProvisioned(content map[string]any) {
	_ = unstructured.SetNestedField(content, true, "status", "initialization", "provisioned")
	_ = unstructured.SetNestedSlice(content, []any{map[string]any{
		"type": "Ready", "status": "True", "reason": "Ready", "message": "", "lastTransitionTime": sim.now.UTC().Format(time.RFC3339),
	}}, "status", "conditions")
}

func isPaused(sim *simulation, object *unstructured.Unstructured) bool {
	if _, paused := object.GetAnnotations()[clusterv1.PausedAnnotation]; paused {
		return true
	}
	owner := sim.find(clusterKind, clusterName)
	if owner == nil {
		return false
	}
	paused, _, _ := unstructured.NestedBool(owner.Object, "spec", "paused")
	return paused
}

// reportPause keeps the condition Paused current in runs with moves, which wait for it. It returns true if the reconcile ends here:
// the object has changed, or is paused.
func (sim *simulation) reportPause(object *unstructured.Unstructured, paused bool) bool {
	if sim.pair == nil {
		return false
	}
	if status, _ := condition(object, clusterv1.PausedCondition); paused == (status == "True") {
		return paused
	}
	sim.store.MustModify(object, "status", func(content map[string]any) {
		list, _, _ := unstructured.NestedSlice(content, "status", "conditions")
		list = slices.DeleteFunc(list, func(one any) bool { return one.(map[string]any)["type"] == clusterv1.PausedCondition })
		if paused {
			list = append(list, map[string]any{
				"type": clusterv1.PausedCondition, "status": "True", "reason": "Paused", "message": "", "lastTransitionTime": sim.workload.timestamp(),
			})
		}
		_ = unstructured.SetNestedSlice(content, list, "status", "conditions")
	})
	return true
}

// reconcileMachine moves an infrastructure machine one step forward.
func (c *cloud) reconcileMachine(key types.NamespacedName) {
	sim := c.sim
	object := sim.store.Find(infraMachineKind.GroupKind(), key)
	if object == nil || sim.reportPause(object, isPaused(sim, object)) {
		return
	}
	if object.GetDeletionTimestamp() != nil {
		c.deleteMachine(object)
		return
	}
	owner := metav1.GetControllerOf(object)
	machine := sim.store.Find(machineKind.GroupKind(), key)
	if owner == nil || machine == nil || machine.GetUID() != owner.UID || isPaused(sim, object) {
		return
	}
	if finalizers := object.GetFinalizers(); !slices.Contains(finalizers, infraMachineFinalizer) {
		sim.store.MustModify(object, "", func(content map[string]any) { setFinalizers(content, append(finalizers, infraMachineFinalizer)) })
		return // the change schedules the next reconcile
	}
	if provisioned, _, _ := unstructured.NestedBool(object.Object, "status", "initialization", "provisioned"); provisioned {
		return
	}
	if i := c.instances[lifecycle.FirstUID(object)]; i != nil {
		c.updateStatus(object, i)
		return
	}
	data := c.bootstrapData(machine)
	if data == "" {
		if inPool(machine) {
			c.schedule(key, 10*time.Second) // no change of the Machine announces the data
		}
		return
	}
	if c.quotaExceeded {
		sim.logf("cloud: quota exceeded, no instance for %s", kindAndName(machine))
		c.schedule(key, 20*time.Second)
		return
	}
	c.createInstance(object, machine, data)
}

// deleteMachine terminates the instance of an infrastructure machine, then removes the finalizer.
func (c *cloud) deleteMachine(object *unstructured.Unstructured) {
	i := c.instances[lifecycle.FirstUID(object)]
	if i != nil && i.running {
		c.sim.checkResponsible("terminates instance " + i.name)
		c.sim.after(c.delay+c.sim.randomDuration(time.Second, 8*time.Second), func() { c.terminateInstance(i, client.ObjectKeyFromObject(object)) })
		return
	}
	if i != nil {
		i.terminated = true // a stopped instance must not start again
	}
	c.sim.removeFinalizer(object, infraMachineFinalizer)
}

// bootstrapData returns the data for the first boot of a host, or "" until it exists.
func (c *cloud) bootstrapData(machine *unstructured.Unstructured) string {
	secretName, _, _ := unstructured.NestedString(machine.Object, "spec", "bootstrap", "dataSecretName")
	if inPool(machine) {
		secretName = poolName
	}
	secret := c.sim.find(secretKind, secretName)
	if secretName == "" || secret == nil {
		return ""
	}
	return secretValue(secret, "value")
}

// createInstance creates an instance. If the response is lost, a later reconcile finds the instance.
func (c *cloud) createInstance(object, machine *unstructured.Unstructured, data string) {
	sim := c.sim
	version, _, _ := unstructured.NestedString(machine.Object, "spec", "version")
	_, controlPlane := machine.GetLabels()[clusterv1.MachineControlPlaneLabel]
	created := &instance{
		name: machine.GetName(), version: version, controlPlane: controlPlane, providerID: "cloud:////" + string(lifecycle.FirstUID(object)),
		bootstrapData: data, running: true, neverJoins: c.instancesNeverJoin,
	}
	c.instances[lifecycle.FirstUID(object)] = created
	sim.logf("cloud: creates instance %s", created.name)
	sim.checkResponsible("creates instance " + created.name)
	sim.invariants.checkInstanceCreated(object, machine)
	sim.after(c.delay+sim.randomDuration(2*time.Second, 15*time.Second), func() { sim.workload.bootInstance(created) })
	pause := c.delay + sim.randomDuration(time.Second, 6*time.Second)
	if c.losesResponses {
		sim.logf("cloud: the response is lost")
		pause += 30 * time.Second
	}
	c.schedule(client.ObjectKeyFromObject(object), pause)
}

// updateStatus publishes the provider ID and the addresses of an instance.
func (c *cloud) updateStatus(object *unstructured.Unstructured, i *instance) {
	object = c.sim.store.MustModify(object, "", func(content map[string]any) {
		_ = unstructured.SetNestedField(content, i.providerID, "spec", "providerID")
	})
	c.sim.store.MustModify(object, "status", func(content map[string]any) {
		c.sim.setProvisioned(content)
		_ = unstructured.SetNestedSlice(content, []any{
			map[string]any{"type": "Hostname", "address": i.name}, map[string]any{"type": "InternalIP", "address": "192.0.2.7"},
		}, "status", "addresses")
	})
}

func (c *cloud) terminateInstance(i *instance, key types.NamespacedName) {
	if i.running {
		c.sim.logf("cloud: terminates instance %s", i.name)
		c.sim.home().invariants.checkInstanceTerminated(i)
		i.terminated = true
		c.sim.workload.setRunning(i, false)
	}
	c.schedule(key, 10*time.Millisecond)
}

// runningInstances returns the running instances that match, in a stable order.
func (c *cloud) runningInstances(matches func(*instance) bool) []*instance {
	var all []*instance
	for _, i := range c.instances {
		if i.running && matches(i) {
			all = append(all, i)
		}
	}
	slices.SortFunc(all, func(a, b *instance) int { return strings.Compare(a.providerID, b.providerID) })
	return all
}

// instanceOfMachine returns the instance of a Machine, or nil.
func (sim *simulation) instanceOfMachine(machine string) *instance {
	object := sim.find(infraMachineKind, machine)
	if object == nil {
		return nil
	}
	return sim.cloud.instances[lifecycle.FirstUID(object)]
}
