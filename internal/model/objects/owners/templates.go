// SPDX-License-Identifier: Apache-2.0

package owners

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// maxOwners limits the size of a template that a whole fleet uses. The other users follow when owners leave.
const maxOwners = 64

// ClaimTemplates makes a Cluster or a ClusterClass an owner of the templates that it uses. A paused one claims only templates that
// would otherwise be deleted with another one. A move sets the owners of its objects itself.
func ClaimTemplates(kind schema.GroupVersionKind, user metav1.Object, paused bool, templates []*contract.Object) []plan.Action {
	if user.GetDeletionTimestamp() != nil || paused && isMoving(user) {
		return nil
	}
	var actions []plan.Action
	seen := map[types.UID]bool{}
	for _, template := range templates {
		switch present := template.GetOwnerReferences(); {
		case seen[template.GetUID()], !strings.HasSuffix(template.GetKind(), "Template"), template.GetDeletionTimestamp() != nil, isMoving(template):
		case position(template, user.GetUID()) >= 0:
			if !paused {
				actions = append(actions, Renew(template.GroupVersionKind(), template)...)
			}
		case len(present) < maxOwners && (!paused || slices.ContainsFunc(present, isUser)):
			reason := fmt.Sprintf("%s %s uses it", kind.Kind, user.GetName())
			actions = append(actions, Add(template.GroupVersionKind(), template, *plan.OwnerReference(kind, user, false), reason)...)
		}
		seen[template.GetUID()] = true
	}
	return actions
}

// Fingerprint covers the fields of a template that ClaimTemplates reads.
func Fingerprint[T metav1.Object](template T) string {
	text := fmt.Append(nil, template.GetDeletionTimestamp() != nil, isMoving(template))
	for _, owner := range template.GetOwnerReferences() {
		text = fmt.Appendln(text, owner.APIVersion, owner.Kind, owner.UID)
	}
	return string(text)
}

func isMoving(object metav1.Object) bool {
	return object.GetAnnotations()[clusterv1.MoveAnnotation] != ""
}

func isUser(owner metav1.OwnerReference) bool {
	return owner.Kind == clusterv1.ClusterKind || owner.Kind == clusterv1.ClusterClassKind
}

// MachineTemplateOf returns the reference of a control plane to the template of its machines, in both contract versions.
func MachineTemplateOf(controlPlane *unstructured.Unstructured) contract.Ref {
	reference, found, _ := unstructured.NestedFieldNoCopy(controlPlane.Object, "spec", "machineTemplate", "spec", "infrastructureRef")
	if !found {
		reference, _, _ = unstructured.NestedFieldNoCopy(controlPlane.Object, "spec", "machineTemplate", "infrastructureRef")
	}
	fields, _ := reference.(map[string]any)
	text := func(name string) string {
		value, _ := fields[name].(string)
		return value
	}
	group := text("apiGroup")
	if version := text("apiVersion"); version != "" {
		group, _, _ = strings.Cut(version, "/")
	}
	return contract.Ref{APIGroup: group, Kind: text("kind"), Name: text("name")}
}
