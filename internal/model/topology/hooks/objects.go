// SPDX-License-Identifier: Apache-2.0

package hooks

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	jsonpatch "github.com/evanphx/json-patch/v5"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// ObjectOf returns a copy of an object for a request: kind, name, namespace, labels, annotations and spec. Answers are cached by
// their requests, which therefore have no status or resource version.
func ObjectOf(kind schema.GroupVersionKind, object plan.Object) *unstructured.Unstructured {
	result := &unstructured.Unstructured{Object: map[string]any{}}
	if spec := plan.LiveObject(kind, object, "spec").Object["spec"]; spec != nil {
		result.Object["spec"] = runtime.DeepCopyJSONValue(spec)
	}
	result.SetGroupVersionKind(kind)
	result.SetNamespace(object.GetNamespace())
	result.SetName(object.GetName())
	result.SetLabels(object.GetLabels())
	annotations := maps.Clone(object.GetAnnotations())
	delete(annotations, corev1.LastAppliedConfigAnnotation)
	if len(annotations) > 0 {
		result.SetAnnotations(annotations)
	}
	return result
}

// ClusterOf is ObjectOf with the identity of a Cluster, which extensions use in owner references.
func ClusterOf(cluster *clusterv1.Cluster) *unstructured.Unstructured {
	result := ObjectOf(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind), cluster)
	result.SetUID(cluster.UID)
	result.SetGeneration(cluster.Generation)
	result.SetDeletionTimestamp(cluster.DeletionTimestamp)
	return result
}

// StoredClusterOf is ClusterOf for hooks with effects, whose requests are not cached. An extension can send the result back in an update,
// without the loss of finalizers and owners.
func StoredClusterOf(cluster *clusterv1.Cluster) *unstructured.Unstructured {
	result := ClusterOf(cluster)
	result.SetGenerateName(cluster.GenerateName)
	result.SetResourceVersion(cluster.ResourceVersion)
	result.SetCreationTimestamp(cluster.CreationTimestamp)
	result.SetDeletionGracePeriodSeconds(cluster.DeletionGracePeriodSeconds)
	result.SetFinalizers(cluster.Finalizers)
	result.SetOwnerReferences(cluster.OwnerReferences)
	return result
}

// Values of Patch.PatchType.
const (
	JSONPatch      = "JSONPatch"
	JSONMergePatch = "JSONMergePatch"
)

// Limits of a patch. Each operation "copy" can double an object, and each insertion copies a list.
const (
	maxCopiedBytes = 1 << 20
	maxOperations  = 5000
)

// Patch is a change of an object. The zero value changes nothing.
type Patch struct {
	PatchType string `json:"patchType,omitempty"`
	Patch     []byte `json:"patch,omitempty"`
}

// Apply returns a changed copy of an object.
func (p Patch) Apply(object *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	if len(p.Patch) == 0 || object == nil {
		return object.DeepCopy(), nil
	}
	raw, err := json.Marshal(object.Object)
	if err != nil {
		return nil, err
	}
	if raw, err = p.applyTo(raw); err != nil {
		return nil, fmt.Errorf("the patch for %s does not apply: %s", object.GetKind(), Text(err.Error()))
	}
	result := &unstructured.Unstructured{}
	if err := utiljson.Unmarshal(raw, &result.Object); err != nil || result.Object == nil {
		return nil, fmt.Errorf("the patch for %s results in no object", object.GetKind())
	}
	return result, nil
}

func (p Patch) applyTo(document []byte) (patched []byte, err error) {
	defer func() {
		if recover() != nil { // the library does not expect null everywhere
			err = errors.New("it is malformed")
		}
	}()
	switch p.PatchType {
	case JSONMergePatch:
		return jsonpatch.MergePatch(document, p.Patch)
	case JSONPatch:
		operations, err := jsonpatch.DecodePatch(p.Patch)
		if err != nil { // its text would repeat values
			return nil, errors.New("it is not a list of operations of RFC 6902")
		}
		if len(operations) > maxOperations {
			return nil, fmt.Errorf("it has more than %d operations", maxOperations)
		}
		options := jsonpatch.NewApplyOptions()
		options.AccumulatedCopySizeLimit = maxCopiedBytes
		return operations.ApplyWithOptions(document, options)
	default:
		return nil, fmt.Errorf("patchType %q is neither %s nor %s", p.PatchType, JSONPatch, JSONMergePatch)
	}
}
