// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// parsePointer returns the names in a JSON pointer (RFC 6901) to spec or a field below it.
func parsePointer(path string) ([]string, error) {
	if path != "/spec" && !strings.HasPrefix(path, "/spec/") {
		return nil, fmt.Errorf("patches change the spec of templates only: the path must start with /spec")
	}
	return splitPointer(path), nil
}

var escapePointer, unescapePointer = strings.NewReplacer("~", "~0", "/", "~1"), strings.NewReplacer("~1", "/", "~0", "~")

// EscapePointer returns a name as a part of a JSON pointer.
func EscapePointer(name string) string { return escapePointer.Replace(name) }

func splitPointer(pointer string) []string {
	parts := strings.Split(pointer, "/")[1:]
	for i := range parts {
		parts[i] = unescapePointer.Replace(parts[i])
	}
	return parts
}

// set adds or replaces a value. Missing objects on the way are created, unless the value has to exist.
func set(object map[string]any, pointer []string, value any, mustExist bool) error {
	name, rest := pointer[0], pointer[1:]
	child, exists := object[name]
	if len(rest) == 0 {
		if mustExist && !exists {
			return fmt.Errorf("there is no %s to replace: use add", name)
		}
		object[name] = value
		return nil
	}
	switch typed := child.(type) {
	case map[string]any:
		return set(typed, rest, value, mustExist)
	case []any:
		changed, err := setItem(typed, rest, value, mustExist)
		if err == nil {
			object[name] = changed
		}
		return err
	case nil:
		if mustExist {
			return fmt.Errorf("there is no %s to replace something in: use add", name)
		}
		if rest[0] == "-" || isIndex(rest[0]) {
			return fmt.Errorf("there is no list %s: add the whole list", name)
		}
		created := map[string]any{}
		object[name] = created
		return set(created, rest, value, mustExist)
	default:
		return fmt.Errorf("%s is neither an object nor a list", name)
	}
}

// setItem changes a list at or below one item.
func setItem(list []any, pointer []string, value any, mustExist bool) ([]any, error) {
	if pointer[0] == "-" && len(pointer) == 1 && !mustExist {
		return append(list, value), nil
	}
	index, err := strconv.Atoi(pointer[0])
	exists := index >= 0 && index < len(list)
	appends := index == len(list) && !mustExist && len(pointer) <= 1
	if err != nil || !exists && !appends {
		return nil, fmt.Errorf("a list of %d items has no item %s", len(list), pointer[0])
	}
	switch {
	case len(pointer) == 1 && mustExist:
		list[index] = value
		return list, nil
	case len(pointer) == 1:
		return slices.Insert(list, index, value), nil
	}
	switch typed := list[index].(type) {
	case map[string]any:
		return list, set(typed, pointer[1:], value, mustExist)
	case []any:
		list[index], err = setItem(typed, pointer[1:], value, mustExist)
		return list, err
	default:
		return nil, fmt.Errorf("item %d is neither an object nor a list", index)
	}
}

// unset removes a field for which a template has no value.
func unset(object map[string]any, pointer []string, mustExist bool) error {
	if last := pointer[len(pointer)-1]; last == "-" || isIndex(last) {
		return fmt.Errorf("the template returns no value for the item: use enabledIf to add it only in some Clusters")
	}
	if err := remove(object, pointer); mustExist && err != nil {
		return fmt.Errorf("there is no %s to replace: use add", pointer[len(pointer)-1])
	}
	return nil
}

// remove removes an existing value.
func remove(object map[string]any, pointer []string) error {
	name, rest := pointer[0], pointer[1:]
	child, exists := object[name]
	if !exists {
		return fmt.Errorf("there is no %s to remove", name)
	}
	if len(rest) == 0 {
		delete(object, name)
		return nil
	}
	switch typed := child.(type) {
	case map[string]any:
		return remove(typed, rest)
	case []any:
		changed, err := removeItem(typed, rest)
		if err == nil {
			object[name] = changed
		}
		return err
	default:
		return fmt.Errorf("%s is neither an object nor a list", name)
	}
}

func removeItem(list []any, pointer []string) ([]any, error) {
	index, err := strconv.Atoi(pointer[0])
	if err != nil || index < 0 || index >= len(list) {
		return nil, fmt.Errorf("a list of %d items has no item %s", len(list), pointer[0])
	}
	if len(pointer) == 1 {
		return slices.Delete(list, index, index+1), nil
	}
	switch typed := list[index].(type) {
	case map[string]any:
		return list, remove(typed, pointer[1:])
	case []any:
		list[index], err = removeItem(typed, pointer[1:])
		return list, err
	default:
		return nil, fmt.Errorf("item %d is neither an object nor a list", index)
	}
}

func isIndex(name string) bool {
	_, err := strconv.Atoi(name)
	return err == nil
}

// sizeOf estimates the size of a value as JSON.
func sizeOf(value any) int {
	switch typed := value.(type) {
	case string:
		return len(typed) + 3
	case map[string]any:
		size := 2
		for name, child := range typed {
			size += len(name) + 4 + sizeOf(child)
		}
		return size
	case []any:
		size := 2
		for _, child := range typed {
			size += 1 + sizeOf(child)
		}
		return size
	default:
		return 5
	}
}
