// SPDX-License-Identifier: Apache-2.0

package v1beta2

// ClusterClassVariable defines a variable. Clusters set its value, and patches use it.
type ClusterClassVariable struct {
	// name is the name of the variable. It must be an identifier of Go templates; builtin is reserved.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Name string `json:"name,omitempty"`

	// required makes Clusters without a value invalid, unless the schema has a default.
	// +required
	Required *bool `json:"required,omitempty"`

	// deprecatedV1Beta1Metadata is the metadata of the variable in API version v1beta1.
	// +optional
	DeprecatedV1Beta1Metadata ClusterClassVariableMetadata `json:"deprecatedV1Beta1Metadata,omitempty,omitzero"`

	// schema defines the valid values.
	// +required
	Schema VariableSchema `json:"schema,omitempty,omitzero"`
}

// ClusterClassVariableMetadata is the metadata of a variable.
//
// +kubebuilder:validation:MinProperties=1
type ClusterClassVariableMetadata struct {
	// labels can be used by clients to group variables.
	// +optional
	Labels map[string]string `json:"labels,omitempty"`

	// annotations hold information for clients.
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
}

// ClusterClassStatusVariable is a variable with all of its definitions.
type ClusterClassStatusVariable struct {
	// name is the name of the variable.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Name string `json:"name,omitempty"`

	// definitionsConflict is true if the definitions differ.
	// +optional
	DefinitionsConflict *bool `json:"definitionsConflict,omitempty"`

	// definitions are the definitions of the variable.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	Definitions []ClusterClassStatusVariableDefinition `json:"definitions,omitempty"`
}

// ClusterClassStatusVariableDefinition is one definition of a variable.
type ClusterClassStatusVariableDefinition struct {
	// from is inline for variables of the spec, or the name of the patch whose extension defines the variable.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	From string `json:"from,omitempty"`

	// required makes Clusters without a value invalid, unless the schema has a default.
	// +required
	Required *bool `json:"required,omitempty"`

	// deprecatedV1Beta1Metadata is the metadata of the variable in API version v1beta1.
	// +optional
	DeprecatedV1Beta1Metadata ClusterClassVariableMetadata `json:"deprecatedV1Beta1Metadata,omitempty,omitzero"`

	// schema defines the valid values.
	// +required
	Schema VariableSchema `json:"schema,omitempty,omitzero"`
}

// VariableSchema defines the valid values of a variable.
type VariableSchema struct {
	// openAPIV3Schema is a schema like those of CustomResourceDefinitions.
	// +required
	OpenAPIV3Schema JSONSchemaProps `json:"openAPIV3Schema,omitempty,omitzero"`

	// Malformed is the JSON of a stored schema that does not fit JSONSchemaProps. OpenAPIV3Schema is empty then.
	Malformed string `json:"-"`
}

