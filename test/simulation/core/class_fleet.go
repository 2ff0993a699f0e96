// SPDX-License-Identifier: Apache-2.0

package core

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
	"github.com/slipway-project/slipway/internal/model/safety/waves"
)

// A fleet adds Clusters of the same class to a run. Only the controllers of classes see them. The environment acts as the
// provider of their control planes, which have no machines and take some time for each change.
const (
	FleetNamespace = "fleet"
	fleetSize      = 5
	waveSize       = 2
)

// isReconciled reports whether a controller is responsible for a namespace.
func isReconciled(controller, namespace string) bool {
	return namespace != FleetNamespace || controller == "topology" || strings.HasPrefix(controller, "helm")
}

func (sim *Simulation) applyFleet() {
	sim.SetField(ClassKind, ClassName, strconv.Itoa(waveSize), "metadata", "annotations", waves.MaxChangingAnnotation)
	for i := range fleetSize {
		sim.Recreate(plan.Intent(ClusterKind, &clusterv1.Cluster{
			ObjectMeta: metav1.ObjectMeta{Namespace: FleetNamespace, Name: fmt.Sprint("hosted-", i)},
			Spec: clusterv1.ClusterSpec{Topology: clusterv1.Topology{
				ClassRef: clusterv1.ClusterClassRef{Namespace: Namespace, Name: ClassName}, Version: OldVersion,
				ControlPlane: clusterv1.ControlPlaneTopology{Replicas: new(int32(1))},
			}},
		}), "spec")
	}
}

// onClassChange lets the environment react to a new or changed spec.
func (sim *Simulation) onClassChange(before, after *unstructured.Unstructured) {
	if sim.sides != nil && after != nil && after.GetNamespace() == FleetNamespace {
		sim.After(100*time.Millisecond, func() { sim.reportHostedPause(after) })
	}
	switch {
	case after == nil || before != nil && before.GetGeneration() == after.GetGeneration():
	case sim.onTemplateCreated != nil && sim.Actor.Process != nil && strings.HasSuffix(after.GetKind(), "Template"):
		sim.onTemplateCreated()
	case after.GetNamespace() != FleetNamespace:
	case after.GetKind() == ControlPlaneKind.Kind:
		sim.After(sim.RandomDuration(30*time.Second, time.Minute), func() {
			if current := FindSame(sim.Store, after); current != nil && current.GetGeneration() == after.GetGeneration() {
				sim.applyHostedStatus(current, map[string]any{
					"observedGeneration": current.GetGeneration(),
					"replicas":           int64(1), "upToDateReplicas": int64(1), "readyReplicas": int64(1), "availableReplicas": int64(1),
				})
			}
		})
	case after.GetKind() == ClusterKind.Kind && before == nil:
		sim.After(time.Second, func() {
			sim.applyHostedStatus(after, map[string]any{"conditions": []any{map[string]any{
				"type": clusterv1.AvailableCondition, "status": "True", "reason": "Available", "message": "", "lastTransitionTime": sim.Now.UTC().Format(time.RFC3339),
			}}})
		})
	}
}

// reportHostedPause reports the pause on the objects of the fleet's Cluster that an object belongs to.
func (sim *Simulation) reportHostedPause(changed *unstructured.Unstructured) {
	name := cmp.Or(changed.GetLabels()[clusterv1.ClusterNameLabel], changed.GetName())
	cluster := sim.Store.Find(ClusterKind.GroupKind(), types.NamespacedName{Namespace: FleetNamespace, Name: name})
	for _, kind := range []schema.GroupVersionKind{ClusterKind, InfraClusterKind, ControlPlaneKind, ClusterKind.GroupVersion().WithKind("MachineHealthCheck")} {
		for _, object := range sim.Store.All(kind.GroupKind()) {
			if cluster != nil && strings.HasPrefix(object.GetName(), name) {
				sim.reportPause(object, IsPausedCluster(cluster))
			}
		}
	}
}

func (sim *Simulation) applyHostedStatus(object *unstructured.Unstructured, status map[string]any) {
	if current := FindSame(sim.Store, object); current == nil || current.GetUID() != object.GetUID() {
		return // it has moved
	}
	intent := plan.IntentFor(object.GroupVersionKind(), object)
	intent.Object["status"] = status
	if _, err := sim.Store.ApplyObject(intent, "hosted", true, "status"); err != nil {
		sim.ReportViolation(InvariantSimulator, "write the status of %s: %v", KindAndName(object), err)
	}
}

// unmetFleetGoals requires that the change of the class is complete, and that it has reached all control planes.
func (sim *Simulation) unmetFleetGoals() []string {
	class := sim.Find(ClassKind, ClassName)
	if class == nil {
		return []string{"the class is missing"}
	}
	var problems []string
	if status, message := Condition(class, clusterv1.RollingOutCondition); status != "False" {
		problems = append(problems, "the class is rolling out: "+message)
	}
	patches, _, _ := unstructured.NestedSlice(class.Object, "spec", "patches")
	hasCommands := len(patches) > 1 && Mentions(patches[1], "preKubeadmCommands")
	for _, controlPlane := range sim.Store.All(ControlPlaneKind.GroupKind()) {
		commands, patched, _ := unstructured.NestedStringSlice(controlPlane.Object, "spec", "kubeadmConfigSpec", "preKubeadmCommands")
		if isChanging(controlPlane) || patched != hasCommands || patched && !strings.Contains(fmt.Sprint(patches), commands[0]) {
			problems = append(problems, KindAndName(controlPlane)+" differs from the class")
		}
	}
	return problems
}
