// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// builtinName is the variable with values that describe the cluster.
const builtinName = "builtin"

// variables resolves the values of a class's variables. If inherited is not nil, the given values are overrides of these
// resolved ones.
func variables(class *clusterv1.ClusterClass, given []clusterv1.ClusterVariable, inherited map[string]any) (map[string]any, field.ErrorList) {
	written := map[string]clusterv1.JSON{}
	for _, variable := range given {
		written[variable.Name] = variable.Value
	}
	values := map[string]any{}
	maps.Copy(values, inherited)
	var errs field.ErrorList
	for i := range class.Spec.Variables {
		definition := class.Spec.Variables[i]
		value, isGiven := written[definition.Name]
		if !isGiven && inherited != nil {
			continue
		}
		delete(written, definition.Name)
		resolved, ok, invalid := resolve(definition, value, isGiven)
		if errs = append(errs, invalid...); ok {
			values[definition.Name] = resolved
		}
	}
	for _, name := range slices.Sorted(maps.Keys(written)) {
		errs = append(errs, field.Invalid(field.NewPath(name), string(written[name].Raw), "the class has no such variable; "+definedNames(class)))
	}
	return values, errs
}

func resolve(definition clusterv1.ClusterClassVariable, value clusterv1.JSON, isGiven bool) (resolved any, ok bool, errs field.ErrorList) {
	path := field.NewPath(definition.Name)
	compiled, err := schemaOf(definition)
	if err != nil {
		return nil, false, field.ErrorList{field.Invalid(path, string(value.Raw), "the schema of the variable is invalid: "+err.Error())}
	}
	var decoded any
	if isGiven {
		if err := json.Unmarshal(value.Raw, &decoded); err != nil {
			return nil, false, field.ErrorList{field.Invalid(path, string(value.Raw), "not valid JSON: "+err.Error())}
		}
	}
	resolved, ok = compiled.applyDefaults(definition.Name, decoded, isGiven)
	if !ok {
		if definition.Required != nil && *definition.Required {
			errs = append(errs, field.Required(path, "the class requires this variable: set it in spec.topology.variables"))
		}
		return nil, false, errs
	}
	return resolved, true, compiled.validate(definition.Name, resolved)
}

// variablesError names each invalid variable with its value as the user wrote it.
func variablesError(class string, errs field.ErrorList, given []clusterv1.ClusterVariable) error {
	values := map[string]any{}
	for _, variable := range given {
		var value any
		if json.Unmarshal(variable.Value.Raw, &value) == nil {
			values[variable.Name] = value
		}
	}
	parts := make([]string, len(errs))
	for i, err := range errs {
		// The schema validator names the type instead of the value, and repeats the field.
		detail, _, _ := strings.Cut(strings.ReplaceAll(err.Detail, err.Field+" in body ", ""), `: "`)
		if detail == "" {
			detail = string(err.Type)
		}
		parts[i] = err.Field + ": " + detail
		if value, err := variableAt(values, err.Field); err == nil {
			if text, err := json.Marshal(value); err == nil {
				parts[i] = fmt.Sprintf("%s = %s: %s", errs[i].Field, shorten(string(text)), detail)
			}
		}
	}
	return fmt.Errorf("variables of ClusterClass %s: %s", class, strings.Join(parts, "; "))
}

func definedNames(class *clusterv1.ClusterClass) string {
	const most = 20
	names := make([]string, 0, len(class.Spec.Variables))
	for i := range class.Spec.Variables {
		names = append(names, class.Spec.Variables[i].Name)
	}
	switch {
	case len(names) == 0:
		return "it defines none"
	case len(names) > most:
		return fmt.Sprintf("it defines %s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	default:
		return "it defines " + strings.Join(names, ", ")
	}
}

// variableAt returns a value inside the variables by a path such as ports[0].number.
func variableAt(values map[string]any, path string) (any, error) {
	var current any = values
	rest := path
	for rest != "" {
		name := rest
		if end := strings.IndexAny(rest, ".["); end >= 0 {
			name, rest = rest[:end], rest[end:]
		} else {
			rest = ""
		}
		if name != "" {
			fields, ok := current.(map[string]any)
			if !ok {
				return nil, fmt.Errorf("variable %s: the value before .%s is no object", path, name)
			}
			if current, ok = fields[name]; !ok {
				return nil, fmt.Errorf("variable %s has no value: set it, or give it a default in the ClusterClass", path)
			}
		}
		var err error
		if current, rest, err = itemAt(current, path, rest); err != nil {
			return nil, err
		}
		rest = strings.TrimPrefix(rest, ".")
	}
	return current, nil
}

// itemAt follows indexes such as [0] at the start of rest.
func itemAt(current any, path, rest string) (any, string, error) {
	for strings.HasPrefix(rest, "[") {
		index := 0
		text, after, closed := strings.Cut(rest[1:], "]")
		if _, err := fmt.Sscanf(text, "%d", &index); err != nil || !closed || fmt.Sprint(index) != text {
			return nil, "", fmt.Errorf("variable %s: %q is no index: write it like ports[0]", path, "["+text)
		}
		items, ok := current.([]any)
		if !ok || index < 0 || index >= len(items) {
			return nil, "", fmt.Errorf("variable %s: there is no item [%d]", path, index)
		}
		current, rest = items[index], after
	}
	return current, rest, nil
}

func copyJSON(value any) any { return runtime.DeepCopyJSONValue(value) }
