// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"math"
	"slices"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// OldVersion returns the definition of v1beta1 for one of Slipway's CRDs; nil if the kind does not have that version.
//
// Its schema checks little more than types. The admission webhook applies the rules of v1beta2 to the converted object,
// so that each rule exists once.
func OldVersion(crd *apiextensionsv1.CustomResourceDefinition) *apiextensionsv1.CustomResourceDefinitionVersion {
	form := forms[crd.Spec.Names.Kind]
	if form == nil {
		return nil
	}
	stored := storedVersion(crd)
	old := stored.DeepCopy()
	old.Name, old.Storage, old.Deprecated = Old, false, true
	old.DeprecationWarning = new(crd.Spec.Group + "/" + Old + " " + crd.Spec.Names.Kind + " is deprecated; use " + crd.Spec.Group + "/" + Stored)
	root := form.schema(*old.Schema.OpenAPIV3Schema)
	changes := form.changes("", "")
	relax(&root, "", changes)
	root.Description = "Deprecated. " + Stored + " describes the fields."
	if stored.Subresources != nil && stored.Subresources.Scale != nil {
		keepReplicaRules(&root, stored.Schema.OpenAPIV3Schema)
	}
	old.Schema.OpenAPIV3Schema = &root
	for i, column := range old.AdditionalPrinterColumns {
		old.AdditionalPrinterColumns[i].JSONPath = "." + oldPath(changes, strings.TrimPrefix(column.JSONPath, "."))
	}
	return old
}

func storedVersion(crd *apiextensionsv1.CustomResourceDefinition) *apiextensionsv1.CustomResourceDefinitionVersion {
	return &crd.Spec.Versions[slices.IndexFunc(crd.Spec.Versions, func(v apiextensionsv1.CustomResourceDefinitionVersion) bool { return v.Name == Stored })]
}

// relax removes the rules and defaults, and the bounds that refuse empty values.
func relax(schema *props, path string, changes []change) {
	schema.XValidations, schema.Default, schema.Required, schema.Description = nil, nil, nil, ""
	schema.MinItems, schema.MinProperties, schema.Minimum = nil, nil, nil
	if schema.Pattern != durationPattern {
		schema.MinLength = nil
	}
	// References are atomic in v1beta2. Here an apply without the namespace would then count as a change each time.
	if _, isReference := schema.Properties["fieldPath"]; isReference {
		schema.XMapType = nil
	}
	// Published templates have "matchLabels: null".
	schema.Nullable = schema.Nullable || strings.HasSuffix(path, ".matchLabels")
	if i := slices.IndexFunc(changes, func(c change) bool { return c.old == path }); i >= 0 {
		schema.Description = changes[i].describe("This field")
	}
	for name, property := range schema.Properties {
		relax(&property, join(path, name), changes)
		schema.Properties[name] = property
	}
	if schema.Items != nil {
		relax(schema.Items.Schema, path+"[]", changes)
		schema.Items.Schema.Required = schema.XListMapKeys
	}
	if schema.AdditionalProperties != nil && schema.AdditionalProperties.Schema != nil {
		relax(schema.AdditionalProperties.Schema, path+"{}", changes)
	}
}

// keepReplicaRules copies the rules for spec.replicas. A write to the scale subresource passes the schema of its version,
// but the webhook would see only the number.
func keepReplicaRules(old, stored *props) {
	spec := old.Properties["spec"]
	spec.Properties["replicas"] = stored.Properties["spec"].Properties["replicas"]
	renamed := strings.NewReplacer("?rollout.?strategy", "?rolloutStrategy", "rollout.strategy", "rolloutStrategy")
	for _, rule := range stored.Properties["spec"].XValidations {
		if strings.Contains(rule.Rule, "self.replicas") {
			rule.Rule, rule.Message = renamed.Replace(rule.Rule), renamed.Replace(rule.Message)
			spec.XValidations = append(spec.XValidations, rule)
		}
	}
	old.Properties["spec"] = spec
}

// fitsAt reports whether a schema has a field at the path of a kept value, and the value has its type.
func fitsAt(schema *props, path []string, value any) bool {
	for _, element := range path {
		if schema.XPreserveUnknownFields != nil {
			return true
		}
		schema = schemaOf(schema, element)
		if schema == nil {
			return false
		}
	}
	return value == nil || fits(schema, value)
}

// schemaOf returns the schema of a field or an item; nil if there is none.
func schemaOf(parent *props, element string) *props {
	if property, found := parent.Properties[element]; found {
		return &property
	}
	if parent.Items != nil && isItem(element) {
		return parent.Items.Schema
	}
	if parent.AdditionalProperties != nil {
		return parent.AdditionalProperties.Schema
	}
	return nil
}

// fits reports whether Go clients can decode a value as the type of the schema.
func fits(schema *props, value any) bool {
	if schema == nil || schema.XPreserveUnknownFields != nil {
		return schema != nil
	}
	switch value := value.(type) {
	case bool:
		return schema.Type == "boolean"
	case int64:
		return (schema.Type == "integer" || schema.XIntOrString) && (schema.Format == "int64" || value >= math.MinInt32 && value <= math.MaxInt32)
	case string:
		var err error
		if schema.Pattern == durationPattern {
			_, err = time.ParseDuration(value)
		} else if schema.Format == "date-time" {
			_, err = time.Parse(time.RFC3339, value)
		}
		return err == nil && (schema.Type == "string" || schema.XIntOrString)
	case []any:
		return schema.Items != nil && !slices.ContainsFunc(value, func(item any) bool { return !fits(schema.Items.Schema, item) })
	case object:
		for name, inner := range value {
			if !fits(schemaOf(schema, name), inner) {
				return false
			}
		}
		return schema.Type == "object"
	}
	return false
}