// JSONSchemaProps is a schema in the format of OpenAPI v3, as in CustomResourceDefinitions.
//
// +kubebuilder:validation:MinProperties=1
type JSONSchemaProps struct {
	// description explains the value to people.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=4096
	Description string `json:"description,omitempty"`

	// example is an example of a value.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	Example *JSON `json:"example,omitempty"`

	// type is the type of the value.
	// +optional
	// +kubebuilder:validation:Enum=object;array;string;integer;number;boolean
	Type string `json:"type,omitempty"`

	// properties are the schemas of an object's fields.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	Properties map[string]JSONSchemaProps `json:"properties,omitempty"`

	// additionalProperties is the schema of a map's values. It excludes properties.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	AdditionalProperties *JSONSchemaProps `json:"additionalProperties,omitempty"`

	// maxProperties is the maximum number of an object's fields.
	// +optional
	MaxProperties *int64 `json:"maxProperties,omitempty"`

	// minProperties is the minimum number of an object's fields.
	// +optional
	MinProperties *int64 `json:"minProperties,omitempty"`

	// required are the fields that an object must have.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=1000
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=256
	Required []string `json:"required,omitempty"`

	// items is the schema of an array's items.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	Items *JSONSchemaProps `json:"items,omitempty"`

	// maxItems is the maximum number of an array's items.
	// +optional
	MaxItems *int64 `json:"maxItems,omitempty"`

	// minItems is the minimum number of an array's items.
	// +optional
	MinItems *int64 `json:"minItems,omitempty"`

	// uniqueItems forbids equal items in an array.
	// +optional
	UniqueItems *bool `json:"uniqueItems,omitempty"`

	// format is the format of a string or number, such as date-time, ipv4, cidr or int32. Unknown formats are ignored.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=32
	Format string `json:"format,omitempty"`

	// maxLength is the maximum length of a string.
	// +optional
	MaxLength *int64 `json:"maxLength,omitempty"`

	// minLength is the minimum length of a string.
	// +optional
	MinLength *int64 `json:"minLength,omitempty"`

	// pattern is a regular expression that a string must match.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	Pattern string `json:"pattern,omitempty"`

	// maximum is the maximum of a number.
	// +optional
	Maximum *int64 `json:"maximum,omitempty"`

	// exclusiveMaximum requires a number below the maximum.
	// +optional
	ExclusiveMaximum *bool `json:"exclusiveMaximum,omitempty"`

	// minimum is the minimum of a number.
	// +optional
	Minimum *int64 `json:"minimum,omitempty"`

	// exclusiveMinimum requires a number above the minimum.
	// +optional
	ExclusiveMinimum *bool `json:"exclusiveMinimum,omitempty"`

	// x-kubernetes-preserve-unknown-fields keeps fields of objects that the schema does not define.
	// +optional
	XPreserveUnknownFields *bool `json:"x-kubernetes-preserve-unknown-fields,omitempty"`

	// enum are the valid values.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=100
	Enum []JSON `json:"enum,omitempty"`

	// default is the value for Clusters that set none.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	Default *JSON `json:"default,omitempty"`

	// x-kubernetes-validations are rules in the Common Expression Language.
	// +optional
	// +listType=map
	// +listMapKey=rule
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	XValidations []ValidationRule `json:"x-kubernetes-validations,omitempty"`

	// x-metadata is the metadata of the variable or field, for clients.
	// +optional
	XMetadata VariableSchemaMetadata `json:"x-metadata,omitempty,omitzero"`

	// x-kubernetes-int-or-string allows integers and strings. It excludes type.
	// +optional
	XIntOrString *bool `json:"x-kubernetes-int-or-string,omitempty"`

	// allOf are schemas of which all must match.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	AllOf []JSONSchemaProps `json:"allOf,omitempty"`

	// oneOf are schemas of which exactly one must match.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	OneOf []JSONSchemaProps `json:"oneOf,omitempty"`

	// anyOf are schemas of which at least one must match.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	AnyOf []JSONSchemaProps `json:"anyOf,omitempty"`

	// not is a schema that must not match.
	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Schemaless
	Not *JSONSchemaProps `json:"not,omitempty"`
}

// VariableSchemaMetadata is the metadata of a variable or of one of its fields.
//
// +kubebuilder:validation:MinProperties=1
type VariableSchemaMetadata struct {
	// labels can be used by clients to group variables.
	// +optional
	Labels map[string]string `json:"labels,omitempty"`

	// annotations hold information for clients.
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
}

// ValidationRule is a rule in the Common Expression Language, as in CustomResourceDefinitions.
type ValidationRule struct {
	// rule is the expression. self is the value, oldSelf the value before an update.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=4096
	Rule string `json:"rule,omitempty"`

	// message is the error for a value that violates the rule.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	Message string `json:"message,omitempty"`

	// messageExpression is an expression that returns the error. It takes precedence over message.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	MessageExpression string `json:"messageExpression,omitempty"`

	// reason is the machine-readable reason of the error.
	// +optional
	// +default="FieldValueInvalid"
	// +kubebuilder:default=FieldValueInvalid
	Reason FieldValueErrorReason `json:"reason,omitempty"`

	// fieldPath is the field that the error names, relative to the value.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	FieldPath string `json:"fieldPath,omitempty"`
}

// FieldValueErrorReason is the machine-readable reason of a validation error.
//
// +kubebuilder:validation:Enum=FieldValueInvalid;FieldValueForbidden;FieldValueRequired;FieldValueDuplicate
type FieldValueErrorReason string

// Reasons of validation errors.
const (
	FieldValueInvalid   FieldValueErrorReason = "FieldValueInvalid"
	FieldValueForbidden FieldValueErrorReason = "FieldValueForbidden"
	FieldValueRequired  FieldValueErrorReason = "FieldValueRequired"
	FieldValueDuplicate FieldValueErrorReason = "FieldValueDuplicate"
)
