// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// verbPattern matches a verb with its width, precision, argument number and letter; or a % that starts no verb.
var verbPattern = regexp.MustCompile(`%(?:[-+ #0]*((?:\[\d+\])?\*|\d*)(?:\.((?:\[\d+\])?\*|\d*))?(\[\d+\])?([a-zA-Z%]))?`)

// verb is the use of an argument by a format.
type verb struct {
	argument int
	// padding is the sum of width and precision. It applies to each item of a list or a map.
	padding int
	isFloat bool
}

// verbsOf follows a format like package fmt. It refuses the malformed ones, for which fmt has rules of its own.
func verbsOf(format string, arguments []any) ([]verb, error) {
	var verbs []verb
	next := 0
	// choose follows an argument number at the start of a part.
	choose := func(part string) bool {
		digits, _, isNumbered := strings.Cut(strings.TrimPrefix(part, "["), "]")
		if isNumbered {
			number, _ := strconv.Atoi(digits)
			next = number - 1
		}
		return !isNumbered || 0 <= next && next < len(arguments)
	}
	for _, found := range verbPattern.FindAllStringSubmatch(format, -1) {
		letter, padding, valid := found[4], 0.0, true
		for _, part := range found[1:3] {
			number, _ := strconv.ParseFloat(part, 64)
			valid = valid && choose(part)
			if valid && strings.HasSuffix(part, "*") && next < len(arguments) {
				if value := reflect.ValueOf(arguments[next]); isNumber(value) && !value.CanFloat() {
					number = math.Abs(value.Convert(reflect.TypeFor[float64]()).Float())
				}
				next++
			}
			padding += number
		}
		switch {
		case !valid || letter == "" || !choose(found[3]):
			return nil, harmless("the format has an incomplete verb or a wrong argument number; write %% for a percent sign")
		case letter == "p":
			return nil, harmless("%p prints an address, which differs each time")
		case padding > maxValueBytes:
			return nil, errTooLong
		case letter != "%" && next < len(arguments):
			verbs = append(verbs, verb{argument: next, padding: int(padding), isFloat: strings.Contains("eEfFgG", letter)})
			next++
		}
	}
	return verbs, nil
}

// formatting is the rule of printf.
func formatting(m *meter, arguments []any) {
	format, values := arguments[0].(string), arguments[1:]
	m.read(arguments...)
	if !m.charge(len(format) + 20*strings.Count(format, "%")) {
		return
	}
	verbs, err := verbsOf(format, values)
	if err != nil {
		m.fail(err)
	}
	bytes := 0
	for _, verb := range verbs {
		value := m.read(values[verb.argument])
		bytes += value.bytes + product(verb.padding, value.leaves)
		if verb.isFloat {
			m.charge(product(value.leaves, 200)) // up to 300 exact digits
		}
	}
	m.build(bytes)
}

// printf also prints whole numbers with the verbs for floats.
func printf(format string, arguments ...any) (string, error) {
	verbs, err := verbsOf(format, arguments)
	onlyFloat := map[int]bool{}
	for _, verb := range verbs {
		was, isUsed := onlyFloat[verb.argument]
		onlyFloat[verb.argument] = verb.isFloat && (was || !isUsed)
	}
	arguments = slices.Clone(arguments)
	for i, convert := range onlyFloat {
		if whole, isWhole := arguments[i].(int64); convert && isWhole {
			arguments[i] = float64(whole)
		} else if convert {
			arguments[i] = withFloats(arguments[i])
		}
	}
	return fmt.Sprintf(format, arguments...), err
}
