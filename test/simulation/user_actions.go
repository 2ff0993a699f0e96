// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

var templateKind = infrav1.GroupVersion.WithKind("DockerMachineTemplate")

// userActions are changes by users, sensible or not.
var userActions = map[string]stepType{
	"the user scales the workers": {drawSeed: 0x323b9acac9af1fbe, weight: 8, do: func(sim *simulation, step Step) {
		sim.setField(deploymentKind, workersName, int64(1+step.Choice%4), "spec", "replicas")
	}},
	"the user scales the control plane": {drawSeed: 0xd4f6810c88e6469e, weight: 5, do: func(sim *simulation, step Step) {
		sim.setField(controlPlaneKind, controlPlaneName, int64(1+2*(step.Choice%2)), "spec", "replicas")
	}},
	"the user upgrades the control plane": {drawSeed: 0xcc5c2f00b3371cac, weight: 6, do: func(sim *simulation, _ Step) { _ = sim.upgradeControlPlane() }},
	"the user upgrades everything at once": {drawSeed: 0x419ab19bb037881b, weight: 4, do: func(sim *simulation, _ Step) {
		if sim.upgradeControlPlane() {
			sim.setField(deploymentKind, workersName, newVersion, "spec", "template", "spec", "version")
		}
	}},
	"the user changes the template of the workers": {drawSeed: 0xe36a37f00846f0aa, weight: 5, do: func(sim *simulation, step Step) {
		sim.setField(deploymentKind, workersName, []string{"c-1", "c-2"}[step.Choice%2], "spec", "template", "spec", "infrastructureRef", "name")
	}},
	"the user pauses the Cluster": {drawSeed: 0xa49bb2380ae5ccef, weight: 3, maxDuration: 4 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.setField(clusterKind, clusterName, true, "spec", "paused") }, func() { sim.setField(clusterKind, clusterName, false, "spec", "paused") })
	}},
	"the user deletes a worker Machine":        {drawSeed: 0x9b8f3e0fd244d24d, weight: 4, do: func(sim *simulation, step Step) { sim.deleteMachine(step, false) }},
	"the user deletes a control plane Machine": {drawSeed: 0xcafdf66c5e20208a, weight: 4, do: func(sim *simulation, step Step) { sim.deleteMachine(step, true) }},
	"the user annotates a worker for deletion and scales down": {drawSeed: 0xc410db50688068cb, weight: 3, do: func(sim *simulation, step Step) {
		machine := sim.chooseMachine(step, false)
		deployment := sim.find(deploymentKind, workersName)
		if machine == nil || deployment == nil {
			return
		}
		sim.setField(machineKind, machine.GetName(), "yes", "metadata", "annotations", clusterv1.DeleteMachineAnnotation)
		replicas, _, _ := unstructured.NestedInt64(deployment.Object, "spec", "replicas")
		sim.after(2*time.Second, func() {
			sim.setField(deploymentKind, workersName, max(replicas-1, 1), "spec", "replicas")
		})
	}},
	"the user removes a label from a worker Machine": {drawSeed: 0x9ba439b60843757d, weight: 3, do: func(sim *simulation, step Step) {
		if machine := sim.chooseMachine(step, false); machine != nil {
			sim.removeField(machineKind, machine.GetName(), "metadata", "labels", "pool")
		}
	}},
	"the user deletes the machine template and creates it again": {drawSeed: 0x7ed22b2a8077b8f1, weight: 3, maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		template := sim.find(templateKind, "c-1")
		if template == nil {
			return
		}
		sim.deleteObject(template)
		sim.after(step.Duration, func() { sim.recreate(template, "spec") })
	}},
	"the user deletes the kubeconfig": {drawSeed: 0x6a8dcb92ade2231f, weight: 2, do: func(sim *simulation, _ Step) {
		sim.deleteIfExists(secretKind, credentials.KubeconfigSecretName(clusterName))
	}},
	"the user deletes a certificate authority and restores it": {drawSeed: 0x6784123b84569036, weight: 2, maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		purposes := credentials.Purposes()
		if secret := sim.find(secretKind, credentials.SecretName(clusterName, purposes[step.Choice%len(purposes)])); secret != nil {
			sim.logf("  Secret: %s", kindAndName(secret))
			sim.deleteObject(secret)
			sim.after(step.Duration, func() { sim.recreate(secret, "type", "data") })
		}
	}},
	"the user cordons a worker and deletes its Machine": {drawSeed: 0x1cec83b26cba967a, weight: 2, do: func(sim *simulation, step Step) {
		machine := sim.chooseMachine(step, false)
		if machine == nil {
			return
		}
		if node := sim.workload.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: machine.GetName()}); node != nil {
			sim.workload.store.MustModify(node, "", func(content map[string]any) { _ = unstructured.SetNestedField(content, true, "spec", "unschedulable") })
		}
		sim.after(2*time.Second, func() { sim.deleteIfExists(machineKind, machine.GetName()) })
	}},
	"the user requests the remediation of a Machine": {drawSeed: 0xd5cf1de3be813a03, weight: 2, maxDuration: 5 * time.Minute, do: func(sim *simulation, step Step) {
		machine := sim.chooseMachine(step, step.Choice%2 == 0)
		if machine == nil {
			return
		}
		sim.setField(machineKind, machine.GetName(), "", "metadata", "annotations", clusterv1.RemediateMachineAnnotation)
		sim.after(step.Duration, func() { // a user who learns that it is impossible takes the request back
			sim.removeField(machineKind, machine.GetName(), "metadata", "annotations", clusterv1.RemediateMachineAnnotation)
		})
	}},
	"the user adds a finalizer to a worker Machine": {drawSeed: 0xd15374e4fd181a75, weight: 2, maxDuration: 4 * time.Minute, do: func(sim *simulation, step Step) {
		machine := sim.chooseMachine(step, false)
		if machine == nil || machine.GetDeletionTimestamp() != nil {
			return
		}
		const finalizer = userFinalizerPrefix + "backup"
		sim.edit(machineKind, machine.GetName(), func(object *unstructured.Unstructured) {
			setFinalizers(object.Object, append(object.GetFinalizers(), finalizer))
		})
		sim.after(step.Duration, func() {
			sim.edit(machineKind, machine.GetName(), func(object *unstructured.Unstructured) {
				setFinalizers(object.Object, without(object.GetFinalizers(), finalizer))
			})
		})
	}},
	"the user deletes bootstrap data": {drawSeed: 0x9de57f2935eb8f7f, weight: 2, do: func(sim *simulation, step Step) {
		if machine := sim.chooseMachine(step, step.Choice%2 == 0); machine != nil {
			sim.deleteIfExists(secretKind, machine.GetName())
		}
	}},
	"the user deletes the Cluster with --cascade=orphan and applies it again": {drawSeed: 0x14b06b122bc6bec6, weight: 2, maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		sim.deleteOrphaning(step, clusterKind, clusterName)
	}},
	"the user deletes the control plane with --cascade=orphan and applies it again": {drawSeed: 0x5be9d81b208238ff, weight: 1, maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		sim.deleteOrphaning(step, controlPlaneKind, controlPlaneName)
	}},
	"the user deletes the workers with --cascade=orphan and applies them again": {drawSeed: 0x39e73752fb8fb12e, weight: 1, maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		sim.deleteOrphaning(step, deploymentKind, workersName)
	}},
	"the user rotates the authorities": {do: func(sim *simulation, step Step) {
		sim.rotationRequested = true
		sim.setField(clusterKind, clusterName, step.At.String(), "metadata", "annotations", clusterv1.RotateAuthoritiesAnnotation)
	}},
	"the user deletes the Cluster": {do: func(sim *simulation, _ Step) {
		sim.clusterDeleted = sim.deleteIfExists(clusterKind, clusterName) || sim.clusterDeleted
	}},
	"the user deletes the Cluster with --cascade=foreground": {do: func(sim *simulation, _ Step) {
		foreground := client.PropagationPolicy(metav1.DeletePropagationForeground)
		sim.clusterDeleted = sim.deleteIfExists(clusterKind, clusterName, foreground) || sim.clusterDeleted
	}},
	"the user deletes all manifests at once": {do: func(sim *simulation, _ Step) { sim.deleteManifests() }},
	"the user deletes all manifests with --cascade=foreground": {do: func(sim *simulation, _ Step) {
		sim.deleteManifests(client.PropagationPolicy(metav1.DeletePropagationForeground))
	}},
}

