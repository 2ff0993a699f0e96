// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
)

// Content is the parsed content of a ConfigMap or Secret of a ClusterResourceSet.
type Content struct {
	// Objects are in the order in which to apply them.
	Objects []*unstructured.Unstructured
	// Hash identifies the content.
	Hash string
	// Problem explains why there is no content: the resource is missing, invalid or has the wrong type. Reason
	// is for conditions. Both are empty for valid content.
	Reason, Problem string
}

// parseContent parses the manifests of all keys, in the order of the keys. It ignores identical duplicates.
func parseContent(data map[string][]byte) Content {
	hash := sha256.New()
	var objects []*unstructured.Unstructured
	type located struct {
		object *unstructured.Unstructured
		place  string
	}
	first := map[objectID]located{}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		fmt.Fprintf(hash, "%s\x00%d\x00", key, len(data[key]))
		hash.Write(data[key])
		read, err := manifest.ReadWithArrays(data[key])
		if err != nil {
			return Content{Reason: "InvalidManifest", Problem: fmt.Sprintf("key %q: %v", key, err)}
		}
		for _, found := range read.Objects {
			next := located{found.Unstructured, fmt.Sprintf("key %q, %s", key, found.Position())}
			id := objectIDOf(next.object)
			earlier, twice := first[id]
			switch {
			case !twice:
				first[id] = next
				objects = append(objects, next.object)
			case !equality.Semantic.DeepEqual(earlier.object.Object, next.object.Object):
				return Content{Reason: "InvalidManifest", Problem: fmt.Sprintf("%s and %s both contain %s with different content; remove one", earlier.place, next.place, id)}
			}
		}
	}
	if len(objects) == 0 {
		return Content{Reason: "InvalidManifest", Problem: "it contains no manifests"}
	}
	slices.SortStableFunc(objects, func(a, b *unstructured.Unstructured) int { return cmp.Compare(applyOrder(a), applyOrder(b)) })
	return Content{Objects: objects, Hash: "sha256:" + hex.EncodeToString(hash.Sum(nil))}
}

// objectID identifies an object in a workload cluster, independent of the API version.
type objectID struct {
	kind            schema.GroupKind
	namespace, name string
}

// objectIDOf defaults the namespace to "default", where such objects are created. For cluster-scoped kinds this
// makes no difference.
func objectIDOf(object *unstructured.Unstructured) objectID {
	return objectID{object.GroupVersionKind().GroupKind(), cmp.Or(object.GetNamespace(), metav1.NamespaceDefault), object.GetName()}
}

func (i objectID) String() string { return i.kind.Kind + " " + i.name }

// applyOrder applies dependencies first: namespaces, CRDs, accounts and RBAC, configuration, then the rest.
// Webhooks are last because they may refuse other objects.
func applyOrder(object *unstructured.Unstructured) int {
	switch object.GetKind() {
	case "Namespace":
		return 0
	case "CustomResourceDefinition":
		return 1
	case "ServiceAccount", "PriorityClass", "StorageClass":
		return 2
	case "ClusterRole", "Role":
		return 3
	case "ClusterRoleBinding", "RoleBinding":
		return 4
	case "ConfigMap", "Secret":
		return 5
	case "Service":
		return 6
	case "ValidatingWebhookConfiguration", "MutatingWebhookConfiguration", "APIService":
		return 9
	default:
		return 7
	}
}
