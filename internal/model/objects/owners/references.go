// SPDX-License-Identifier: Apache-2.0

// Package owners decides on the owner references that no creation sets: references in users' templates, and lost or outdated ones.
// See docs/adr/0077-owners-of-templates.md.
package owners

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const path = "/metadata/ownerReferences"

// ownKinds are the kinds outside the core group that own objects, and whose versions Slipway knows.
var ownKinds = []string{"KubeadmControlPlane", "KubeadmConfig", "ClusterResourceSet", "DockerMachinePool", "DevMachinePool"}

// ServedVersion returns the API version that a reference needs: the garbage collector cannot follow one that is no longer served.
// v1beta1 stays, because providers that write it would change it back.
func ServedVersion(reference metav1.OwnerReference) string {
	core := clusterv1.GroupVersion
	group, version, _ := strings.Cut(reference.APIVersion, "/")
	isOwnKind := group == core.Group || strings.HasSuffix(group, "."+core.Group) && slices.Contains(ownKinds, reference.Kind)
	if strings.HasPrefix(version, "v1alpha") && isOwnKind {
		return group + "/" + core.Version
	}
	return reference.APIVersion
}

// Renew corrects the API versions in the owner references of an object.
func Renew(kind schema.GroupVersionKind, object metav1.Object) []plan.Action {
	var operations []plan.PatchOperation
	for i, reference := range object.GetOwnerReferences() {
		if served := ServedVersion(reference); served != reference.APIVersion {
			operations = append(operations, isAt(i, reference.UID), plan.PatchOperation{Op: "replace", Path: fmt.Sprintf("%s/%d/apiVersion", path, i), Value: served})
		}
	}
	if len(operations) == 0 {
		return nil
	}
	return patch(kind, object, "it names its owner in an API version that is not served", operations...)
}

// Add appends an owner. An apply would remove the other owners that the same controller has added.
func Add(kind schema.GroupVersionKind, object metav1.Object, owner metav1.OwnerReference, reason string) []plan.Action {
	var operations []plan.PatchOperation
	if len(object.GetOwnerReferences()) == 0 {
		operations = []plan.PatchOperation{
			{Op: "test", Path: "/metadata/resourceVersion", Value: object.GetResourceVersion()}, {Op: "add", Path: path, Value: []any{}},
		}
	}
	return patch(kind, object, reason, append(operations, plan.PatchOperation{Op: "add", Path: path + "/-", Value: owner})...)
}

// Remove takes an owner from an object that has it.
func Remove(kind schema.GroupVersionKind, object metav1.Object, owner types.UID, reason string) []plan.Action {
	i := position(object, owner)
	if i < 0 {
		return nil
	}
	return patch(kind, object, reason, isAt(i, owner), plan.PatchOperation{Op: "remove", Path: fmt.Sprintf("%s/%d", path, i)})
}

// Decide puts an action that has failed last, so that an object which a webhook refuses does not hold up the others.
func Decide(actions []plan.Action, failure *plan.Failure) plan.Decision {
	if len(actions) == 0 {
		return plan.Converge("OwnersSet")
	}
	next := slices.IndexFunc(actions, failure.Of) + 1
	return plan.Act("SettingOwners", "", slices.Concat(actions[next:], actions[:next])...)
}

func position(object metav1.Object, owner types.UID) int {
	return slices.IndexFunc(object.GetOwnerReferences(), func(reference metav1.OwnerReference) bool { return reference.UID == owner })
}

func isAt(i int, owner types.UID) plan.PatchOperation {
	return plan.PatchOperation{Op: "test", Path: fmt.Sprintf("%s/%d/uid", path, i), Value: string(owner)}
}

func patch(kind schema.GroupVersionKind, object metav1.Object, reason string, operations ...plan.PatchOperation) []plan.Action {
	same := plan.PatchOperation{Op: "test", Path: "/metadata/uid", Value: string(object.GetUID())}
	return []plan.Action{plan.Patch{Ref: plan.RefTo(kind, object), Reason: reason, Operations: slices.Insert(operations, 0, same)}}
}
