// SPDX-License-Identifier: Apache-2.0

// Package replay keeps the requests in a management backup from destroying something a second time (docs/adr/0119-honest-restores.md).
//
// A user has consented to a loss at one moment. The backup does not show whether the request was carried out or taken back afterwards, and
// the data has changed since. So each such request is withdrawn before a controller sees it.
package replay

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Kinds are all that Withdraw changes.
func Kinds() []schema.GroupVersionKind {
	return []schema.GroupVersionKind{
		clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind), clusterv1.GroupVersion.WithKind(clusterv1.MachineKind), volumetasks.TaskKind,
	}
}

// Withdraw changes an object of any kind from a backup, and returns a phrase for each request that it has withdrawn.
func Withdraw(object *unstructured.Unstructured) (withdrawn []string) {
	if !slices.Contains(Kinds(), object.GroupVersionKind()) {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(object.GetAnnotations())) {
		if destroys(object, name) {
			unstructured.RemoveNestedField(object.Object, "metadata", "annotations", name)
			withdrawn = append(withdrawn, fmt.Sprintf("the annotation %s of %s %s/%s", name, object.GetKind(), object.GetNamespace(), object.GetName()))
		}
	}
	return append(withdrawn, WithdrawTask(object)...)
}

// destroys is false for the annotations that belong to an operation which has begun. Its record decides, and cannot do without them.
func destroys(object *unstructured.Unstructured, annotation string) bool {
	switch annotation {
	case clusterv1.RemediateMachineAnnotation: // the table has only Slipway's own
		return true
	case clusterv1.RotateAuthoritiesAnnotation:
		progress, unreadable := authorities.ProgressOf(object)
		return unreadable == nil && progress.Step == 0 && authorities.Pending(object)
	case volumes.ConsentAnnotation:
		return object.GetAnnotations()[annotation] != volumes.WholeDisk
	}
	return keys.Annotation(annotation).Destroys
}

// WithdrawTask is Withdraw for VolumeTasks alone. It marks a task instead of deleting it, because the task may have to release Pods, and
// because a tool for GitOps would create it again.
func WithdrawTask(object *unstructured.Unstructured) (withdrawn []string) {
	task := &storagev1.VolumeTask{}
	if object.GroupVersionKind() != volumetasks.TaskKind || runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, task) != nil {
		return nil
	}
	spec := task.Spec
	givesUpData := spec.Restore.Overwrite || spec.Revert || spec.Action == storagev1.Prune || volumetasks.Accepts(task)
	if !givesUpData || volumetasks.RecordOf(task).Step.Ended() {
		return nil
	}
	_ = unstructured.SetNestedField(object.Object, "true", "metadata", "annotations", volumetasks.WithdrawnAnnotation) // it was a valid task
	// A user can ask for this again.
	unstructured.RemoveNestedField(object.Object, "spec", "revert")
	return []string{fmt.Sprintf("the %s of %s by VolumeTask %s/%s", strings.ToLower(string(spec.Action)), spec.Claim, task.Namespace, task.Name)}
}

// Report returns a sentence without its period for the results of Withdraw.
func Report(withdrawn []string) string {
	return "withdrew requests that could destroy something again; repeat the ones that you still want: " + strings.Join(withdrawn, ", ")
}