// deleteManifests is kubectl delete -f.
func (sim *simulation) deleteManifests(options ...client.DeleteOption) {
	sim.clusterDeleted = true
	for _, object := range manifestObjects(initialCluster{}) {
		sim.deleteIfExists(object.GroupVersionKind(), object.GetName(), options...)
	}
}

func (sim *simulation) deleteIfExists(kind schema.GroupVersionKind, name string, options ...client.DeleteOption) (exists bool) {
	object := sim.find(kind, name)
	if object != nil {
		sim.deleteObject(object, options...)
	}
	return object != nil
}

// userFinalizerPrefix marks finalizers that belong to users.
const userFinalizerPrefix = "example.org/"

// recreate creates an object again with the given fields of a copy.
func (sim *simulation) recreate(copied *unstructured.Unstructured, fields ...string) {
	object := &unstructured.Unstructured{Object: map[string]any{}}
	for _, field := range fields {
		if value, exists := copied.Object[field]; exists {
			object.Object[field] = value
		}
	}
	object.SetGroupVersionKind(copied.GroupVersionKind())
	object.SetNamespace(copied.GetNamespace())
	object.SetName(copied.GetName())
	object.SetLabels(copied.GetLabels())
	if !sim.clusterDeleted {
		_, _ = sim.store.ApplyObject(object, "user", true, "")
	}
}

// deleteOrphaning is kubectl delete --cascade=orphan. The user applies the object again after the
// duration of the step.
func (sim *simulation) deleteOrphaning(step Step, kind schema.GroupVersionKind, name string) {
	object := sim.find(kind, name)
	if object == nil || object.GetDeletionTimestamp() != nil {
		return
	}
	sim.deleteObject(object, client.PropagationPolicy(metav1.DeletePropagationOrphan))
	manifest := object.DeepCopy()
	unstructured.RemoveNestedField(manifest.Object, "spec", "controlPlaneEndpoint") // set by a controller
	manifest.SetLabels(nil)
	sim.after(step.Duration, func() { sim.reapply(manifest) })
}

