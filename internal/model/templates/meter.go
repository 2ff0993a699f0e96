// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"maps"
	"math"
	"reflect"
)

const (
	// MaxTextBytes limits a template, its output, and each string that it builds.
	MaxTextBytes = 64 << 10
	// maxValuesBytes limits the template and the output for a chart, which people copy whole from its values.yaml.
	maxValuesBytes = 512 << 10
	// maxNodes limits the nodes that one evaluation visits. A configuration of a thousand lines needs a few thousand.
	maxNodes = 100_000
	// maxSteps limits one evaluation with its functions.
	maxSteps = 5_000_000
	// maxValueBytes limits the arguments of a function that reads them completely, and the estimate of its result.
	maxValueBytes = 2 << 20
	// maxValueDepth limits nested maps and lists. A map that contains itself would exhaust the stack when it is printed.
	maxValueDepth = 200
	// maxLoopDepth limits loops in loops: the time in which an error leaves them grows with the square of their number.
	maxLoopDepth = 200
	bytesPerStep = 8
)

var (
	errTooLong  = limitError("a string grows beyond %d bytes", MaxTextBytes)
	errTooLarge = limitError("a value contains itself, or grows beyond %d bytes or %d levels", maxValueBytes, maxValueDepth)
	errTooDeep  = limitError("it has more than %d loops in each other", maxLoopDepth)
)

// meter accounts for one evaluation. After the first error, its methods do no further work.
type meter struct {
	cancel              <-chan struct{}
	nodes, steps, loops int
	err                 error
	// originals are the maps that functions may have changed, by address.
	originals map[uintptr]original
	patterns  map[string]*pattern
}

type original struct{ changed, content map[string]any }

func (m *meter) fail(err error) {
	if m.err == nil {
		m.err = err
	}
}

// charge adds steps, and reports whether the work may run.
func (m *meter) charge(steps int) bool {
	m.steps += min(max(steps, 0), maxSteps+1)
	if m.steps > maxSteps && m.err == nil {
		m.err = limitError("it takes too long, more than %d steps with its functions: use shorter values, simpler expressions or fewer loops", maxSteps)
	}
	select {
	case <-m.cancel:
		m.err = ErrCanceled
	default:
	}
	return m.err == nil
}

// build charges for a string of at most this length.
func (m *meter) build(bytes int) {
	if bytes > maxValueBytes {
		m.fail(errTooLong)
	}
	m.charge(bytes / bytesPerStep)
}

// product multiplies without overflow. Negative factors count as 0.
func product(factors ...int) int {
	result := 1.0
	for _, factor := range factors {
		result *= float64(max(factor, 0))
	}
	return int(min(result, math.MaxInt32))
}

// extent describes a value as a tree: a part that it contains twice counts twice.
type extent struct{ bytes, leaves, depth int }

// read charges for reading values completely.
func (m *meter) read(values ...any) extent {
	var total extent
	for _, value := range values {
		if m.err == nil && !total.add(reflect.ValueOf(value), 0) {
			m.fail(errTooLarge)
		}
	}
	m.charge(total.bytes / bytesPerStep)
	return total
}

// add reports whether the value is within the limits.
func (e *extent) add(value reflect.Value, depth int) bool {
	const overhead, mapOverhead = 16, 32
	e.bytes += overhead
	if e.bytes > maxValueBytes || depth > maxValueDepth {
		return false
	}
	e.depth = max(e.depth, depth)
	for (value.Kind() == reflect.Interface || value.Kind() == reflect.Pointer) && !value.IsNil() {
		value = value.Elem()
	}
	within := true
	switch value.Kind() {
	case reflect.Slice, reflect.Array:
		for i := 0; within && i < value.Len(); i++ {
			within = e.add(value.Index(i), depth+1)
		}
	case reflect.Struct:
		for i := 0; within && i < value.NumField(); i++ {
			within = e.add(value.Field(i), depth+1)
		}
	case reflect.Map:
		for entries := value.MapRange(); within && entries.Next(); {
			e.bytes += mapOverhead
			within = e.add(entries.Key(), depth+1) && e.add(entries.Value(), depth+1)
		}
	case reflect.String:
		e.bytes += value.Len()
		e.leaves++
	default:
		e.leaves++
	}
	return within && e.bytes <= maxValueBytes
}

// keep remembers the content of a map before a function changes it. That is cheaper than a copy of all data for each evaluation.
func (m *meter) keep(dict map[string]any) {
	address := reflect.ValueOf(dict).Pointer()
	if _, kept := m.originals[address]; kept || !m.charge(4+2*len(dict)) {
		return
	}
	if m.originals == nil {
		m.originals = map[uintptr]original{}
	}
	m.originals[address] = original{dict, maps.Clone(dict)}
}

// finish restores the changed maps and frees the memory of the evaluation.
func (m *meter) finish() {
	for _, kept := range m.originals {
		clear(kept.changed)
		maps.Copy(kept.changed, kept.content)
	}
	m.originals, m.patterns = nil, nil
}
