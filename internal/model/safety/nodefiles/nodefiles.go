// SPDX-License-Identifier: Apache-2.0

// Package nodefiles decides which machines need a permission for their files. A file makes the editor of a Cluster root on its machines, so
// their owner has to allow files from the variables of the built-in classes (docs/adr/0127-permission-for-files.md).
package nodefiles

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

const (
	// Marker is a file that the classes add to the files from variables. It goes wherever they go, also into bootstrap data and the target of an
	// update, and no variable removes it.
	Marker = "/etc/kubernetes/slipway-cluster-files"
	// KubeletPatch needs no permission, because the kubelet's flags reach as far.
	KubeletPatch = "/etc/kubernetes/slipway-patches/kubeletconfiguration+merge.json"
)

// Marked reports whether a new machine with these files needs the permission.
func Marked(files []bootstrapv1.File) bool {
	return slices.ContainsFunc(files, func(file bootstrapv1.File) bool { return file.Path == Marker })
}

// Brings reports whether an update needs the permission. Files that stay or go need none.
func Brings(before, after []bootstrapv1.File) bool {
	return Marked(after) && slices.ContainsFunc(after, func(file bootstrapv1.File) bool {
		isSame := func(old bootstrapv1.File) bool { return equality.Semantic.DeepEqual(old, file) }
		return file.Path != Marker && file.Path != KubeletPatch && !slices.ContainsFunc(before, isSame)
	})
}

// In returns the files of a KubeadmControlPlane, a KubeadmConfigTemplate or a KubeadmConfig. The object may be nil.
func In(object *unstructured.Unstructured) (files []bootstrapv1.File) {
	if object == nil {
		return nil
	}
	path := []string{"spec", "template", "spec", "files"}
	if object.GroupVersionKind().Group == controlplanev1.GroupVersion.Group {
		path = []string{"spec", "kubeadmConfigSpec", "files"}
	} else if object.GetKind() == "KubeadmConfig" {
		path = []string{"spec", "files"}
	}
	value, _, _ := unstructured.NestedFieldNoCopy(object.Object, path...)
	items, _ := value.([]any)
	for _, item := range items {
		var file bootstrapv1.File
		if fields, ok := item.(map[string]any); ok && runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &file) == nil {
			files = append(files, file)
		}
	}
	return files
}

// Expected guesses whether a control plane that does not exist yet will need the permission.
func Expected(cluster *clusterv1.Cluster) bool {
	topology := cluster.Spec.Topology
	return slices.ContainsFunc(slices.Concat(topology.Variables, topology.ControlPlane.Variables.Overrides), func(variable clusterv1.ClusterVariable) bool {
		return slices.Contains([]string{"files", "groupFiles", "sysctls", "kernelModules"}, variable.Name)
	})
}
