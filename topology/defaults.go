// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/util/json"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// VariablesAnnotation on a Cluster records which of its values are defaults of the class, and the last valid values of variables
// whose rules use oldSelf.
const VariablesAnnotation = "slipway.dev/variables"

// maxRecordBytes leaves room for other annotations within their common limit of 256 KiB.
const maxRecordBytes = 128 << 10

// StoredVariables are the changes of a Cluster that store the defaults of its variables, so that a later default does not reach it.
type StoredVariables struct {
	// Lists are the lists of variables that differ from the Cluster's.
	Lists []StoredList
	// Record is the value of VariablesAnnotation; empty if none is needed.
	Record string
}

// StoredList is the new content of the list at a JSON pointer.
type StoredList struct {
	Path      string
	Variables []any
}

// record is the content of VariablesAnnotation. The keys are those of variableList.
type record struct {
	// Filled has a hash of each default by its JSON pointer in the value. Another hash means that a user has changed it.
	Filled   map[string]map[string]string `json:"defaults,omitempty"`
	Accepted map[string]any               `json:"accepted,omitempty"`
}

func newRecord() record {
	return record{Filled: map[string]map[string]string{}, Accepted: map[string]any{}}
}

// recordOf ignores a damaged annotation: all values then count as the user's.
func recordOf(cluster *clusterv1.Cluster) record {
	var stored record
	if text := cluster.Annotations[VariablesAnnotation]; text == "" || json.Unmarshal([]byte(text), &stored) != nil {
		return record{}
	}
	return stored
}

func (r *resolver) stored() (StoredVariables, error) {
	stored := StoredVariables{Lists: r.lists}
	if len(r.after.Filled)+len(r.after.Accepted) == 0 {
		return stored, nil
	}
	text, err := json.Marshal(r.after)
	if err == nil && len(text) > maxRecordBytes {
		r.after.Filled = nil // these values then count as the user's
		text, err = json.Marshal(r.after)
	}
	if len(text) > maxRecordBytes {
		return stored, fmt.Errorf("the variables whose rules use oldSelf have more than %d bytes together: remove such rules from large variables of ClusterClass %s", maxRecordBytes, r.class.Name)
	}
	stored.Record = string(text)
	return stored, err
}

// filledIn returns the pointers to the unchanged defaults in a value.
func (r record) filledIn(key string, value any) []string {
	var pointers []string
	for _, pointer := range slices.Sorted(maps.Keys(r.Filled[key])) {
		if hashAt(value, pointer) == r.Filled[key][pointer] {
			pointers = append(pointers, pointer)
		}
	}
	return pointers
}

func (r record) addFilled(key string, value any, pointers []string) {
	if len(pointers) == 0 {
		return
	}
	r.Filled[key] = map[string]string{}
	for _, pointer := range pointers {
		r.Filled[key][pointer] = hashAt(value, pointer)
	}
}

// hashAt returns the hash of a part of a value, or "none" if it is missing.
func hashAt(value any, pointer string) string {
	for _, name := range splitPointer(pointer) {
		switch parent := value.(type) {
		case map[string]any:
			value = parent[name]
		case []any:
			if index, err := strconv.Atoi(name); err == nil && index >= 0 && index < len(parent) {
				value = parent[index]
				continue
			}
			value = nil
		default:
			value = nil
		}
	}
	hash, err := contentHash(value)
	if value == nil || err != nil {
		return "none"
	}
	return hash
}

// addedPaths appends the pointers to the parts of defaulted that given lacks.
func addedPaths(pointers []string, at string, given, defaulted any) []string {
	if given == nil && defaulted != nil {
		return append(pointers, at)
	}
	switch defaulted := defaulted.(type) {
	case map[string]any:
		fields, _ := given.(map[string]any)
		for name, value := range defaulted {
			pointers = addedPaths(pointers, at+"/"+EscapePointer(name), fields[name], value)
		}
	case []any:
		items, _ := given.([]any)
		for i := range min(len(items), len(defaulted)) {
			pointers = addedPaths(pointers, at+"/"+strconv.Itoa(i), items[i], defaulted[i])
		}
	}
	return pointers
}

// without returns a copy of a value that lacks some parts; nil if one of them is the whole value.
func without(value any, pointers []string) any {
	around := map[string]any{"value": copyJSON(value)}
	for _, pointer := range slices.Backward(pointers) {
		_ = remove(around, splitPointer("/value"+pointer)) // an error means that the part is gone
	}
	return around["value"]
}
