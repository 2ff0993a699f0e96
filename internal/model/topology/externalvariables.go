// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"fmt"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// InlineVariables is the origin of the variables in the spec of a class.
const InlineVariables = "inline"

// Discovered are the variables that extensions define, by the names of their patches.
type Discovered map[string][]clusterv1.ClusterClassVariable

// HasExternalPatches reports whether a patch of the class names an extension.
func HasExternalPatches(class *clusterv1.ClusterClass) bool {
	return slices.ContainsFunc(class.Spec.Patches, func(patch clusterv1.ClusterClassPatch) bool { return patch.External != nil })
}

// DiscoverVariables asks the extensions of a class for their variables. All definitions of a name must be equal.
func DiscoverVariables(class *clusterv1.ClusterClass, ask hooks.Asker) (Discovered, error) {
	const maxVariables, maxName = 1000, 256 // the limits of the status
	found, defined := Discovered{}, map[string]clusterv1.ClusterClassVariable{}
	for _, variable := range class.Spec.Variables {
		defined[variable.Name] = variable
	}
	for _, patch := range class.Spec.Patches {
		if patch.External == nil || patch.External.DiscoverVariablesExtension == "" {
			continue
		}
		handler, request := patch.External.DiscoverVariablesExtension, hooks.DiscoverVariablesRequest{Settings: patch.External.Settings}
		response, err := hooks.Ask[hooks.DiscoverVariablesResponse](ask, hooks.DiscoverVariables, handler, class.Namespace, request)
		if err != nil {
			return nil, patchError(class, patch.Name, err)
		}
		for _, variable := range response.Variables {
			variable.Required = cmp.Or(variable.Required, new(false))
			other, exists := defined[variable.Name]
			defined[variable.Name] = variable
			switch {
			case len(defined) > maxVariables:
				err = fmt.Errorf("with extension %s, it has more than %d variables", handler, maxVariables)
			case variable.Name == "" || len(variable.Name) > maxName || hooks.Text(variable.Name) != variable.Name || found.defines(patch.Name, variable.Name):
				err = fmt.Errorf("extension %s defines a variable with the invalid or repeated name %q", handler, hooks.Text(variable.Name))
			case exists && !sameDefinition(other, variable):
				err = fmt.Errorf("extension %s defines variable %s differently than the class or another extension: make them equal", handler, variable.Name)
			}
			if err != nil {
				return nil, patchError(class, patch.Name, err)
			}
			found[patch.Name] = append(found[patch.Name], variable)
		}
		// The order of an answer may be random.
		slices.SortFunc(found[patch.Name], func(a, b clusterv1.ClusterClassVariable) int { return cmp.Compare(a.Name, b.Name) })
	}
	return found, nil
}

// sameDefinition ignores the order of the fields in defaults and examples.
func sameDefinition(a, b clusterv1.ClusterClassVariable) bool {
	left, errLeft := toFields(a)
	right, errRight := toFields(b)
	return errLeft == nil && errRight == nil && sameJSON(left, right)
}

func (d Discovered) defines(patch, name string) bool {
	return slices.ContainsFunc(d[patch], func(variable clusterv1.ClusterClassVariable) bool { return variable.Name == name })
}

// AddTo returns a class whose spec also has the discovered variables. It shares its other fields with the argument.
func (d Discovered) AddTo(class *clusterv1.ClusterClass) *clusterv1.ClusterClass {
	if len(d) == 0 {
		return class
	}
	all := slices.Clone(class.Spec.Variables)
	for _, patch := range class.Spec.Patches {
		for _, variable := range d[patch.Name] {
			if !slices.ContainsFunc(all, func(other clusterv1.ClusterClassVariable) bool { return other.Name == variable.Name }) {
				all = append(all, variable)
			}
		}
	}
	whole := *class
	whole.Spec.Variables = all
	return &whole
}

// ReportedVariables returns the result of the last discovery from the status of a class.
func ReportedVariables(class *clusterv1.ClusterClass) Discovered {
	found := Discovered{}
	for _, variable := range class.Status.Variables {
		for _, d := range variable.Definitions {
			if d.From != InlineVariables {
				found[d.From] = append(found[d.From], clusterv1.ClusterClassVariable{
					Name: variable.Name, Required: d.Required, DeprecatedV1Beta1Metadata: d.DeprecatedV1Beta1Metadata, Schema: d.Schema,
				})
			}
		}
	}
	return found
}

// VariablesOf returns the variables that users of a class can set, for commands.
func VariablesOf(class *clusterv1.ClusterClass) []clusterv1.ClusterClassVariable {
	return ReportedVariables(class).AddTo(class).Spec.Variables
}
