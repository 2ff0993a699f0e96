// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"text/template"
)

// maxListLength limits lists that a function makes from a number.
const maxListLength = 10_000

// replacements are for the functions of sprig that may never end, return keys in random order, or distinguish types of numbers.
func replacements(theirs template.FuncMap) template.FuncMap {
	repeat := func(count int, text string) string { return strings.Repeat(text, max(count, 0)) }
	indent := func(spaces int, text string) string {
		return repeat(spaces, " ") + strings.ReplaceAll(text, "\n", "\n"+repeat(spaces, " "))
	}
	ours := template.FuncMap{
		"repeat": repeat, "indent": indent,
		"nindent":   func(spaces int, text string) string { return "\n" + indent(spaces, text) },
		"until":     func(count int) ([]int, error) { return numbersBetween(0, count, sign(count)) },
		"untilStep": numbersBetween, "seq": sequence, "keys": sortedKeys, "values": sortedValues,
		"fail":      func(text string) (string, error) { return "", failure(text) },
		"deepEqual": deepEqual, "has": has, "mustHas": has, "without": without, "mustWithout": without, "uniq": unique, "mustUniq": unique,
		"round": rounding(theirs["round"].(func(any, int, ...float64) float64)),
	}
	for _, name := range []string{"kindIs", "typeIs", "typeIsLike"} {
		ours[name] = orFloat(theirs[name].(func(string, any) bool))
	}
	for _, name := range []string{"merge", "mergeOverwrite"} {
		merge := theirs[name].(func(map[string]any, ...map[string]any) any)
		ours[name] = func(into map[string]any, sources ...map[string]any) any {
			return merge(into, separate(into, sources)...)
		}
	}
	for _, name := range []string{"mustMerge", "mustMergeOverwrite"} {
		merge := theirs[name].(func(map[string]any, ...map[string]any) (any, error))
		ours[name] = func(into map[string]any, sources ...map[string]any) (any, error) {
			return merge(into, separate(into, sources)...)
		}
	}
	return ours
}

func sign(number int) int {
	if number < 0 {
		return -1
	}
	return 1
}

func untilEnds(numbers []int) (start, stop, step int) {
	if len(numbers) == 1 {
		return 0, numbers[0], 1
	}
	return numbers[0], numbers[1], numbers[2]
}

// numbersBetween returns the numbers from start until before stop.
func numbersBetween(start, stop, step int) ([]int, error) {
	numbers := []int{}
	for next := start; step > 0 && next < stop || step < 0 && next > stop; next += step {
		if len(numbers) == maxListLength {
			return nil, limitError("a list of more than %d numbers is too long", maxListLength)
		}
		numbers = append(numbers, next)
		if (next+step > next) != (step > 0) { // overflow
			break
		}
	}
	return numbers, nil
}

// sequenceEnds reads the arguments of the command seq: to LAST, from FIRST to LAST, or with an increment between them.
func sequenceEnds(numbers []int) (start, stop, step int) {
	var last int
	switch len(numbers) {
	case 1:
		start, last, step = 1, numbers[0], sign(numbers[0]-1)
	case 2:
		start, last, step = numbers[0], numbers[1], sign(numbers[1]-numbers[0])
	case 3:
		start, step, last = numbers[0], numbers[1], numbers[2]
	}
	return start, last + sign(step), step
}

func sequence(numbers ...int) (string, error) {
	list, err := numbersBetween(sequenceEnds(numbers))
	return strings.Trim(fmt.Sprint(list), "[]"), err
}

func sortedKeys(dicts ...map[string]any) []string {
	names := []string{}
	for _, dict := range dicts {
		names = append(names, slices.Sorted(maps.Keys(dict))...)
	}
	return names
}

func sortedValues(dict map[string]any) []any {
	values := []any{}
	for _, name := range slices.Sorted(maps.Keys(dict)) {
		values = append(values, dict[name])
	}
	return values
}

// eachMap visits a map and the maps in it that a merge can reach.
func eachMap(value any, visit func(map[string]any)) {
	if dict, isMap := value.(map[string]any); isMap && dict != nil {
		visit(dict)
		for _, field := range dict {
			eachMap(field, visit)
		}
	}
}

// separate returns copies of the sources of a merge if any map occurs twice. The merge could otherwise put a source into
// itself, and follow it until the stack overflows.
func separate(into map[string]any, sources []map[string]any) []map[string]any {
	seen, shared := map[uintptr]bool{}, false
	for _, dict := range append([]map[string]any{into}, sources...) {
		eachMap(dict, func(dict map[string]any) {
			address := reflect.ValueOf(dict).Pointer()
			shared, seen[address] = shared || seen[address], true
		})
	}
	if !shared {
		return sources
	}
	copies := make([]map[string]any, len(sources))
	for i, source := range sources {
		copies[i] = copyMaps(source)
	}
	return copies
}

func copyMaps(dict map[string]any) map[string]any {
	copied := maps.Clone(dict)
	for name, field := range copied {
		if inner, isMap := field.(map[string]any); isMap {
			copied[name] = copyMaps(inner)
		}
	}
	return copied
}
