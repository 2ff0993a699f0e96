// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/disclosure"
)

// Field is a variable of a class, or a field in one, for a form.
type Field struct {
	// Path is the NAME in NAME=VALUE.
	Path        string   `json:"path"`
	Type        string   `json:"type"`
	Description string   `json:"description,omitempty"`
	Required    bool     `json:"required"`
	Choices     []string `json:"choices,omitempty"`
	Minimum     *int64   `json:"minimum,omitempty"`
	Maximum     *int64   `json:"maximum,omitempty"`
	Password    bool     `json:"password"`
	// Present is the value of the Cluster or else the default, without the parts that may be secret; empty for none.
	Present string `json:"present,omitempty"`
}

// Fields returns the fields of a class's variables, with the values of a Cluster.
func Fields(class *clusterv1.ClusterClass, values []clusterv1.ClusterVariable) (all []Field) {
	for _, variable := range topology.VariablesOf(class) {
		var value any
		if at := slices.IndexFunc(values, func(v clusterv1.ClusterVariable) bool { return v.Name == variable.Name }); at >= 0 {
			value = decoded(values[at].Value)
		}
		all = appendFields(all, variable.Name, variable.Schema.OpenAPIV3Schema, ptr.Deref(variable.Required, false), disclosure.IsPublic(class, variable.Name), value)
	}
	return all
}

func appendFields(all []Field, path string, schema clusterv1.JSONSchemaProps, required, public bool, value any) []Field {
	if value == nil && schema.Default != nil {
		value = decoded(*schema.Default)
	}
	// A path cannot contain every name. Such an object is one field, like a list.
	if names := slices.Sorted(maps.Keys(schema.Properties)); len(names) > 0 && !strings.ContainsAny(strings.Join(names, ""), ".=") {
		inner, _ := value.(map[string]any)
		for _, name := range names {
			all = appendFields(all, path+"."+name, schema.Properties[name], required && slices.Contains(schema.Required, name), public, inner[name])
		}
		return all
	}
	field := Field{
		Path: path, Type: schema.Type, Description: schema.Description, Required: required && value == nil,
		Minimum: schema.Minimum, Maximum: schema.Maximum, Password: schema.Format == "password",
	}
	for _, member := range schema.Enum {
		field.Choices = append(field.Choices, valueText(decoded(member)))
	}
	if schema.Type == "boolean" && field.Choices == nil {
		field.Choices = []string{"true", "false"}
	}
	switch {
	case value == nil:
	case field.Password:
		field.Present = plan.Redacted
	case public:
		field.Present = valueText(value)
	default:
		field.Present = valueText(plan.Redactor{EnumMembers: field.Choices}.Variable(value))
	}
	return append(all, field)
}

// WithDefaults puts the default of each missing object before the values for its fields. A form shows that default in the other
// fields, but it would not apply to an object that has a value.
func WithDefaults(class *clusterv1.ClusterClass, present []clusterv1.ClusterVariable, given []string) (all []string) {
	values := map[string]any{}
	for _, variable := range present {
		values[variable.Name] = decoded(variable.Value)
	}
	for _, one := range given {
		path, _, _ := strings.Cut(one, "=")
		names := strings.Split(path, ".")
		for end := 1; end < len(names); end++ {
			schema, _ := SchemaAt(class, names[:end])
			if _, exists, _ := unstructured.NestedFieldNoCopy(values, names[:end]...); !exists && schema.Default != nil {
				setValue(values, names[:end], decoded(*schema.Default))
				all = append(all, strings.Join(names[:end], ".")+"="+string(schema.Default.Raw))
			}
		}
	}
	return append(all, given...)
}

func decoded(stored clusterv1.JSON) (value any) {
	_ = utiljson.Unmarshal(stored.Raw, &value) // the server stores only JSON
	return value
}

func valueText(value any) string {
	if text, isText := value.(string); isText {
		return text
	}
	text, _ := json.Marshal(value) // it was decoded from JSON
	return string(text)
}
