// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// markField is a timeout that controllers copy to Machines without replacing them.
const markField = "nodeVolumeDetachTimeoutSeconds"

// partOfMachines matches the kinds of which a rollout creates new objects.
var partOfMachines = regexp.MustCompile(`(Machine|MachineSet|MachineDeployment|MachinePool|ControlPlane|KubeadmConfig|Template)$`)

// replacesNoMachine waits until the controllers have handled all clusters, and reports every step of a rollout.
func (m *management) replacesNoMachine(recorded []unstructured.Unstructured) {
	m.Helper()
	m.settle(recorded)
	present := m.objects()
	for _, step := range rolloutSteps(recorded, present) {
		m.Error(step)
	}
	m.holds(recorded, present)
}

// rolloutSteps describes the Machines, and the objects that Machines are made from, that are new or gone.
func rolloutSteps(before, after []unstructured.Unstructured) []string {
	var steps []string
	onlyIn := func(objects, others []unstructured.Unstructured, state string) {
		alive := map[types.UID]bool{}
		for _, other := range others {
			alive[other.GetUID()] = other.GetDeletionTimestamp() == nil
		}
		for _, object := range objects {
			if !alive[object.GetUID()] && isOurs(object) && partOfMachines.MatchString(object.GetKind()) {
				steps = append(steps, fmt.Sprintf("%s %s/%s is %s", object.GetKind(), object.GetNamespace(), object.GetName(), state))
			}
		}
	}
	onlyIn(after, before, "new")
	onlyIn(before, after, "gone")
	return steps
}

// settle changes markField in all clusters and waits for it on each Machine. Stored statuses look settled before any controller has
// run, and no pause is long enough for a busy host. It returns early if a rollout begins, which the caller reports.
func (m *management) settle(recorded []unstructured.Unstructured) {
	m.Helper()
	mark := time.Now().Unix() % 100_000
	for _, object := range recorded {
		if err := m.mark(object, mark); err != nil {
			m.Fatalf("edit %s %s: %v", object.GetKind(), object.GetName(), err)
		}
	}
	before := slices.DeleteFunc(slices.Clone(recorded), func(object unstructured.Unstructured) bool { return object.GetKind() != clusterv1.MachineKind })
	m.await(func() error {
		machines := m.list(clusterv1.MachineKind)
		if len(rolloutSteps(before, machines)) > 0 {
			return nil
		}
		for _, machine := range machines {
			if has, _, _ := unstructured.NestedInt64(machine.Object, "spec", "deletion", markField); has != mark {
				return fmt.Errorf("the changed %s does not reach Machine %s", markField, machine.GetName())
			}
		}
		return m.allComplete(machines)
	})
}

// mark sets markField where a user would.
func (m *management) mark(recorded unstructured.Unstructured, mark int64) error {
	path, known := map[string][]string{
		clusterv1.ClusterKind:           {"spec", "topology"},
		"KubeadmControlPlane":           {"spec", "machineTemplate", "spec"},
		clusterv1.MachineDeploymentKind: {"spec", "template", "spec"},
		clusterv1.MachinePoolKind:       {"spec", "template", "spec"},
	}[recorded.GetKind()]
	_, ofClass := recorded.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]
	if !known || ofClass && recorded.GetKind() != clusterv1.ClusterKind {
		return nil
	}
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(recorded.GroupVersionKind())
	if err := m.client.Get(m.Context(), client.ObjectKeyFromObject(&recorded), object); err != nil {
		return err
	}
	unchanged := object.DeepCopy()
	spec, exists, _ := unstructured.NestedFieldNoCopy(object.Object, path...)
	if !exists {
		return nil
	}
	places := []any{spec}
	if object.GetKind() == clusterv1.ClusterKind {
		topology := spec.(map[string]any)
		places = []any{topology["controlPlane"]}
		for _, groups := range topology["workers"].(map[string]any) {
			places = append(places, groups.([]any)...)
		}
	}
	for _, place := range places {
		if err := unstructured.SetNestedField(place.(map[string]any), mark, "deletion", markField); err != nil {
			return err
		}
	}
	return m.client.Patch(m.Context(), object, client.MergeFrom(unchanged))
}

// allComplete returns an error unless all Machines are ready and up to date, and all classes are applied. The Machine on a Host has no node.
func (m *management) allComplete(machines []unstructured.Unstructured) error {
	for _, machine := range machines {
		wanted := []string{clusterv1.UpToDateCondition}
		if machine.GetNamespace() != hostsTeam {
			wanted = append(wanted, clusterv1.ReadyCondition)
		}
		if err := isTrue(machine, wanted...); err != nil {
			return err
		}
	}
	for _, cluster := range m.list(clusterv1.ClusterKind) {
		if _, hasClass, _ := unstructured.NestedFieldNoCopy(cluster.Object, "spec", "topology"); hasClass {
			if err := isTrue(cluster, clusterv1.TopologyReconciledCondition); err != nil {
				return err
			}
		}
	}
	return nil
}

func isTrue(object unstructured.Unstructured, conditionTypes ...string) error {
	var machine clusterv1.Machine // the conditions of all kinds have this form
	conditions, _, _ := unstructured.NestedFieldNoCopy(object.Object, "status", "conditions")
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(map[string]any{"conditions": conditions}, &machine.Status); err != nil {
		return err
	}
	for _, wanted := range conditionTypes {
		if !meta.IsStatusConditionTrue(machine.Status.Conditions, wanted) {
			return fmt.Errorf("%s %s: %s is not True: %v", object.GetKind(), object.GetName(), wanted, meta.FindStatusCondition(machine.Status.Conditions, wanted))
		}
	}
	return nil
}

func isOurs(object unstructured.Unstructured) bool {
	group := object.GroupVersionKind().Group
	return strings.HasSuffix(group, "cluster.x-k8s.io") || strings.HasSuffix(group, "slipway.dev")
}
