// SPDX-License-Identifier: Apache-2.0

package health

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

var now = time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)

// example has conditions that are True since ten minutes. An outage hides the first eight minutes of the condition Late.
func example(conditionType string) Condition {
	c := Condition{Status: "True", Reason: "Why", Since: now.Add(-10 * time.Minute), Unreliable: conditionType == "Unreliable"}
	c.Confirmed = c.Since.Add
	switch conditionType {
	case "Late":
		c.Confirmed = now.Add(-2 * time.Minute).Add
	case "Missing":
		return Condition{}
	}
	return c
}

// results are the minutes until TrueAt and Recheck, or a part of the error.
var results = [][2]string{
	{`node.has_condition('A', 'True')`, "0 -"},
	{`machine.has_condition('A', 'True', 'Why')`, "0 -"},
	{`node.has_condition('A', 'True', 'Other') || node.has_condition('A', 'False') || node.has_condition('Missing', 'Unknown')`, "- -"},
	{`node.has_condition_since('A', 'True', '10m')`, "0 -"},
	{`node.has_condition_since('A', 'True', 'Why', '1h')`, "50 50"},
	{`node.has_condition_since('A', 'True', 'Other', '1m')`, "- -"},
	{`node.has_condition_since('A', 'True', '15m') && machine.has_condition_since('B', 'True', '30m')`, "20 20"},
	{`node.has_condition_since('A', 'True', '30m') || machine.has_condition_since('B', 'True', '15m')`, "5 5"},
	{`node.has_condition_since('A', 'True', '15m') && node.has_condition('B', 'False')`, "- -"},
	{`!node.has_condition_since('A', 'True', '30m')`, "0 20"},
	{`node.has_condition_since('Late', 'True', '5m')`, "3 3"},
	{`!node.has_condition_since('Late', 'True', '5m')`, "- -"},
	{`machine.has_condition('Unreliable', 'True') || !machine.has_condition('Unreliable', 'True')`, "- -"},
	{`['Unreliable'].filter(c, machine.has_condition(c, 'True')).size() == 0`, "- -"},
	{`['Unreliable', 'A'].exists(c, machine.has_condition(c, 'True'))`, "0 -"},
	{`['A', 'Missing', 'B'].filter(c, node.has_condition(c, 'True')).size() >= 2`, "0 -"},
	{`['11m', '12m', '13m', '14m', '15m', '16m', '17m', '18m', '19m'].all(d, node.has_condition_since('A', 'True', d))`, "- 8"},
	{`node.has_condition('A', 'True'`, "line 1, column 31: Syntax error"},
	{`node`, "not bool"},
	{`node.has_condition('A')`, "no matching overload"},
	{`node.status.phase == 'a'`, "use only operators"},
	{`'a'.matches('a')`, "no function matches"},
	{`true || node.has_condition('A', 'true')`, `"true" is no status`},
	{`true || node.has_condition_since('A', 'True', '1d')`, `"1d" is no duration`},
	{`node.has_condition_since('A', 'True', '-5m')`, "is no duration"},
	{`['false'].exists(s, !node.has_condition('A', s)) || true`, "is no status"},
	{`1 / 0 == 1`, "division by zero"},
	{`[[1]].all(a, [a + a].all(b, b == b))`, "written out"},
	{`[1].map(a, [a, a]).all(b, b == b)`, "written out"},
	{strings.Repeat("[1, 2, 3, 4].all(a, ", 9) + "true" + strings.Repeat(")", 9), "more than 1000 steps"},
	{"['" + strings.Repeat("a", 3000) + "'].all(a, " + strings.Repeat("a + ", 20) + "a != '')", "cost limit"},
	{strings.Repeat("(", 2000) + "true" + strings.Repeat(")", 2000), "recursion"},
}

func TestEvaluate(t *testing.T) {
	minutes := func(at time.Time) string {
		if at.IsZero() {
			return "-"
		}
		return fmt.Sprint(at.Sub(now).Minutes())
	}
	for _, test := range results {
		result, err := Compile(test[0]).Evaluate(example, example, now)
		if got := minutes(result.TrueAt) + " " + minutes(result.Recheck); err == nil && got != test[1] || err != nil && !strings.Contains(err.Error(), test[1]) {
			t.Errorf("%.150s: got %s, %v; want %s", test[0], got, err, test[1])
		}
	}
}

func FuzzEvaluate(f *testing.F) {
	for _, test := range results {
		f.Add(test[0])
	}
	f.Add(`!.node.has_condition('A', 'False')`)
	f.Fuzz(func(t *testing.T, text string) {
		e := Compile(text)
		for _, node := range []Conditions{example, nil} {
			result, err := e.Evaluate(node, example, now)
			mustBeEmpty := err != nil || node == nil && e.UsesNode
			if mustBeEmpty && result != (Result{}) || !result.Recheck.IsZero() && !result.Recheck.After(now) ||
				err != nil && strings.HasPrefix(err.Error(), "internal error") { // CEL has recovered from a panic
				t.Errorf("got %+v, %v", result, err)
			}
		}
	})
}
