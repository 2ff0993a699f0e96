// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sigs.k8s.io/yaml"
)

// object is a JSON object. Neither side's Go types are used, because they would hide unknown and empty fields.
type object = map[string]any

// keepNumbers preserves large integers.
func keepNumbers(decoder *json.Decoder) *json.Decoder {
	decoder.UseNumber()
	return decoder
}

// parse reads YAML that is part of the test.
func parse(text string) (value any) {
	if err := yaml.Unmarshal([]byte(text), &value, keepNumbers); err != nil {
		panic(fmt.Sprintf("%v: %s", err, text))
	}
	return value
}

func toJSON(value any) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		panic(err)
	}
	return strings.TrimSpace(text.String())
}

func fromJSON[T any](text string) (value T) {
	if err := keepNumbers(json.NewDecoder(strings.NewReader(text))).Decode(&value); err != nil {
		panic(fmt.Sprintf("%v: %s", err, text))
	}
	return value
}

func clone[T any](value T) T { return fromJSON[T](toJSON(value)) }

func sortedKeys[T any](values map[string]T) []string { return slices.Sorted(maps.Keys(values)) }

var unescapePointer = strings.NewReplacer("~1", "/", "~0", "~")

// get returns the value at a JSON pointer; nil if there is none.
func get(value any, pointer string) any {
	for _, key := range strings.Split(pointer, "/")[1:] {
		switch parent := value.(type) {
		case object:
			value = parent[unescapePointer.Replace(key)]
		case []any:
			index, err := strconv.Atoi(key)
			if err != nil || index >= len(parent) {
				return nil
			}
			value = parent[index]
		default:
			return nil
		}
	}
	return value
}

func textAt(value any, pointer string) string {
	text, _ := get(value, pointer).(string)
	return text
}

func listAt(value any, pointer string) []any {
	list, _ := get(value, pointer).([]any)
	return list
}

// set stores a value at a JSON pointer, and creates its parents. The key "-" appends to a list. A nil value removes the field
// or item, and the parents that are empty then.
func set(in object, pointer string, value any) {
	with(in, strings.Split(pointer, "/")[1:], clone(value))
}

func with(parent any, keys []string, value any) any {
	if len(keys) == 0 {
		return value
	}
	key := unescapePointer.Replace(keys[0])
	if index, err := strconv.Atoi(key); err == nil || key == "-" {
		list, _ := parent.([]any)
		if key == "-" || index >= len(list) {
			list, index = append(list, nil), len(list)
		}
		if list[index] = with(list[index], keys[1:], value); list[index] == nil {
			list = slices.Delete(list, index, index+1)
		}
		if len(list) == 0 {
			return nil
		}
		return list
	}
	fields, ok := parent.(object)
	if !ok {
		fields = object{}
	}
	if fields[key] = with(fields[key], keys[1:], value); fields[key] == nil {
		delete(fields, key)
	}
	if len(fields) == 0 {
		return nil
	}
	return fields
}

// indexOf returns the position of the item with this value in a field; the length of the list if there is none.
func indexOf(list []any, field string, value any) int {
	if index := slices.IndexFunc(list, func(item any) bool { return get(item, "/"+field) == value }); index >= 0 {
		return index
	}
	return len(list)
}
