// SPDX-License-Identifier: Apache-2.0

// Package keys is the table of Slipway's annotations and labels. Parsers, filters, warnings and the reference follow from it
// (docs/adr/0096-table-of-keys.md).
package keys

import (
	"errors"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Role names the writer of a key.
type Role string

const (
	// Setting is a lasting choice of a user, and belongs in manifests.
	Setting Role = "setting"
	// Request asks for something once. A manifest would repeat it.
	Request Role = "request"
	// Record is the state of a controller or a command. A manifest would set it back.
	Record Role = "record"
)

// AppliedAnnotation has the values that an object has got from ClusterSettings and built-in classes, as lines of FIELD=VALUE SOURCE.
const AppliedAnnotation = "slipway.dev/applied-settings"

const anyObject = "any object"

// Key is an annotation or a label.
type Key struct {
	Name string
	// On lists the kinds, or describes the objects.
	On   string
	Role Role
	Type Type
	// AtCreation is true for the settings that slipway create cluster chooses.
	AtCreation bool
	// Field is the field of ClusterSettings that applies without the annotation.
	Field string
	// Destroys is true for a request that gives up data, keys or a machine. One from a management backup is withdrawn; see package replay.
	Destroys bool
	// WasInPatches is true if earlier versions showed the annotation to the patches of classes.
	WasInPatches bool
}

// IsOn reports whether the key has an effect on a kind.
func (k Key) IsOn(kind string) bool {
	return k.On == anyObject || k.On == kind || slices.Contains(strings.Split(k.On, ", "), kind)
}

var byName = func() map[string]Key {
	all := map[string]Key{}
	for _, key := range Annotations {
		all[key.Name] = key
	}
	return all
}()

// Annotation returns the zero Key for a name that is not in the table.
func Annotation(name string) Key { return byName[name] }

// IsState reports whether an annotation must stay out of manifests. An old request of a Cluster would start its operation again.
func IsState(name string) bool {
	key := byName[name]
	return key.Role == Record || key.Role == Request && key.On == "Cluster"
}

// Read returns an annotation. Only package effective reads the ones with a Field.
// With an error its value is invalid, or it is missing beside a similar key. Callers then keep the present state.
func Read(object metav1.Object, name string) (value string, found bool, err error) {
	value, found = object.GetAnnotations()[name]
	if found {
		return value, true, byName[name].check(value)
	}
	if _, isLabel := object.GetLabels()[name]; isLabel {
		return "", false, errors.New(name + IsLabel)
	}
	if similar := Misspellings(object, name); len(similar) > 0 {
		return "", false, unknown(similar[0], []string{name})
	}
	return "", false, nil
}

// Switch reads a boolean setting. A missing one is off; for one that is not understood it returns unclear.
func Switch(object metav1.Object, name string, unclear bool) bool {
	value, found, err := Read(object, name)
	if err != nil {
		return unclear
	}
	return found && IsOn(value)
}

// IsOn reads the valid value of a boolean setting.
func IsOn(value string) bool { return value == "true" || !isOff.MatchString(value) }