// reapply waits until the earlier object of that name is gone.
func (sim *simulation) reapply(manifest *unstructured.Unstructured) {
	if sim.find(manifest.GroupVersionKind(), manifest.GetName()) != nil && !sim.clusterDeleted {
		sim.after(5*time.Second, func() { sim.reapply(manifest) })
		return
	}
	sim.logf("* the user applies %s again", kindAndName(manifest))
	sim.recreate(manifest, "spec")
}

// edit changes an object as a user does, if it exists.
func (sim *simulation) edit(kind schema.GroupVersionKind, name string, change func(object *unstructured.Unstructured)) {
	object := sim.find(kind, name)
	if object == nil {
		return
	}
	_, err := sim.store.Modify(object, "user", "", func(content map[string]any) { change(&unstructured.Unstructured{Object: content}) })
	if err != nil {
		sim.reportViolation(invariantSimulator, "edit %s: %v", kindAndName(object), err)
	}
}

func (sim *simulation) setField(kind schema.GroupVersionKind, name string, value any, field ...string) {
	sim.edit(kind, name, func(object *unstructured.Unstructured) {
		sim.logf("  %s %s: %s is %v", kind.Kind, name, field[len(field)-1], value)
		_ = unstructured.SetNestedField(object.Object, value, field...)
	})
}

func (sim *simulation) removeField(kind schema.GroupVersionKind, name string, field ...string) {
	sim.edit(kind, name, func(object *unstructured.Unstructured) { unstructured.RemoveNestedField(object.Object, field...) })
}

// upgradeControlPlane requests another version and template. It does nothing while the first machine of
// the control plane starts: the controllers would replace the machine at once and lose a cluster that
// was just initialized on it. See deleteMachine.
func (sim *simulation) upgradeControlPlane() (upgraded bool) {
	if sim.find(controlPlaneKind, controlPlaneName) == nil || !sim.controlPlaneInitialized() && sim.controlPlaneHasInstance() {
		return false
	}
	sim.edit(controlPlaneKind, controlPlaneName, func(object *unstructured.Unstructured) {
		_ = unstructured.SetNestedField(object.Object, newVersion, "spec", "version")
		_ = unstructured.SetNestedField(object.Object, "c-2", "spec", "machineTemplate", "spec", "infrastructureRef", "name")
	})
	return true
}

// controlPlaneHasInstance reports whether any control plane machine has a running host.
func (sim *simulation) controlPlaneHasInstance() bool {
	for _, instance := range sim.cloud.instances {
		if instance.controlPlane && instance.running {
			return true
		}
	}
	return false
}

// upgradeWorkers follows an upgrade of the control plane, as the status asks the user to: kubeadm joins
// only nodes of its own minor version.
func (sim *simulation) upgradeWorkers() {
	controlPlane := sim.find(controlPlaneKind, controlPlaneName)
	if controlPlane == nil || sim.find(deploymentKind, workersName) == nil || sim.ofClass {
		return
	}
	if version, _, _ := unstructured.NestedString(controlPlane.Object, "spec", "version"); version == newVersion {
		sim.setField(poolKind, poolName, newVersion, "spec", "template", "spec", "version")
		sim.setField(deploymentKind, workersName, newVersion, "spec", "template", "spec", "version")
	}
}

// chooseMachine returns a Machine of the control plane or of the workers, or nil.
func (sim *simulation) chooseMachine(step Step, controlPlane bool) *unstructured.Unstructured {
	var candidates []*unstructured.Unstructured
	for _, machine := range sim.store.All(machineKind.GroupKind()) {
		if _, isControlPlane := machine.GetLabels()[clusterv1.MachineControlPlaneLabel]; isControlPlane == controlPlane {
			candidates = append(candidates, machine)
		}
	}
	if len(candidates) == 0 {
		return nil
	}
	return candidates[step.Choice%len(candidates)]
}

// deleteMachine deletes a Machine, possibly the only one of the control plane, whose successor joins
// first. While the control plane is not known to be initialized, a deletion removes its host at once
// and may lose a cluster that was just initialized. That is correct behavior, so the simulation avoids
// it.
func (sim *simulation) deleteMachine(step Step, controlPlane bool) {
	if controlPlane && !sim.controlPlaneInitialized() {
		return
	}
	if machine := sim.chooseMachine(step, controlPlane); machine != nil {
		sim.logf("  Machine: %s", machine.GetName())
		sim.deleteObject(machine)
	}
}

// controlPlaneInitialized reports whether our controllers have recorded that the cluster is
// initialized.
func (sim *simulation) controlPlaneInitialized() bool {
	controlPlane := sim.find(controlPlaneKind, controlPlaneName)
	if controlPlane == nil {
		return false
	}
	_, initialized := controlPlane.GetAnnotations()[controlplanev1.InitializedAnnotation]
	return initialized
}
