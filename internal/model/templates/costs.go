// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"math"
	"math/bits"
	"reflect"
	"strings"
)

// rule charges for the worst case of a call before it runs. It gets the arguments in the types of the function's
// parameters, the variadic ones singly.
type rule func(m *meter, arguments []any)

// constant is for functions that pass maps and lists on without reading them.
func constant(m *meter, arguments []any) {
	for _, argument := range arguments {
		if text, isText := argument.(string); isText {
			m.charge(len(text) / 64)
		}
	}
}

// comparing reads strings and versions. Maps and lists are not comparable.
func comparing(m *meter, arguments []any) {
	constant(m, arguments)
	for _, argument := range arguments {
		if reflect.ValueOf(argument).Kind() == reflect.Struct {
			m.read(argument)
		}
	}
}

// shallow is for functions that read the items of lists and the keys of maps, and nothing below them.
func shallow(m *meter, arguments []any) {
	constant(m, arguments)
	for _, argument := range arguments {
		switch value := reflect.ValueOf(argument); value.Kind() {
		case reflect.Slice:
			m.charge(2 * value.Len())
		case reflect.Map:
			if m.charge(4 * value.Len()) {
				m.charge(keyBytes(value) / 64)
			}
		default:
		}
	}
}

// sorting is for the keys of maps.
func sorting(m *meter, arguments []any) {
	for _, argument := range arguments {
		value := reflect.ValueOf(argument)
		if rounds := 2 + bits.Len(uint(value.Len())); m.charge(product(value.Len(), rounds)) {
			m.charge(product(keyBytes(value)/256, rounds))
		}
	}
}

func keyBytes(dict reflect.Value) int {
	total := 0
	for key := range dict.Seq() {
		if key.Kind() == reflect.String {
			total += key.Len()
		}
	}
	return total
}

// linear is for functions that read their arguments, and build at most a few times as much.
func linear(m *meter, arguments []any) { m.read(arguments...) }

// slowLinear is for linear functions that allocate or use reflection for each character or item.
func slowLinear(m *meter, arguments []any) {
	values := m.read(arguments...)
	m.charge(values.bytes/4 + 4*values.leaves)
}

// escaping can write six characters for one, each singly.
func escaping(m *meter, arguments []any) { m.charge(m.read(arguments...).bytes) }

// searching is for functions that can compare their first argument with each position of their last one.
func searching(m *meter, arguments []any) {
	m.read(arguments...)
	m.charge(product(len(arguments[0].(string)), len(arguments[len(arguments)-1].(string))/64) / 64)
}

// trimming can search the characters to remove for each character of the text.
func trimming(m *meter, arguments []any) {
	m.read(arguments...)
	m.charge(product(len(arguments[0].(string)), len(arguments[1].(string))) / 128)
}

func splitting(m *meter, arguments []any) {
	searching(m, arguments)
	if m.err == nil {
		m.charge(product(strings.Count(arguments[len(arguments)-1].(string), arguments[0].(string)), 6))
	}
}

func replacing(m *meter, arguments []any) {
	searching(m, arguments)
	if m.err == nil {
		count := strings.Count(arguments[2].(string), arguments[0].(string))
		m.charge(count)
		m.build(product(count, len(arguments[1].(string))))
	}
}

func repeating(m *meter, arguments []any) {
	m.build(product(arguments[0].(int), len(arguments[1].(string))))
}

func indenting(m *meter, arguments []any) {
	m.read(arguments...)
	m.build(product(arguments[0].(int), 1+strings.Count(arguments[1].(string), "\n")))
}

func wrapping(m *meter, arguments []any) {
	slowLinear(m, arguments)
	lines := 1 + 2*len(arguments[2].(string))/max(arguments[0].(int), 1)
	m.build(product(lines, len(arguments[1].(string))))
}

func joining(m *meter, arguments []any) {
	m.charge(m.read(arguments...).leaves)
	m.build(product(length(arguments[1]), len(arguments[0].(string))))
}

// length returns the number of items of a list; 0 for other values.
func length(list any) int {
	if value := reflect.ValueOf(list); value.Kind() == reflect.Slice {
		return value.Len()
	}
	return 0
}

// byDepth is for functions whose work for each item grows with its depth.
func byDepth(m *meter, arguments []any) {
	value := m.read(arguments...)
	m.charge(value.bytes + product(value.bytes/16, value.depth)/2)
}

// pairwise is for functions that compare each item of a list with the other items.
func pairwise(m *meter, arguments []any) {
	bytes := m.read(arguments...).bytes
	m.charge(bytes + product(length(arguments[0]), bytes)/24)
}

// eachWithEach is for functions that compare each item of a list with the other arguments.
func eachWithEach(m *meter, arguments []any) {
	slowLinear(m, arguments)
	m.charge(product(length(arguments[0]), m.read(arguments[1:]...).bytes) / 32)
}

// counting is for until, untilStep and seq.
func counting(ends func(numbers []int) (start, stop, step int)) rule {
	return func(m *meter, arguments []any) {
		numbers := make([]int, len(arguments))
		for i, argument := range arguments {
			numbers[i] = argument.(int)
		}
		if start, stop, step := ends(numbers); step != 0 {
			m.charge(2 * int(min(math.Abs((float64(stop)-float64(start))/float64(step)), maxListLength)))
		}
	}
}

// decimals have arbitrary precision: each operand can add hundreds of digits.
func decimals(m *meter, arguments []any) {
	slowLinear(m, arguments)
	m.charge(product(len(arguments), 300+20*len(arguments)))
}

// versions are parsed by large regular expressions, and each range in a constraint rewrites the whole text.
func versions(m *meter, arguments []any) {
	for _, argument := range arguments {
		bytes := len(argument.(string))
		m.charge(20 + product(bytes, 16+bytes/32))
	}
}

// making is for dict, which prints its keys.
func making(m *meter, arguments []any) {
	for i := 0; i < len(arguments); i += 2 {
		m.read(arguments[i])
	}
}

// changing is for functions that change one key of their first argument.
func changing(m *meter, arguments []any) {
	constant(m, arguments)
	m.keep(arguments[0].(map[string]any))
}

// merging can change each map in its arguments: later sources are merged into the parts of earlier ones.
func merging(m *meter, arguments []any) {
	m.charge(m.read(arguments...).bytes / 2)
	if m.err == nil {
		for _, argument := range arguments {
			eachMap(argument, m.keep)
		}
	}
}
