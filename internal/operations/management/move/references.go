// SPDX-License-Identifier: Apache-2.0

package move

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/objects/effective"
)

// reference is a field of a spec that names another object.
type reference struct {
	Ref
	// group is empty if the field does not name it.
	group string
	field string
}

// referencesOf finds references by their form, because the contract does not list the fields of providers. A wrong guess names no
// object, or copies one too many.
func referencesOf(o *object) []reference {
	var found []reference
	var visit func(name string, value any)
	visit = func(name string, value any) {
		switch value := value.(type) {
		case string:
			if kind := kindOfField(name); kind != "" && value != "" {
				found = append(found, reference{Ref: Ref{kind, o.GetNamespace(), value}, field: name})
			}
		case []any:
			for _, item := range value {
				visit(name, item)
			}
		case map[string]any:
			if kind := cmp.Or(text(value, "kind"), kindOfField(name)); kind != "" && text(value, "name") != "" {
				version, _ := schema.ParseGroupVersion(text(value, "apiVersion")) // a text that is no version names no group
				ref := Ref{kind, cmp.Or(text(value, "namespace"), o.GetNamespace()), text(value, "name")}
				found = append(found, reference{Ref: ref, group: cmp.Or(text(value, "apiGroup"), version.Group), field: name})
			}
			for _, inner := range slices.Sorted(maps.Keys(value)) {
				visit(inner, value[inner])
			}
		}
	}
	visit("spec", o.Object["spec"])
	if is(o, clusterKind) {
		visit("secret", effective.Of(o).RegistriesSecret.Value)
	}
	return found
}

// kindOfField returns the kind that the name of a field implies, as in keySecret, dataSecretName or configMapRef.
func kindOfField(name string) string {
	name = strings.ToLower(name)
	switch {
	case name == "classref":
		return classKind.Kind
	case strings.Contains(name, "secret"):
		return secretKind.Kind
	case strings.Contains(name, "configmap"):
		return configMapKind.Kind
	}
	return ""
}

// isPart reports whether the referenced object belongs to the referring one, also before a controller has adopted it.
func (r reference) isPart() bool {
	return r.field == "infrastructureRef" || r.field == "controlPlaneRef" || r.field == "configRef"
}
