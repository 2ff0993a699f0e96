// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// Declaration is a controller without its Go types. RBAC rules and the dependency graph are generated from it.
type Declaration struct {
	Name    string
	Kind    schema.GroupVersionKind
	Inputs  []Input
	Outputs []Output
}

// Declare returns the declaration of a controller.
func Declare[Snapshot, Status any](c Controller[Snapshot, Status]) Declaration {
	return Declaration{Name: c.Name, Kind: c.Kind, Inputs: c.Inputs, Outputs: c.Outputs}
}

type groupResource struct{ group, resource string }

// PolicyRules returns the minimal RBAC rules of the controllers in the management cluster.
func PolicyRules(scheme *runtime.Scheme, declarations ...Declaration) ([]rbacv1.PolicyRule, error) {
	verbs := map[groupResource]map[string]bool{}
	allow := func(group, resource string, granted ...string) {
		key := groupResource{group, resource}
		if verbs[key] == nil {
			verbs[key] = map[string]bool{}
		}
		for _, verb := range granted {
			verbs[key][verb] = true
		}
	}
	allow(crdKind.Group, "customresourcedefinitions", "get", "list", "watch")
	allow("events.k8s.io", "events", "create", "patch")
	for _, declaration := range declarations {
		for _, input := range declaration.Inputs {
			if err := addInputRules(scheme, input, allow); err != nil {
				return nil, fmt.Errorf("controller %s: %w", declaration.Name, err)
			}
		}
		for _, output := range declaration.Outputs {
			if err := addOutputRules(output, allow); err != nil {
				return nil, fmt.Errorf("controller %s: %w", declaration.Name, err)
			}
		}
		// Created objects have owner references with blockOwnerDeletion. The admission plug-in
		// OwnerReferencesPermissionEnforcement requires this permission for them.
		allow(declaration.Kind.Group, resourceOf(declaration.Kind.GroupKind())+"/finalizers", "update")
	}
	keys := slices.SortedFunc(maps.Keys(verbs), func(a, b groupResource) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.resource, b.resource))
	})
	rules := make([]rbacv1.PolicyRule, 0, len(keys))
	for _, key := range keys {
		rules = append(rules, rbacv1.PolicyRule{
			APIGroups: []string{key.group}, Resources: []string{key.resource}, Verbs: slices.Sorted(maps.Keys(verbs[key])),
		})
	}
	return rules, nil
}

func addInputRules(scheme *runtime.Scheme, input Input, allow func(group, resource string, verbs ...string)) error {
	switch {
	case input.Workload || input.source != nil:
		return nil
	case input.object != nil:
		kind, err := apiutil.GVKForObject(input.object, scheme)
		if err != nil {
			return fmt.Errorf("find the kind of input %T: %w", input.object, err)
		}
		if input.Uncached {
			allow(kind.Group, resourceOf(kind.GroupKind()), "get")
		} else {
			allow(kind.Group, resourceOf(kind.GroupKind()), "get", "list", "watch")
		}
	default:
		return addRoleRules(input.Role, allow, "get", "list", "watch")
	}
	return nil
}

func addOutputRules(output Output, allow func(group, resource string, verbs ...string)) error {
	if output.Workload || output.System != "" {
		return nil
	}
	for _, verb := range output.Verbs {
		verb, subresource, _ := strings.Cut(verb, " ")
		suffix := ""
		if subresource != "" {
			suffix = "/" + subresource
		}
		granted := []string{verb}
		if verb == "create" {
			// When an object already exists, the engine reads its owner.
			granted = append(granted, "get")
		}
		if output.Role == "" {
			allow(output.Kind.Group, resourceOf(output.Kind)+suffix, granted...)
			continue
		}
		if err := addRoleRules(output.Role, allow, granted...); err != nil {
			return err
		}
	}
	return nil
}

// addRoleRules covers the conventional group of a role, and the kinds of the built-in provider that has a group of its own.
func addRoleRules(role string, allow func(group, resource string, verbs ...string), verbs ...string) error {
	group, err := contract.ProviderGroup(role)
	if err != nil {
		return err
	}
	allow(group, "*", verbs...)
	if strings.HasPrefix(role, "Infra") {
		for _, resource := range []string{"hostclusters", "hostclustertemplates", "hostmachines", "hostmachinetemplates"} {
			allow(hostsv1.GroupVersion.Group, resource, verbs...)
		}
	}
	return nil
}

func resourceOf(kind schema.GroupKind) string {
	resource, _, _ := strings.Cut(contract.CRDName(kind), ".")
	return resource
}

// DependencyGraph returns a Mermaid graph of the controllers and the kinds that they read and write.
func DependencyGraph(scheme *runtime.Scheme, declarations ...Declaration) string {
	var out strings.Builder
	out.WriteString("flowchart LR\n")
	for _, declaration := range declarations {
		fmt.Fprintf(&out, "  %s([%s])\n", declaration.Name, declaration.Name)
		reads := map[string]bool{}
		for _, input := range declaration.Inputs {
			name := input.Role
			if input.object != nil {
				kind, err := apiutil.GVKForObject(input.object, scheme)
				if err != nil {
					continue
				}
				name = kind.Kind
			} else if input.Workload {
				name = "workload " + input.Kind.Kind
			}
			reads[name] = true
		}
		for _, name := range slices.Sorted(maps.Keys(reads)) {
			fmt.Fprintf(&out, "  %s[%s] --> %s\n", graphNode(name), name, declaration.Name)
		}
		for _, line := range outputEdges(declaration) {
			out.WriteString(line)
		}
	}
	return out.String()
}

func outputEdges(declaration Declaration) []string {
	writes := map[string][]string{}
	for _, output := range declaration.Outputs {
		name := output.Kind.Kind
		switch {
		case output.System != "":
			name = output.System
		case output.Role != "":
			name = output.Role
		}
		if output.Workload {
			name = "workload " + name
		}
		writes[name] = append(writes[name], output.Verbs...)
	}
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(writes)) {
		verbs := writes[name]
		slices.Sort(verbs)
		lines = append(lines, fmt.Sprintf("  %s -- %s --> %s[%s]\n", declaration.Name, strings.Join(slices.Compact(verbs), ", "), graphNode(name), name))
	}
	return lines
}

func graphNode(name string) string { return "k_" + strings.ReplaceAll(name, " ", "_") }
