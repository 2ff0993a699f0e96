// SPDX-License-Identifier: Apache-2.0

package core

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
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// Cloud is an infrastructure provider and its controllers, which follow the contract.
type Cloud struct {
	sim *Simulation
	// Instances holds all instances ever created, by the first UID of their infrastructure machine.
	Instances map[types.UID]*Instance
	// scheduled holds the objects with a pending reconcile.
	scheduled map[types.NamespacedName]bool
	// quotaExceeded prevents new instances, losesResponses delays the result of their creation, and
	// instancesNeverJoin breaks their boot.
	quotaExceeded, losesResponses, instancesNeverJoin bool
	// delay is added to each operation.
	delay time.Duration
}

type Instance struct {
	Name, Version          string
	ControlPlane           bool
	ProviderID             string
	bootstrapData          string
	Running                bool
	neverJoins             bool
	StoppedAt, RestartedAt time.Time
	// EtcdDown keeps its member from starting with it.
	EtcdDown bool
	// Terminated instances never run again.
	Terminated bool
	// Registered is true after the kubelet registered its Node, at RegisteredAt.
	Registered   bool
	RegisteredAt time.Time
	// authorities are known once kubeadm has run, by the name of their file.
	authorities map[string]authority
}

var (
	InfraMachineKind  = infrav1.GroupVersion.WithKind("DockerMachine")
	InfraClusterKind  = infrav1.GroupVersion.WithKind("DockerCluster")
	MachineKind       = clusterv1.GroupVersion.WithKind("Machine")
	ClusterKind       = clusterv1.GroupVersion.WithKind("Cluster")
	KubeadmConfigKind = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")
	SecretKind        = schema.GroupVersionKind{Version: "v1", Kind: "Secret"}
)

const (
	InfraMachineFinalizer = "cloud.example.com/machine"
	infraClusterFinalizer = "cloud.example.com/cluster"
)

func (sim *Simulation) infraMachineKind() schema.GroupVersionKind {
	if sim.onHosts {
		return hosts.MachineKind
	}
	return InfraMachineKind
}

// onChange schedules a reconcile of the infrastructure objects that a change concerns.
func (c *Cloud) onChange(kind schema.GroupKind, key types.NamespacedName) {
	switch kind {
	case c.sim.infraMachineKind().GroupKind(), MachineKind.GroupKind():
		// The Machine and its infrastructure machine have the same name.
		c.schedule(key, c.sim.RandomDuration(5*time.Millisecond, 300*time.Millisecond))
	case InfraClusterKind.GroupKind(), ClusterKind.GroupKind():
		c.sim.After(c.sim.RandomDuration(5*time.Millisecond, time.Second), c.reconcileCluster)
	}
	if kind == ClusterKind.GroupKind() && c.sim.sides != nil {
		for _, object := range c.sim.Store.All(InfraMachineKind.GroupKind()) {
			c.onChange(InfraMachineKind.GroupKind(), client.ObjectKeyFromObject(object))
		}
	}
}

func (c *Cloud) schedule(key types.NamespacedName, pause time.Duration) {
	if c.scheduled[key] {
		return
	}
	c.scheduled[key] = true
	c.sim.After(pause, func() {
		delete(c.scheduled, key)
		c.reconcileMachine(key)
	})
}

func (c *Cloud) reconcileCluster() {
	sim := c.sim
	object := sim.Find(InfraClusterKind, ClusterName)
	if object == nil || sim.reportPause(object, IsPaused(sim, object)) {
		return
	}
	provisioned, _, _ := unstructured.NestedBool(object.Object, "status", "initialization", "provisioned")
	switch {
	case object.GetDeletionTimestamp() != nil:
		sim.RemoveFinalizer(object, infraClusterFinalizer)
	case provisioned || len(object.GetOwnerReferences()) == 0 || IsPaused(sim, object):
	default:
		object = sim.Store.MustModify(object, "", func(content map[string]any) {
			SetFinalizers(content, append(object.GetFinalizers(), infraClusterFinalizer))
			_ = unstructured.SetNestedMap(content, map[string]any{"host": "192.0.2.1", "port": int64(6443)}, "spec", "controlPlaneEndpoint")
		})
		sim.Store.MustModify(object, "status", func(content map[string]any) { sim.setProvisioned(content) })
	}
}

