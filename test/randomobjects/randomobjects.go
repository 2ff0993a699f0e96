// SPDX-License-Identifier: Apache-2.0

// Package randomobjects makes random objects from the schema of a CRD, for tests of conversions.
package randomobjects

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

var durationName = regexp.MustCompile(`(Timeout|Period|^timeout(ForControlPlane)?|^ttl)$`)

// Generator makes objects that have the types and the required fields of a schema. It ignores patterns and rules.
type Generator struct {
	Random *rand.Rand
	// Density is the share of the optional fields that are set.
	Density float64
	// Empty also makes empty strings, lists and maps, zeros and false.
	Empty bool
}

// Object returns an object in the namespace "default".
func (g Generator) Object(crd *apiextensionsv1.CustomResourceDefinition, version *apiextensionsv1.CustomResourceDefinitionVersion) *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: g.fields(version.Schema.OpenAPIV3Schema)}
	object.Object["metadata"] = map[string]any{"name": g.word(), "namespace": "default", "labels": map[string]any{"a": g.word()}}
	if g.Random.IntN(2) == 0 {
		object.SetAnnotations(map[string]string{"note": g.word()})
	}
	object.SetAPIVersion(crd.Spec.Group + "/" + version.Name)
	object.SetKind(crd.Spec.Names.Kind)
	return object
}

func (g Generator) word() string { return fmt.Sprintf("w%06d", g.Random.IntN(1_000_000)) }

func (g Generator) fields(schema *apiextensionsv1.JSONSchemaProps) map[string]any {
	fields := map[string]any{}
	names := slices.Sorted(maps.Keys(schema.Properties))
	for i, name := range names {
		if slices.Contains(schema.Required, name) || g.Random.Float64() < g.Density || !g.Empty && len(fields) == 0 && i == len(names)-1 {
			fields[name] = g.value(name, new(schema.Properties[name]))
		}
	}
	if schema.AdditionalProperties != nil && schema.AdditionalProperties.Schema != nil {
		for range g.count() {
			fields[g.word()] = g.value("", schema.AdditionalProperties.Schema)
		}
	}
	return fields
}

func (g Generator) count() int {
	if g.Empty {
		return g.Random.IntN(3)
	}
	return 1 + g.Random.IntN(2)
}

func (g Generator) value(name string, schema *apiextensionsv1.JSONSchemaProps) any {
	empty := g.Empty && g.Random.IntN(4) == 0
	switch {
	case len(schema.Enum) > 0:
		var choice any
		_ = json.Unmarshal(schema.Enum[g.Random.IntN(len(schema.Enum))].Raw, &choice) // part of a parsed CRD
		return choice
	case schema.XPreserveUnknownFields != nil && len(schema.Properties) == 0:
		return g.anyValue(name)
	case schema.Type == "object":
		return g.fields(schema)
	case schema.Type == "array":
		items := []any{}
		for range g.count() {
			items = append(items, g.value(name, schema.Items.Schema))
		}
		return items
	case schema.Type == "boolean":
		return !empty
	case empty && schema.Type == "integer":
		return int64(0)
	case schema.Type == "integer" || schema.XIntOrString:
		return int64(1 + g.Random.IntN(90))
	case schema.Format == "date-time":
		return time.Unix(1_700_000_000+g.Random.Int64N(1e6), 0).UTC().Format(time.RFC3339)
	case schema.Format == "byte":
		return base64.StdEncoding.EncodeToString([]byte(g.word()))
	case name == "startupDuration" || name == "bootstrapTimeout":
		return "1m0s"
	case durationName.MatchString(name):
		return []string{"5m", "90s", "1h0m0s", "0s", "10m0s", "1.5h"}[g.Random.IntN(6)]
	case empty && name != "name":
		return ""
	case name == "apiVersion":
		return g.word() + ".example.com/" + []string{"v1beta1", "v1alpha3"}[g.Random.IntN(2)]
	case name == "namespace":
		return "default"
	case name == "token":
		return "abcdef.0123456789abcdef"
	default:
		return g.word()
	}
}

// anyValue returns a value for a field without a schema. Some of these are nested schemas of variables.
func (g Generator) anyValue(name string) any {
	nested := map[string]any{"type": "string"}
	switch name {
	case "allOf", "anyOf", "oneOf":
		return []any{nested}
	case "properties":
		return map[string]any{g.word(): nested}
	default:
		return nested
	}
}
