// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"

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
	// Filled has each default by its JSON pointer in the value. Anything else at that place is a user's. In place of an index, a
	// pointer has the itemName, so that a default stays with its item when the list changes.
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

// itemName identifies an item of a list by what the user has written.
func itemName(item any) string {
	hash, _ := contentHash(item) // it was decoded from JSON
	return "#" + hash
}

// refill returns a copy of a value with the recorded defaults that it lacks, and the pointers to the recorded defaults in it that
// are outside the user's lists. Each apply of a manifest can remove those, because it replaces the list of variables as a whole.
func (r record) refill(key string, given any) (value any, pointers []string) {
	filled := r.Filled[key]
	if len(filled) == 0 {
		return given, nil
	}
	byParent := map[string]map[string]any{}
	for pointer, recorded := range filled {
		if at := strings.LastIndexByte(pointer, '/'); at >= 0 {
			if byParent[pointer[:at]] == nil {
				byParent[pointer[:at]] = map[string]any{}
			}
			byParent[pointer[:at]][unescapePointer.Replace(pointer[at+1:])] = recorded
		}
	}
	var fill func(at string, value any) any
	fill = func(at string, value any) any {
		switch value := value.(type) {
		case map[string]any:
			fields := maps.Clone(value)
			for name, recorded := range byParent[at] {
				if fields[name] == nil {
					fields[name] = recorded
				}
			}
			for name, field := range fields {
				fields[name] = fill(at+"/"+EscapePointer(name), field)
			}
			return fields
		case []any:
			items := slices.Clone(value)
			for i, item := range value {
				items[i] = fill(at+"/"+itemName(item), item)
			}
			return items
		default:
			return value
		}
	}
	if given == nil {
		given = filled[""]
	}
	value = fill("", given)
	for _, pointer := range slices.Sorted(maps.Keys(filled)) {
		if found := fieldAt(value, splitPointer(pointer)); found != nil && sameJSON(found, filled[pointer]) {
			pointers = append(pointers, pointer)
		}
	}
	return value, pointers
}

// addFilled records the defaults in a value: those at the pointers, and the parts that the user has not given.
func (r record) addFilled(key string, given, value any, pointers []string) {
	filled := map[string]any{}
	for _, pointer := range pointers {
		filled[pointer] = fieldAt(value, splitPointer(pointer))
	}
	addMissing(filled, "", given, value)
	if len(filled) > 0 {
		r.Filled[key] = filled
	}
}

// addMissing adds the parts of defaulted that given lacks, by their pointers.
func addMissing(filled map[string]any, at string, given, defaulted any) {
	if given == nil && defaulted != nil {
		filled[at] = defaulted
		return
	}
	switch defaulted := defaulted.(type) {
	case map[string]any:
		fields, _ := given.(map[string]any)
		for name, value := range defaulted {
			addMissing(filled, at+"/"+EscapePointer(name), fields[name], value)
		}
	case []any:
		items, _ := given.([]any)
		for i, item := range items[:min(len(items), len(defaulted))] {
			addMissing(filled, at+"/"+itemName(item), item, defaulted[i])
		}
	}
}

// forSpec leaves the user's lists as they are given. A list has one owner, whose next apply would take defaults out again.
func forSpec(given, value any) any {
	switch given := given.(type) {
	case []any:
		return given
	case map[string]any:
		fields, isObject := value.(map[string]any)
		if !isObject {
			return value
		}
		fields = maps.Clone(fields)
		for name, field := range fields {
			fields[name] = forSpec(given[name], field)
		}
		return fields
	default:
		return value
	}
}

// fieldAt returns a part of a value outside its lists; nil if it is missing.
func fieldAt(value any, names []string) any {
	for _, name := range names {
		fields, _ := value.(map[string]any)
		value = fields[name]
	}
	return value
}

// without returns a copy of a value that lacks some parts; nil if one of them is the whole value.
func without(value any, pointers []string) any {
	around := map[string]any{"value": copyJSON(value)}
	for _, pointer := range slices.Backward(pointers) {
		_ = remove(around, splitPointer("/value"+pointer)) // an error means that the part is gone
	}
	return around["value"]
}
