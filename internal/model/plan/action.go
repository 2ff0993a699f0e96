// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"encoding/json"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
)

// Object is a Kubernetes object with metadata.
type Object interface {
	metav1.Object
	runtime.Object
}

// Ref identifies an object. Cluster is its workload cluster; empty for the management cluster.
type Ref struct {
	schema.GroupVersionKind
	Namespace, Name string
	UID             types.UID
	Cluster         types.NamespacedName
}

// RefTo returns the reference to an object in the management cluster.
func RefTo(kind schema.GroupVersionKind, object metav1.Object) Ref {
	return Ref{GroupVersionKind: kind, Namespace: object.GetNamespace(), Name: object.GetName(), UID: object.GetUID()}
}

func (r Ref) String() string {
	name := r.Name
	if r.Namespace != "" {
		name = r.Namespace + "/" + r.Name
	}
	if r.Cluster.Name != "" {
		return fmt.Sprintf("%s %s in cluster %s", r.Kind, name, r.Cluster)
	}
	return fmt.Sprintf("%s %s", r.Kind, name)
}

// Action is one write with all its values. The types are Create, Apply, Patch, Delete, Evict and Operate.
type Action interface {
	fmt.Stringer
	// Target returns the written object.
	Target() Ref
	// Verb returns the RBAC verb of the write, or "operate" for other systems.
	Verb() string
	// GetReason explains the action to people.
	GetReason() string

	sealed()
}

// Create creates an object. It also succeeds when the object exists with the same controller owner,
// because an earlier attempt created it. It fails when the existing object has another owner.
type Create struct {
	Object  *unstructured.Unstructured
	Cluster types.NamespacedName
	Reason  string
	// WithPrevious is set by Together.
	WithPrevious bool `json:",omitempty"`
}

// Apply states the fields that a controller owns, by server-side apply. Object has only these fields. The
// UID in its metadata is a precondition.
type Apply struct {
	Object *unstructured.Unstructured
	// Subresource is "" or "status".
	Subresource string
	// Aspect distinguishes applies by which one controller states different fields of one object at
	// different times. Each aspect has its own field manager. With a common one, each apply would remove
	// the fields of the others.
	Aspect string
	// MayCreate allows the apply to create the object.
	MayCreate bool
	Cluster   types.NamespacedName
	Reason    string
	// Secrets are texts in Object that the error of a refused request must not repeat.
	Secrets []string `json:"-"`
	// WithPrevious is set by Together.
	WithPrevious bool `json:",omitempty"`
}

// Patch is a JSON patch (RFC 6902). It needs at least one "test" operation as a precondition.
type Patch struct {
	Ref        Ref
	Operations []PatchOperation
	Takes      Loss `json:"-"`
	Reason     string
	// WithPrevious is set by Together.
	WithPrevious bool `json:",omitempty"`
}

// PatchOperation is one operation of a JSON patch.
type PatchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
	// Secret keeps the value out of logs, events and printed plans.
	Secret bool `json:"-"`
}

// Delete deletes the object with the UID in Ref, and no other object of the same name.
type Delete struct {
	Ref   Ref
	Takes Loss `json:"-"`
	// ResourceVersion is a precondition; may be empty. It is for unused objects, which may be in use again
	// when a delayed request arrives.
	ResourceVersion string
	// Immediately deletes a Pod without waiting for its kubelet.
	Immediately bool
	Reason      string
	// NoEvent omits the action from the events of the reconciled object.
	NoEvent bool
}

// Evict requests the eviction of the Pod with the UID in Ref. It also succeeds when a disruption budget
// refuses the eviction: the next plan reads the budgets and reports the one that blocks.
type Evict struct {
	Ref Ref
	// GracePeriodSeconds overrides the grace period of the Pod unless it is nil.
	GracePeriodSeconds *int64
	Reason             string
}