func (sim *Simulation) RemoveFinalizer(object *unstructured.Unstructured, finalizer string) {
	if finalizers := object.GetFinalizers(); slices.Contains(finalizers, finalizer) {
		sim.Store.MustModify(object, "", func(content map[string]any) { SetFinalizers(content, without(finalizers, finalizer)) })
	}
}

// SetFinalizers removes an empty list, as an API server does.
func SetFinalizers(content map[string]any, finalizers []string) {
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
func (sim *Simulation) setProvisioned(content map[string]any) {
	_ = unstructured.SetNestedField(content, true, "status", "initialization", "provisioned")
	_ = unstructured.SetNestedSlice(content, []any{map[string]any{
		"type": "Ready", "status": "True", "reason": "Ready", "message": "", "lastTransitionTime": sim.Now.UTC().Format(time.RFC3339),
	}}, "status", "conditions")
}

func IsPaused(sim *Simulation, object *unstructured.Unstructured) bool {
	if _, paused := object.GetAnnotations()[clusterv1.PausedAnnotation]; paused {
		return true
	}
	owner := sim.Find(ClusterKind, ClusterName)
	if owner == nil {
		return false
	}
	paused, _, _ := unstructured.NestedBool(owner.Object, "spec", "paused")
	return paused
}

// reportPause keeps the condition Paused current in runs with moves, which wait for it. It returns true if the reconcile ends here:
// the object has changed, or is paused.
func (sim *Simulation) reportPause(object *unstructured.Unstructured, paused bool) bool {
	if sim.sides == nil {
		return false
	}
	if status, _ := Condition(object, clusterv1.PausedCondition); paused == (status == "True") {
		return paused
	}
	sim.Store.MustModify(object, "status", func(content map[string]any) {
		list, _, _ := unstructured.NestedSlice(content, "status", "conditions")
		list = slices.DeleteFunc(list, func(one any) bool { return one.(map[string]any)["type"] == clusterv1.PausedCondition })
		if paused {
			list = append(list, map[string]any{
				"type": clusterv1.PausedCondition, "status": "True", "reason": "Paused", "message": "", "lastTransitionTime": sim.Workload.Timestamp(),
			})
		}
		_ = unstructured.SetNestedSlice(content, list, "status", "conditions")
	})
	return true
}

// reconcileMachine moves an infrastructure machine one step forward.
func (c *Cloud) reconcileMachine(key types.NamespacedName) {
	sim := c.sim
	object := sim.Store.Find(sim.infraMachineKind().GroupKind(), key)
	if object == nil || sim.reportPause(object, IsPaused(sim, object)) {
		return
	}
	if object.GetDeletionTimestamp() != nil {
		c.deleteMachine(object)
		return
	}
	owner := metav1.GetControllerOf(object)
	machine := sim.Store.Find(MachineKind.GroupKind(), key)
	if owner == nil || machine == nil || machine.GetUID() != owner.UID || IsPaused(sim, object) {
		return
	}
	if finalizers := object.GetFinalizers(); !slices.Contains(finalizers, InfraMachineFinalizer) {
		sim.Store.MustModify(object, "", func(content map[string]any) { SetFinalizers(content, append(finalizers, InfraMachineFinalizer)) })
		return // the change schedules the next reconcile
	}
	if provisioned, _, _ := unstructured.NestedBool(object.Object, "status", "initialization", "provisioned"); provisioned {
		return
	}
	if i := c.Instances[lifecycle.FirstUID(object)]; i != nil {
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
		sim.Logf("cloud: quota exceeded, no instance for %s", KindAndName(machine))
		c.schedule(key, 20*time.Second)
		return
	}
	c.createInstance(object, machine, data)
}

// deleteMachine terminates the instance of an infrastructure machine, then removes the finalizer.
func (c *Cloud) deleteMachine(object *unstructured.Unstructured) {
	i := c.Instances[lifecycle.FirstUID(object)]
	if i != nil && i.Running {
		c.sim.CheckResponsible("terminates instance " + i.Name)
		c.sim.After(c.delay+c.sim.RandomDuration(time.Second, 8*time.Second), func() { c.terminateInstance(i, client.ObjectKeyFromObject(object)) })
		return
	}
	if i != nil {
		i.Terminated = true // a stopped instance must not start again
	}
	c.sim.RemoveFinalizer(object, InfraMachineFinalizer)
}

// bootstrapData returns the data for the first boot of a host, or "" until it exists.
func (c *Cloud) bootstrapData(machine *unstructured.Unstructured) string {
	secretName, _, _ := unstructured.NestedString(machine.Object, "spec", "bootstrap", "dataSecretName")
	if inPool(machine) {
		secretName = poolName
	}
	secret := c.sim.Find(SecretKind, secretName)
	if secretName == "" || secret == nil {
		return ""
	}
	return secretValue(secret, "value")
}

// createInstance creates an instance. If the response is lost, a later reconcile finds the instance.
func (c *Cloud) createInstance(object, machine *unstructured.Unstructured, data string) {
	sim := c.sim
	version, _, _ := unstructured.NestedString(machine.Object, "spec", "version")
	_, controlPlane := machine.GetLabels()[clusterv1.MachineControlPlaneLabel]
	created := &Instance{
		Name: machine.GetName(), Version: version, ControlPlane: controlPlane, ProviderID: "cloud:////" + string(lifecycle.FirstUID(object)),
		bootstrapData: data, Running: true, neverJoins: c.instancesNeverJoin,
	}
	c.Instances[lifecycle.FirstUID(object)] = created
	sim.Logf("cloud: creates instance %s", created.Name)
	sim.CheckResponsible("creates instance " + created.Name)
	sim.Invariants.checkInstanceCreated(object, machine)
	sim.After(c.delay+sim.RandomDuration(2*time.Second, 15*time.Second), func() { sim.Workload.bootInstance(created) })
	pause := c.delay + sim.RandomDuration(time.Second, 6*time.Second)
	if c.losesResponses {
		sim.Logf("cloud: the response is lost")
		pause += 30 * time.Second
	}
	c.schedule(client.ObjectKeyFromObject(object), pause)
}

// updateStatus publishes the provider ID and the addresses of an instance.
func (c *Cloud) updateStatus(object *unstructured.Unstructured, i *Instance) {
	object = c.sim.Store.MustModify(object, "", func(content map[string]any) {
		_ = unstructured.SetNestedField(content, i.ProviderID, "spec", "providerID")
	})
	c.sim.Store.MustModify(object, "status", func(content map[string]any) {
		c.sim.setProvisioned(content)
		_ = unstructured.SetNestedSlice(content, []any{
			map[string]any{"type": "Hostname", "address": i.Name}, map[string]any{"type": "InternalIP", "address": "192.0.2.7"},
		}, "status", "addresses")
	})
}

func (c *Cloud) terminateInstance(i *Instance, key types.NamespacedName) {
	if i.Running {
		c.sim.Logf("cloud: terminates instance %s", i.Name)
		c.sim.Home().Invariants.checkInstanceTerminated(i)
		i.Terminated = true
		c.sim.Workload.SetRunning(i, false)
	}
	c.schedule(key, 10*time.Millisecond)
}

// RunningInstances returns the running instances that match, in a stable order.
func (c *Cloud) RunningInstances(matches func(*Instance) bool) []*Instance {
	var all []*Instance
	for _, i := range c.Instances {
		if i.Running && matches(i) {
			all = append(all, i)
		}
	}
	slices.SortFunc(all, func(a, b *Instance) int { return strings.Compare(a.ProviderID, b.ProviderID) })
	return all
}

// InstanceOfMachine returns the instance of a Machine, or nil.
func (sim *Simulation) InstanceOfMachine(machine string) *Instance {
	object := sim.Find(sim.infraMachineKind(), machine)
	if object == nil {
		return nil
	}
	return sim.Cloud.Instances[lifecycle.FirstUID(object)]
}
