// SPDX-License-Identifier: Apache-2.0

package creation

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/workerless"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
)

// hasDefaultNetwork is false in memory, where no Pods run, and for the machines of other providers, which lack the network's image.
func (p Spec) hasDefaultNetwork() bool { return !p.InMemory && !p.OtherProvider }

// podMetadata returns the labels and annotations of the Cluster that give Pods a network and a Node.
func (p Spec) podMetadata() (labels, annotations map[string]string) {
	if p.hasDefaultNetwork() {
		labels = map[string]string{NetworkLabel: NetworkDefault}
	}
	if !p.InMemory && p.Workers == 0 {
		annotations = map[string]string{workerless.Annotation: "true"}
	}
	return labels, annotations
}

// KeepPodMetadata copies these choices from an existing Cluster, which an earlier version or other flags may have created.
func KeepPodMetadata(object, live *unstructured.Unstructured) {
	if object.GroupVersionKind() != clustertree.ClusterKind {
		return
	}
	object.SetAnnotations(nil) // the manifest has no others
	if value, found := live.GetAnnotations()[workerless.Annotation]; found {
		object.SetAnnotations(map[string]string{workerless.Annotation: value})
	}
	if value, found := live.GetLabels()[NetworkLabel]; found && len(object.GetLabels()) == 0 {
		object.SetLabels(map[string]string{NetworkLabel: value})
	}
}

// PodNotes explain where the Pods of a cluster run, and name a missing Pod network.
func PodNotes(spec Spec, cluster metav1.Object) []string {
	var notes []string
	if spec.Workers == 0 && cluster.GetAnnotations()[workerless.Annotation] == "true" {
		notes = append(notes, "Pods run on the control plane until the cluster has workers.")
	}
	if spec.OtherProvider {
		notes = append(notes, "Slipway's Pod network is for containers and hosts only. Unless the class brings one, install one: Nodes are not Ready without it.")
	}
	return notes
}
