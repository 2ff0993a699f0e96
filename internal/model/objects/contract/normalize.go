// SPDX-License-Identifier: Apache-2.0

package contract

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// withPrefix adds the v that users may omit from a Kubernetes version.
func withPrefix(version string) string {
	if version == "" || strings.HasPrefix(version, "v") {
		return version
	}
	return "v" + version
}

// NormalizeVersions adds a missing v in an object or a list that was read. The stored object stays as its user wrote it:
// a correction would be reverted by each apply. Shallow copies of cached objects are safe, because they share no version.
func NormalizeVersions(object runtime.Object) {
	switch object := object.(type) {
	case *clusterv1.Machine:
		normalize(&object.Spec.Version)
	case *clusterv1.MachineSet:
		normalize(&object.Spec.Template.Spec.Version)
	case *clusterv1.MachineDeployment:
		normalize(&object.Spec.Template.Spec.Version)
	case *clusterv1.MachinePool:
		normalize(&object.Spec.Template.Spec.Version)
	case *controlplanev1.KubeadmControlPlane:
		normalize(&object.Spec.Version)
	case *clusterv1.MachineList:
		normalizeItems(object.Items)
	case *clusterv1.MachineSetList:
		normalizeItems(object.Items)
	case *clusterv1.MachineDeploymentList:
		normalizeItems(object.Items)
	case *clusterv1.MachinePoolList:
		normalizeItems(object.Items)
	case *controlplanev1.KubeadmControlPlaneList:
		normalizeItems(object.Items)
	}
}

func normalize(version *string) {
	if normalized := withPrefix(*version); normalized != *version {
		*version = normalized
	}
}

func normalizeItems[T any](items []T) {
	for i := range items {
		NormalizeVersions(any(&items[i]).(runtime.Object))
	}
}

var versionPaths = map[schema.GroupKind][]string{
	{Group: clusterv1.GroupVersion.Group, Kind: clusterv1.MachineKind}:           {"spec", "version"},
	{Group: clusterv1.GroupVersion.Group, Kind: clusterv1.MachineSetKind}:        {"spec", "template", "spec", "version"},
	{Group: clusterv1.GroupVersion.Group, Kind: clusterv1.MachineDeploymentKind}: {"spec", "template", "spec", "version"},
	{Group: clusterv1.GroupVersion.Group, Kind: clusterv1.MachinePoolKind}:       {"spec", "template", "spec", "version"},
	{Group: controlplanev1.GroupVersion.Group, Kind: "KubeadmControlPlane"}:      {"spec", "version"},
}

// WithNormalVersion is NormalizeVersions for an object without a Go type. It returns a copy if the version changes.
func WithNormalVersion(object *unstructured.Unstructured) *unstructured.Unstructured {
	path, has := versionPaths[object.GroupVersionKind().GroupKind()]
	if !has {
		return object
	}
	version, _, _ := unstructured.NestedString(object.Object, path...)
	if normalized := withPrefix(version); normalized != version {
		object = object.DeepCopy()
		_ = unstructured.SetNestedField(object.Object, normalized, path...) // the field exists
	}
	return object
}
