// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// A fleet adds Clusters of the same class to a run. Only the controllers of classes see them. The environment acts as the
// provider of their control planes, which have no machines and take some time for each change.
const (
	fleetNamespace = "fleet"
	fleetSize      = 5
	waveSize       = 2
)

// isReconciled reports whether a controller is responsible for a namespace.
func isReconciled(controller, namespace string) bool {
	return namespace != fleetNamespace || controller == "topology"
}

func (sim *simulation) applyFleet() {
	sim.setField(classKind, className, strconv.Itoa(waveSize), "metadata", "annotations", topology.MaxChangingAnnotation)
	for i := range fleetSize {
		sim.recreate(plan.Intent(clusterKind, &clusterv1.Cluster{
			ObjectMeta: metav1.ObjectMeta{Namespace: fleetNamespace, Name: fmt.Sprint("hosted-", i)},
			Spec: clusterv1.ClusterSpec{Topology: clusterv1.Topology{
				ClassRef: clusterv1.ClusterClassRef{Namespace: namespace, Name: className}, Version: oldVersion,
				ControlPlane: clusterv1.ControlPlaneTopology{Replicas: new(int32(1))},
			}},
		}), "spec")
	}
}

// onClassChange lets the environment react to a new or changed spec.
func (sim *simulation) onClassChange(before, after *unstructured.Unstructured) {
	if sim.pair != nil && after != nil && after.GetNamespace() == fleetNamespace {
		sim.after(100*time.Millisecond, func() { sim.reportHostedPause(after) })
	}
	switch {
	case after == nil || before != nil && before.GetGeneration() == after.GetGeneration():
	case sim.onTemplateCreated != nil && sim.actor.process != nil && strings.HasSuffix(after.GetKind(), "Template"):
		sim.onTemplateCreated()
	case after.GetNamespace() != fleetNamespace:
	case after.GetKind() == controlPlaneKind.Kind:
		sim.after(sim.randomDuration(30*time.Second, time.Minute), func() {
			if current := findSame(sim.store, after); current != nil && current.GetGeneration() == after.GetGeneration() {
				sim.applyHostedStatus(current, map[string]any{
					"observedGeneration": current.GetGeneration(), "replicas": int64(1), "upToDateReplicas": int64(1), "readyReplicas": int64(1), "availableReplicas": int64(1),
				})
			}
		})
	case after.GetKind() == clusterKind.Kind && before == nil:
		sim.after(time.Second, func() {
			sim.applyHostedStatus(after, map[string]any{"conditions": []any{map[string]any{
				"type": clusterv1.AvailableCondition, "status": "True", "reason": "Available", "message": "", "lastTransitionTime": sim.now.UTC().Format(time.RFC3339),
			}}})
		})
	}
}

// reportHostedPause reports the pause on the objects of the fleet's Cluster that an object belongs to.
func (sim *simulation) reportHostedPause(changed *unstructured.Unstructured) {
	name := cmp.Or(changed.GetLabels()[clusterv1.ClusterNameLabel], changed.GetName())
	cluster := sim.store.Find(clusterKind.GroupKind(), types.NamespacedName{Namespace: fleetNamespace, Name: name})
	for _, kind := range []schema.GroupVersionKind{clusterKind, infraClusterKind, controlPlaneKind, clusterKind.GroupVersion().WithKind("MachineHealthCheck")} {
		for _, object := range sim.store.All(kind.GroupKind()) {
			if cluster != nil && strings.HasPrefix(object.GetName(), name) {
				sim.reportPause(object, isPausedCluster(cluster))
			}
		}
	}
}

func (sim *simulation) applyHostedStatus(object *unstructured.Unstructured, status map[string]any) {
	if current := findSame(sim.store, object); current == nil || current.GetUID() != object.GetUID() {
		return // it has moved
	}
	intent := plan.IntentFor(object.GroupVersionKind(), object)
	intent.Object["status"] = status
	if _, err := sim.store.ApplyObject(intent, "hosted", true, "status"); err != nil {
		sim.reportViolation(invariantSimulator, "write the status of %s: %v", kindAndName(object), err)
	}
}

// unmetFleetGoals requires that the change of the class is complete, and that it has reached all control planes.
func (sim *simulation) unmetFleetGoals() []string {
	class := sim.find(classKind, className)
	if class == nil {
		return []string{"the class is missing"}
	}
	var problems []string
	if status, message := condition(class, clusterv1.RollingOutCondition); status != "False" {
		problems = append(problems, "the class is rolling out: "+message)
	}
	patches, _, _ := unstructured.NestedSlice(class.Object, "spec", "patches")
	for _, controlPlane := range sim.store.All(controlPlaneKind.GroupKind()) {
		commands, patched, _ := unstructured.NestedStringSlice(controlPlane.Object, "spec", "kubeadmConfigSpec", "preKubeadmCommands")
		if isChanging(controlPlane) || patched != (len(patches) > 1 && sim.extension == nil) || patched && !strings.Contains(fmt.Sprint(patches), commands[0]) {
			problems = append(problems, kindAndName(controlPlane)+" differs from the class")
		}
	}
	return problems
}
