// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/reboots"
)

const (
	// The bits of the choice of selectStep follow addons.Optional.
	selectStep    = "the user selects add-ons"
	deleteStep    = "the user deletes an object of an add-on"
	uninstallStep = "the user deletes the Deployment of an add-on"
	stopStep      = "the user scales an add-on to zero"
	copyStep      = "the user copies an object of an add-on"
	classStep     = "the user creates a default StorageClass"
	volumeStep    = "the add-on for storage makes a volume"
	podStep       = "the user deletes a Pod of CoreDNS"
	crowdStep     = "the scheduler ignores the anti-affinity of CoreDNS"

	defaultClassAnnotation = "storageclass.kubernetes.io/is-default-class"
)

// addonSteps have no weight, so the other kinds of runs never draw them.
var addonSteps = map[string]core.StepType{
	selectStep: {Do: func(sim *core.Simulation, step core.Step) {
		names := slices.DeleteFunc(slices.Clone(addons.Optional), func(name string) bool { return step.Choice>>slices.Index(addons.Optional, name)&1 == 0 })
		sim.SetField(core.ClusterKind, core.ClusterName, strings.Join(names, ","), "metadata", "annotations", addons.SelectionAnnotation)
	}},
	deleteStep:    onObject("", (*run).remove),
	uninstallStep: onObject(deploymentKind.Kind, (*run).remove),
	stopStep: onObject(deploymentKind.Kind, func(r *run, object *unstructured.Unstructured) {
		r.Store.MustModify(object, "", func(content map[string]any) { _ = unstructured.SetNestedField(content, int64(0), "spec", "replicas") })
	}),
	copyStep: onObject("ClusterRole", func(r *run, object *unstructured.Unstructured) { r.createOwn(object.DeepCopy()) }),
	classStep: {Do: func(sim *core.Simulation, _ core.Step) {
		runOf(sim).createOwn(&storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{defaultClassAnnotation: "true"}}})
	}},
	volumeStep: onObject(addons.ClassKind.Kind, func(r *run, _ *unstructured.Unstructured) {
		if addons.Selected(r.Sim.Find(core.ClusterKind, core.ClusterName), addons.Storage) {
			r.hasVolume = true
			r.createOwn(&corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{
				Annotations: map[string]string{"pv.kubernetes.io/provisioned-by": manifests.Provisioner},
			}})
		}
	}),
	podStep: {Do: func(sim *core.Simulation, step core.Step) {
		if r, pods := runOf(sim), runOf(sim).dnsPods(); len(pods) > 0 && r.APIAvailable() {
			r.hurtAt = sim.Now
			r.remove(pods[step.Choice%len(pods)])
		}
	}},
	// It ends before the last attempt, after which a user would have to act.
	crowdStep: {MaxDuration: 4 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		sim.During(step, func() { runOf(sim).crowds = true }, func() { runOf(sim).crowds = false })
	}},
}

// onObject chooses among the installed objects of a kind, or of all kinds.
func onObject(kind string, do func(*run, *unstructured.Unstructured)) core.StepType {
	return core.StepType{Do: func(sim *core.Simulation, step core.Step) {
		r := runOf(sim)
		objects := slices.DeleteFunc(r.installed(addons.Optional...), func(o *unstructured.Unstructured) bool { return kind != "" && o.GetKind() != kind })
		if len(objects) > 0 && r.APIAvailable() {
			sim.Logf("  %s", core.KindAndName(objects[step.Choice%len(objects)]))
			do(r, objects[step.Choice%len(objects)])
		}
	}}
}

func (r *run) remove(object *unstructured.Unstructured) { r.Store.Remove(object) }

func (r *run) createOwn(object client.Object) {
	object.SetName(usersName)
	object.SetResourceVersion("")
	if err := r.Store.Create(r.Sim.Runner.Context, object); client.IgnoreAlreadyExists(err) != nil {
		r.Sim.ReportViolation(core.InvariantSimulator, "create an object of the user: %v", err)
	}
}

const onlyStorage = 1

var scenarios = map[string]core.Scenario{
	"storage is damaged, and disabled with a volume": {DrawSeed: 0x48e1b7d2a96c035f, Start: reboots.Small, Steps: []core.Step{
		core.At(0, selectStep, 0, onlyStorage), core.At(10, copyStep, 0, 0), core.At(10, volumeStep, 0, 0), core.At(15, uninstallStep, 0, 0),
		core.At(20, selectStep, 0, 0), core.At(30, stopStep, 0, 0),
	}},
	"the Node with all Pods of CoreDNS is drained": {DrawSeed: 0xd37a05c9f18e64b2, Start: reboots.Small, Steps: []core.Step{
		core.At(0, crowdStep, time.Minute, 0), core.At(30, reboots.MaintainStep, 20*time.Second, 0),
	}},
}

func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x6164646f6e))
	return []core.InitialCluster{reboots.Large, reboots.Small, reboots.Small}[random.IntN(3)], core.InOrder(
		core.DrawSteps(random, 1, 10*time.Second, selectStep),
		core.DrawSteps(random, 2+random.IntN(5), time.Minute, selectStep, selectStep, deleteStep, uninstallStep, stopStep, copyStep, classStep, volumeStep,
			podStep, crowdStep, reboots.RebootStep, reboots.MaintainStep),
		core.DrawSteps(random, random.IntN(4), time.Minute, reboots.Disturbances...),
	)
}
