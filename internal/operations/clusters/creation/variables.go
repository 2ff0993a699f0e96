// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"encoding/json"
	"strconv"
	"strings"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations"
)

// ReplicasValue is a short form for the number of workers, unless the class has a variable of this name.
const ReplicasValue = "replicas"

// VariableValues parses the flags --set. Values have the types of the class's schemas: a version such as 1.30 stays text where
// the schema wants a string. Errors contain no values, which may be secret.
func VariableValues(class *clusterv1.ClusterClass, given []string) ([]clusterv1.ClusterVariable, error) {
	return SetVariables(class, nil, given)
}

// SetVariables is VariableValues for a Cluster with variables. Other variables and fields keep their values.
func SetVariables(class *clusterv1.ClusterClass, present []clusterv1.ClusterVariable, given []string) ([]clusterv1.ClusterVariable, error) {
	values, isSet := map[string]any{}, map[string]bool{}
	var order []string
	for _, variable := range present {
		values[variable.Name], order = decoded(variable.Value), append(order, variable.Name)
	}
	for _, one := range given {
		path, text, found := strings.Cut(one, "=")
		if !found || path == "" {
			return nil, operations.UsageErrorf("--set: write it as NAME=VALUE, such as cpu=4")
		}
		names := strings.Split(path, ".")
		schema, known := SchemaAt(class, names)
		if !known {
			return nil, operations.UsageErrorf("--set: ClusterClass %s has no variable %s; it has: %s", class.Name, path, variableNames(class))
		}
		var value any = text
		if schema.Type != "string" {
			parsed, err := manifest.ReadValue([]byte(text))
			if err != nil {
				return nil, operations.UsageErrorf("--set %s: the value is not valid YAML or JSON; write a list as [a, b] and an object as {a: b}, with quotes around other text", path)
			}
			value = withTypes(parsed, schema)
		}
		if len(names) == 1 && isSet[path] {
			return nil, operations.UsageErrorf("--set %s: the variable is set twice", path)
		}
		isSet[names[0]] = true
		if _, exists := values[names[0]]; !exists {
			order = append(order, names[0])
		}
		if !setValue(values, names, value) {
			return nil, operations.UsageErrorf("--set %s: another value for %s excludes this one", path, names[0])
		}
	}
	variables := make([]clusterv1.ClusterVariable, len(order))
	for i, name := range order {
		text, err := json.Marshal(values[name])
		if err != nil {
			return nil, err
		}
		variables[i] = clusterv1.ClusterVariable{Name: name, Value: clusterv1.JSON{Raw: text}}
	}
	return variables, nil
}

// withTypes gives the unquoted parts of a value the types of their schemas. Text that does not fit stays text, which the
// validation then refuses.
func withTypes(value any, schema clusterv1.JSONSchemaProps) any {
	switch value := value.(type) {
	case map[string]any:
		for name, inner := range value {
			field, exists := schema.Properties[name]
			if !exists {
				field = ptr.Deref(schema.AdditionalProperties, field)
			}
			value[name] = withTypes(inner, field)
		}
	case []any:
		for i, inner := range value {
			value[i] = withTypes(inner, ptr.Deref(schema.Items, clusterv1.JSONSchemaProps{}))
		}
	case manifest.Unquoted:
		return scalarWithType(string(value), schema)
	}
	return value
}

func scalarWithType(text string, schema clusterv1.JSONSchemaProps) any {
	// JSON keeps all digits of a large integer.
	converted, _ := yaml.YAMLToJSON([]byte(operations.WithoutLeadingZeros(text)))
	guess := string(converted)
	_, notNumber := strconv.ParseFloat(guess, 64)
	isBoolean := guess == "true" || guess == "false"
	switch {
	case schema.Type == "boolean" && isBoolean,
		(schema.Type == "integer" || schema.Type == "number") && notNumber == nil,
		ptr.Deref(schema.XIntOrString, false) && notNumber == nil && !strings.ContainsAny(text, ".eE"),
		schema.Type == "" && (isBoolean || notNumber == nil) && guess == text:
		return json.RawMessage(converted)
	}
	return text
}

// SchemaAt returns the schema of a variable or of a field in it.
func SchemaAt(class *clusterv1.ClusterClass, names []string) (schema clusterv1.JSONSchemaProps, known bool) {
	for _, variable := range topology.VariablesOf(class) {
		if variable.Name != names[0] {
			continue
		}
		schema, known = variable.Schema.OpenAPIV3Schema, true
		for _, name := range names[1:] {
			field, exists := schema.Properties[name]
			switch {
			case exists:
				schema = field
			case schema.AdditionalProperties != nil:
				schema = *schema.AdditionalProperties
			default:
				return schema, false
			}
		}
	}
	return schema, known
}

func setValue(values map[string]any, names []string, value any) bool {
	for _, name := range names[:len(names)-1] {
		below, isMap := values[name].(map[string]any)
		if _, exists := values[name]; exists && !isMap {
			return false
		}
		if below == nil {
			below = map[string]any{}
			values[name] = below
		}
		values = below
	}
	values[names[len(names)-1]] = value
	return true
}

func variableNames(class *clusterv1.ClusterClass) string {
	var names []string
	for _, variable := range topology.VariablesOf(class) {
		names = append(names, variable.Name)
	}
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}
