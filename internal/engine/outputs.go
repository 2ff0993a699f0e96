// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// Output is a kind of writes that a controller may plan.
type Output struct {
	// Kind of the written objects. For the kinds of providers it is empty and Role is set.
	Kind schema.GroupKind
	Role string
	// Verbs are create, patch, delete and evict; "patch status" is the patch of a subresource.
	Verbs []string
	// Workload outputs are written to workload clusters.
	Workload bool
	// System names the operator that carries out Operate actions.
	System string
}

// Writes allows writes to a kind in the management cluster.
func Writes(kind schema.GroupVersionKind, verbs ...string) Output {
	return Output{Kind: kind.GroupKind(), Verbs: verbs}
}

// WritesContract allows writes to the provider kinds that have a contract role.
func WritesContract(role string, verbs ...string) Output { return Output{Role: role, Verbs: verbs} }

// WritesWorkload allows writes to a kind in workload clusters.
func WritesWorkload(kind schema.GroupVersionKind, verbs ...string) Output {
	return Output{Kind: kind.GroupKind(), Verbs: verbs, Workload: true}
}

// WritesWorkloadAny allows writes to all kinds in workload clusters, for manifests of users.
func WritesWorkloadAny(verbs ...string) Output {
	return Output{Role: "any", Verbs: verbs, Workload: true}
}

// Operates allows operations in another system.
func Operates(system string) Output { return Output{System: system, Verbs: []string{"operate"}} }

// declaresOutput reports whether the outputs allow an action. hasRole reports whether a kind was
// resolved as a provider kind with a role.
func declaresOutput(outputs []Output, action plan.Action, hasRole func(role string, kind schema.GroupKind) bool) bool {
	if operate, ok := action.(plan.Operate); ok {
		return slices.ContainsFunc(outputs, func(o Output) bool { return o.System == operate.System })
	}
	target := action.Target()
	kind, verb, workload := target.GroupKind(), action.Verb(), target.Cluster.Name != ""
	if apply, ok := action.(plan.Apply); ok && apply.Subresource != "" {
		verb = "patch " + apply.Subresource
	}
	return slices.ContainsFunc(outputs, func(o Output) bool {
		if o.System != "" || o.Workload != workload || !slices.Contains(o.Verbs, verb) {
			return false
		}
		if o.Role == "any" {
			return true
		}
		if o.Role != "" {
			return hasRole(o.Role, kind)
		}
		return o.Kind == kind
	})
}
