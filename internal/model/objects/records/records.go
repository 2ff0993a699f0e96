// SPDX-License-Identifier: Apache-2.0

// Package records is the codec of the annotations in which operations keep their state (docs/adr/0058-records.md).
//
// A record is a JSON object. Its key "format" has the version, and is left out for version 1. A new field that readers may ignore keeps the
// version. Callers must not treat an error as the absence of an operation.
package records

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// Removed takes the place of a record that has disappeared during its operation. Unlike the status that shows the loss, it survives a move.
	Removed = "removed"
	// RepairManager is the field manager with which a user changes a record on purpose.
	RepairManager = "slipway-repair"
)

// The errors continue a sentence that names the annotation. They quote nothing of its text.
var (
	ErrInvalid = errors.New("is invalid")
	ErrLater   = errors.New("is from a later version of Slipway, which can continue with it")
	ErrRemoved = errors.New("was removed")
)

// A Record checks the fields on which its readers depend.
type Record interface{ Valid() bool }

// Decode returns the zero value with each error, and never without one.
func Decode[T Record](text string) (T, error) {
	var record, none T
	header := struct {
		Format float64 `json:"format"`
	}{Format: 1}
	switch err := json.Unmarshal([]byte(text), &header); {
	case text == Removed:
		return none, ErrRemoved
	case err == nil && header.Format > 1:
		return none, ErrLater
	case err != nil || header.Format != 1 || json.Unmarshal([]byte(text), &record) != nil || reflect.ValueOf(record).IsZero() || !record.Valid():
		return none, ErrInvalid
	}
	return record, nil
}

// Encode returns the value of an annotation.
func Encode(record Record) string {
	text, err := json.Marshal(record)
	if err != nil { // a time that JSON cannot express; an empty text would mean that there is no record
		return "invalid"
	}
	return string(text)
}

// Repair returns the command that changes a record despite the admission policy. The change is KEY=VALUE or KEY-.
func Repair(resource string, object metav1.Object, change string) string {
	return shell.Command("kubectl annotate %s %s -n %s --overwrite --field-manager=%s %s",
		resource, object.GetName(), object.GetNamespace(), RepairManager, change)
}

// Short limits a text for a record, which several conditions repeat.
func Short(text string) string { return ShortBefore(text, "") }

// ShortBefore is Short for a text with an end that must stay whole, such as a command.
func ShortBefore(text, end string) string {
	const longest = 1000
	return strings.ToValidUTF8(text[:min(len(text), max(longest-len(end), 0))], "") + end
}