// Operate changes a system that is not a Kubernetes API, such as a container engine. System names the
// operator that carries out the operation.
type Operate struct {
	System    string
	Operation Operation
	Takes     Loss `json:"-"`
	Reason    string
	// NoEvent omits the action from the events of the reconciled object.
	NoEvent bool
}

// Operation describes one idempotent operation to an operator.
type Operation interface {
	fmt.Stringer
	// Target returns the object for which the operation is done.
	Target() Ref
}

func (Create) sealed()  {}
func (Apply) sealed()   {}
func (Patch) sealed()   {}
func (Delete) sealed()  {}
func (Evict) sealed()   {}
func (Operate) sealed() {}

// Verb implements Action.
func (Create) Verb() string { return "create" }

// Verb implements Action.
func (Apply) Verb() string { return "patch" }

// Verb implements Action.
func (Patch) Verb() string { return "patch" }

// Verb implements Action.
func (Delete) Verb() string { return "delete" }

// Verb implements Action.
func (Evict) Verb() string { return "evict" }

// Verb implements Action.
func (Operate) Verb() string { return "operate" }

// GetReason implements Action.
func (a Create) GetReason() string { return a.Reason }

// GetReason implements Action.
func (a Apply) GetReason() string { return a.Reason }

// GetReason implements Action.
func (a Patch) GetReason() string { return a.Reason }

// GetReason implements Action.
func (a Delete) GetReason() string { return a.Reason }

// GetReason implements Action.
func (a Evict) GetReason() string { return a.Reason }

// GetReason implements Action.
func (a Operate) GetReason() string { return a.Reason }

// Target implements Action.
func (a Create) Target() Ref { return unstructuredRef(a.Object, a.Cluster) }

// Target implements Action.
func (a Apply) Target() Ref { return unstructuredRef(a.Object, a.Cluster) }

// Target implements Action.
func (a Patch) Target() Ref { return a.Ref }

// Target implements Action.
func (a Delete) Target() Ref { return a.Ref }

// Target implements Action.
func (a Evict) Target() Ref { return a.Ref }

// Target implements Action.
func (a Operate) Target() Ref { return a.Operation.Target() }

func (a Create) String() string { return "create " + a.Target().String() }

func (a Apply) String() string {
	if a.Subresource != "" {
		return fmt.Sprintf("apply %s of %s", a.Subresource, a.Target())
	}
	return "apply " + a.Target().String()
}

func (a Patch) String() string { return a.describe(false) }

func (a Patch) describe(withVariables bool) string {
	var parts []string
	for _, operation := range a.Operations {
		if operation.Op == "test" {
			continue
		}
		value := ""
		switch {
		case operation.Secret, operation.Value != nil && a.Ref.Kind == "Secret" && a.Ref.Group == "" && !strings.HasPrefix(operation.Path, "/metadata"):
			value = " " + Redacted
		case operation.Value != nil:
			raw, err := json.Marshal(operation.Value)
			var plain any
			if err != nil {
				raw = []byte(Redacted)
			} else if !withVariables && json.Unmarshal(raw, &plain) == nil {
				if shown := patchValue(a.Ref, operation.Path, plain); !equalValues(shown, plain) {
					raw, _ = json.Marshal(shown) // decoded from JSON
				}
			}
			value = " " + truncate(string(raw))
		}
		parts = append(parts, operation.Op+" "+operation.Path+value)
	}
	return fmt.Sprintf("patch %s: %s", a.Ref, strings.Join(parts, "; "))
}

// truncate shortens a text for logs and events.
func truncate(text string) string {
	const limit = 300
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + fmt.Sprintf(" ... (%d bytes)", len(text))
}

func (a Delete) String() string { return "delete " + a.Ref.String() }

func (a Evict) String() string { return "evict " + a.Ref.String() }

func (a Operate) String() string { return a.System + ": " + a.Operation.String() }

func unstructuredRef(object *unstructured.Unstructured, cluster types.NamespacedName) Ref {
	ref := RefTo(object.GroupVersionKind(), object)
	ref.Cluster = cluster
	return ref
}
