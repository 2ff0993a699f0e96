// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// plainSchema is a VariableSchema without its methods.
// +kubebuilder:object:generate=false
type plainSchema VariableSchema

// UnmarshalJSON keeps a schema with a keyword of the wrong type in Malformed. The API server cannot check nested schemas, and an
// error here would fail the list of all classes, in all namespaces.
func (s *VariableSchema) UnmarshalJSON(data []byte) error {
	s.Malformed = ""
	if utiljson.Unmarshal(data, (*plainSchema)(s)) != nil {
		*s = VariableSchema{Malformed: string(data)}
	}
	return nil
}

// MarshalJSON writes a malformed schema as it was read.
func (s VariableSchema) MarshalJSON() ([]byte, error) {
	if s.Malformed != "" {
		return []byte(s.Malformed), nil
	}
	return json.Marshal(plainSchema(s))
}

// DecodeError explains why the schema is malformed; nil if it is not.
func (s VariableSchema) DecodeError() error {
	if s.Malformed == "" {
		return nil
	}
	err := utiljson.Unmarshal([]byte(s.Malformed), &plainSchema{})
	var wrong *json.UnmarshalTypeError
	if !errors.As(err, &wrong) {
		return err
	}
	keyword := wrong.Field[strings.LastIndex(wrong.Field, ".")+1:]
	return fmt.Errorf("a nested schema has a value of the wrong type (%s) in %s: correct it", wrong.Value, keyword)
}
