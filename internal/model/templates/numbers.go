// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"math"
	"math/big"
	"reflect"
	"slices"
)

// Whole numbers in the data are int64, so they print without an exponent. Cluster API gives its templates float64. The
// functions in this file accept templates that were written for either.

func equalsAny(value any, others ...any) (bool, error) {
	if len(others) == 0 {
		return false, harmless("it needs two values")
	}
	for _, other := range others {
		if same, err := equals(value, other); same || err != nil {
			return same, err
		}
	}
	return false, nil
}

func equals(a, b any) (bool, error) {
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	switch {
	case isNumber(x) && isNumber(y):
		order, ordered := compareNumbers(x, y)
		return ordered && order == 0, nil
	case a != nil && b != nil && x.Kind() != y.Kind():
		return false, incompatible(a, b)
	case isNil(x) || isNil(y):
		return isNil(x) && isNil(y), nil
	case !x.Type().Comparable() || !y.Type().Comparable():
		return false, incompatible(a, b)
	default:
		return a == b, nil
	}
}

func isLess(a, b any) (bool, error) {
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	switch {
	case isNumber(x) && isNumber(y):
		order, ordered := compareNumbers(x, y)
		return ordered && order < 0, nil
	case x.Kind() == reflect.String && y.Kind() == reflect.String:
		return x.String() < y.String(), nil
	default:
		return false, incompatible(a, b)
	}
}

func isLessOrEqual(a, b any) (bool, error) {
	if less, err := isLess(a, b); less || err != nil {
		return less, err
	}
	return equals(a, b)
}

func negated(compare func(a, b any) (bool, error)) func(a, b any) (bool, error) {
	return func(a, b any) (bool, error) {
		result, err := compare(a, b)
		return !result, err
	}
}

func incompatible(a, b any) error {
	return harmless("incompatible types for comparison: " + typeName(a) + " and " + typeName(b))
}

func isNil(value reflect.Value) bool {
	kind := value.Kind()
	return kind == reflect.Invalid || (kind == reflect.Map || kind == reflect.Slice || kind == reflect.Pointer) && value.IsNil()
}

func isNumber(value reflect.Value) bool { return value.CanInt() || value.CanUint() || value.CanFloat() }

// compareNumbers is exact, also for integers that a float64 cannot hold. NaN has no order.
func compareNumbers(x, y reflect.Value) (order int, ordered bool) {
	var exact [2]big.Float
	for i, value := range []reflect.Value{x, y} {
		switch {
		case value.CanInt():
			exact[i].SetInt64(value.Int())
		case value.CanUint():
			exact[i].SetUint64(value.Uint())
		case math.IsNaN(value.Float()):
			return 0, false
		default:
			exact[i].SetFloat64(value.Float())
		}
	}
	return exact[0].Cmp(&exact[1]), true
}

// withFloats returns a copy of a value with float64 for each int64 that it can hold.
func withFloats(value any) any {
	switch value := value.(type) {
	case int64:
		if -1<<53 <= value && value <= 1<<53 {
			return float64(value)
		}
	case []any:
		items := slices.Clone(value)
		for i, item := range items {
			items[i] = withFloats(item)
		}
		return items
	case map[string]any:
		if value != nil {
			fields := make(map[string]any, len(value))
			for name, field := range value {
				fields[name] = withFloats(field)
			}
			return fields
		}
	}
	return value
}

func deepEqual(a, b any) bool { return reflect.DeepEqual(withFloats(a), withFloats(b)) }

func itemsOf(list any) ([]any, error) {
	value := reflect.ValueOf(list)
	if value.Kind() != reflect.Slice {
		return nil, harmless("it needs a list and got " + typeName(list))
	}
	items := make([]any, value.Len())
	for i := range items {
		items[i] = value.Index(i).Interface()
	}
	return items, nil
}

func containsDeep(items []any, wanted any) bool {
	return slices.ContainsFunc(items, func(item any) bool { return reflect.DeepEqual(item, wanted) })
}

func has(wanted, list any) (bool, error) {
	if list == nil {
		return false, nil
	}
	items, err := itemsOf(list)
	return containsDeep(withFloats(items).([]any), withFloats(wanted)), err
}

func without(list any, unwanted ...any) ([]any, error) {
	items, err := itemsOf(list)
	unwanted = withFloats(unwanted).([]any)
	return slices.DeleteFunc(items, func(item any) bool { return containsDeep(unwanted, withFloats(item)) }), err
}

func unique(list any) ([]any, error) {
	items, err := itemsOf(list)
	firsts, seen := []any{}, []any{}
	for _, item := range items {
		if compared := withFloats(item); !containsDeep(seen, compared) {
			firsts, seen = append(firsts, item), append(seen, compared)
		}
	}
	return firsts, err
}

// orFloat extends a test of a value's type: a whole number is an int64 and a float64.
func orFloat(is func(name string, value any) bool) func(string, any) bool {
	return func(name string, value any) bool {
		_, isWhole := value.(int64)
		return is(name, value) || isWhole && name == "float64"
	}
}

// rounding extends round, whose threshold is a float64.
func rounding(round func(any, int, ...float64) float64) func(any, int, ...any) (float64, error) {
	return func(value any, places int, threshold ...any) (float64, error) {
		if len(threshold) == 0 {
			return round(value, places), nil
		}
		if number := reflect.ValueOf(threshold[0]); isNumber(number) {
			return round(value, places, number.Convert(reflect.TypeFor[float64]()).Float()), nil
		}
		return 0, harmless("its third argument must be a number")
	}
}
