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

// VariablesAnnotation on a Cluster records the defaults that it has got from its class, and the last valid values of variables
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
	// Filled has each default by its JSON pointer in the value. Anything else at that place is a user's.
	Filled   map[string]map[string]any `json:"defaults,omitempty"`
	Accepted map[string]any            `json:"accepted,omitempty"`
}

func newRecord() record {
	return record{Filled: map[string]map[string]any{}, Accepted: map[string]any{}}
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

// refill returns a copy of a value with the recorded defaults that it lacks, and the pointers to all recorded defaults in it. Each
// apply of a manifest can remove them, because it replaces lists as a whole.
func (r record) refill(key string, given any) (value any, pointers []string) {
	value = copyJSON(given)
	for _, pointer := range slices.Sorted(maps.Keys(r.Filled[key])) {
		recorded := r.Filled[key][pointer]
		if pointer == "" && value == nil {
			value = copyJSON(recorded)
		} else if names := splitPointer(pointer); len(names) > 0 {
			if parent, isObject := valueAt(value, names[:len(names)-1]).(map[string]any); isObject && parent[names[len(names)-1]] == nil {
				parent[names[len(names)-1]] = copyJSON(recorded)
			}
		}
	}
	for _, pointer := range slices.Sorted(maps.Keys(r.Filled[key])) {
		if found := valueAt(value, splitPointer(pointer)); found != nil && sameJSON(found, r.Filled[key][pointer]) {
			pointers = append(pointers, pointer)
		}
	}
	return value, pointers
}

func (r record) addFilled(key string, value any, pointers []string) {
	if len(pointers) == 0 {
		return
	}
	r.Filled[key] = map[string]any{}
	for _, pointer := range pointers {
		r.Filled[key][pointer] = valueAt(value, splitPointer(pointer))
	}
}

// forSpec leaves out the defaults in items of lists. A list has one owner, whose next apply would take them out again.
func (r record) forSpec(key string, value any) any {
	return without(value, slices.DeleteFunc(slices.Sorted(maps.Keys(r.Filled[key])), func(pointer string) bool {
		return !slices.ContainsFunc(splitPointer(pointer), isIndex)
	}))
}

// valueAt returns a part of a value; nil if it is missing.
func valueAt(value any, names []string) any {
	for _, name := range names {
		items, _ := value.([]any)
		fields, _ := value.(map[string]any)
		if index, err := strconv.Atoi(name); err == nil && index >= 0 && index < len(items) {
			value = items[index]
		} else {
			value = fields[name]
		}
	}
	return value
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
