// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"fmt"
	"reflect"
	"text/template"
)

// function is a function for templates. The parser refuses all others, except the constantFunctions.
type function struct {
	call any
	cost rule
	// problem describes its errors, whose own texts can contain the arguments; may be empty.
	problem string
}

// constantFunctions belong to the language and take constant time. The keys of index are charged as operands, and no data
// contains a function for call.
var constantFunctions = []string{"and", "call", "index", "len", "not", "or", "slice"}

// languageFunctions replace the other functions of the language.
var languageFunctions = map[string]function{
	"print":    {call: fmt.Sprint, cost: linear},
	"println":  {call: fmt.Sprintln, cost: linear},
	"printf":   {call: printf, cost: formatting},
	"html":     {call: template.HTMLEscaper, cost: escaping},
	"js":       {call: template.JSEscaper, cost: escaping},
	"urlquery": {call: template.URLQueryEscaper, cost: escaping},
	"eq":       {call: equalsAny, cost: comparing},
	"ne":       {call: negated(equals), cost: comparing},
	"lt":       {call: isLess, cost: comparing},
	"le":       {call: isLessOrEqual, cost: comparing},
	"gt":       {call: negated(isLessOrEqual), cost: comparing},
	"ge":       {call: negated(isLess), cost: comparing},
}

var errorType = reflect.TypeFor[error]()

// charged returns a function with the same parameters that runs only if the evaluation can afford it.
func (t *Template) charged(name string, f function) any {
	signature := reflect.TypeOf(f.call)
	parameters := make([]reflect.Type, signature.NumIn())
	for i := range parameters {
		parameters[i] = signature.In(i)
	}
	charged := reflect.FuncOf(parameters, []reflect.Type{signature.Out(0), errorType}, signature.IsVariadic())
	return reflect.MakeFunc(charged, func(values []reflect.Value) []reflect.Value {
		arguments := flatten(values, signature.IsVariadic())
		result, err := t.meter.run(f, values, arguments)
		if err != nil {
			err = &functionError{name, t.describe(err, f, arguments)}
			return []reflect.Value{reflect.Zero(signature.Out(0)), reflect.ValueOf(&err).Elem()}
		}
		return []reflect.Value{result, reflect.Zero(errorType)}
	}).Interface()
}

func flatten(values []reflect.Value, variadic bool) []any {
	arguments := make([]any, 0, len(values))
	for i, value := range values {
		if !variadic || i < len(values)-1 {
			arguments = append(arguments, value.Interface())
			continue
		}
		for j := range value.Len() {
			arguments = append(arguments, value.Index(j).Interface())
		}
	}
	return arguments
}

// run charges for a function and calls it.
func (m *meter) run(f function, values []reflect.Value, arguments []any) (result reflect.Value, err error) {
	defer func() {
		// Many functions of sprig report errors this way.
		if failure := recover(); failure != nil {
			err, _ = failure.(error)
			if err == nil {
				err = fmt.Errorf("%v", failure)
			}
		}
	}()
	if m.charge(callSteps + len(arguments)) {
		f.cost(m, arguments)
	}
	if m.err != nil {
		return result, m.err
	}
	var results []reflect.Value
	if call := reflect.ValueOf(f.call); call.Type().IsVariadic() {
		results = call.CallSlice(values)
	} else {
		results = call.Call(values)
	}
	if len(results) > 1 && !results[1].IsNil() {
		return result, results[1].Interface().(error)
	}
	if results[0].Kind() == reflect.String {
		if results[0].Len() > MaxTextBytes {
			m.fail(errTooLong)
		}
		m.charge(results[0].Len() / bytesPerStep)
	}
	return results[0], m.err
}
