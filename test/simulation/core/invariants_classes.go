// SPDX-License-Identifier: Apache-2.0

package core

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// isChanging reports whether a control plane has not completed its last change.
func isChanging(controlPlane *unstructured.Unstructured) bool {
	status := StatusOf(controlPlane)
	replicas, _, _ := unstructured.NestedInt64(controlPlane.Object, "spec", "replicas")
	return status["observedGeneration"] != controlPlane.GetGeneration() || status["replicas"] != replicas || status["upToDateReplicas"] != replicas
}

// checkWave counts the clusters that are changing or have failed when another one starts. It uses their control planes, not the
// revisions that the controllers record.
func (inv *Invariants) checkWave(before, after *unstructured.Unstructured) {
	if before == nil || after == nil || after.GetKind() != ControlPlaneKind.Kind || before.GetGeneration() == after.GetGeneration() {
		return
	}
	var changing []string
	for _, controlPlane := range inv.sim.Store.All(ControlPlaneKind.GroupKind()) {
		key := types.NamespacedName{Namespace: controlPlane.GetNamespace(), Name: controlPlane.GetLabels()[clusterv1.ClusterNameLabel]}
		cluster := inv.sim.Store.Find(ClusterKind.GroupKind(), key)
		if cluster == nil {
			continue
		}
		// An interrupted move leaves clusters paused, which is no change. The pause also hides an earlier failure from this check.
		reconciled := ConditionFields(cluster, clusterv1.TopologyReconciledCondition)
		if reconciled["status"] == "False" && reconciled["reason"] != clusterv1.PausedReason || isChanging(controlPlane) {
			changing = append(changing, key.Name)
		}
	}
	if len(changing) > waveSize {
		inv.sim.ReportViolation(invariantWaveSize, "clusters %v change at the same time, and the class allows %d", changing, waveSize)
	}
}

// createdTemplates returns the templates of machines that are not the user's.
func (sim *Simulation) createdTemplates() []*unstructured.Unstructured {
	all := slices.Concat(sim.Store.All(TemplateKind.GroupKind()), sim.Store.All(ConfigTemplateKind.GroupKind()))
	return slices.DeleteFunc(all, func(template *unstructured.Unstructured) bool { return template.GetName() == ClassName })
}

// CheckNoOrphans checks that settled clusters refer to each template and each revision that the controllers have created.
func (inv *Invariants) CheckNoOrphans() {
	sim := inv.sim
	used := map[string]bool{}
	for _, kind := range []schema.GroupVersionKind{ControlPlaneKind, DeploymentKind, clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind)} {
		for _, object := range sim.Store.All(kind.GroupKind()) {
			EachString(object.Object["spec"], func(text string) { used[text] = true })
		}
	}
	for _, cluster := range sim.Store.All(ClusterKind.GroupKind()) {
		used[cluster.GetAnnotations()[topology.RevisionAnnotation]] = true
	}
	created := sim.createdTemplates()
	for _, secret := range sim.Store.All(SecretKind.GroupKind()) {
		if strings.HasPrefix(secret.GetName(), ClassName+"-") {
			created = append(created, secret)
		}
	}
	for _, object := range created {
		if !used[object.GetName()] {
			sim.ReportViolation(invariantNoOrphans, "nothing refers to %s", KindAndName(object))
		}
	}
}
