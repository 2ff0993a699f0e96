// SPDX-License-Identifier: Apache-2.0

package health

import (
	"cmp"
	"fmt"
	"time"

	"github.com/google/cel-go/common/types"
	"github.com/google/cel-go/common/types/ref"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// Condition is a condition of a Node or a Machine. The zero value is one that does not exist.
type Condition struct {
	Status, Reason string
	Since          time.Time
	// Confirmed returns when the condition is known to have lasted for a duration, which is later after an outage.
	Confirmed func(time.Duration) time.Time
	// Unreliable is true if neither the condition nor its absence describes the machine.
	Unreliable bool
}

// Conditions returns a condition by its type.
type Conditions func(conditionType string) Condition

// Result is the value of an expression over time, if no condition changes.
type Result struct {
	// TrueAt is the present time if it is true, or the time at which it becomes true; zero if there is none before Recheck.
	TrueAt time.Time
	// Recheck is when the Result becomes outdated; zero for never.
	Recheck time.Time
}

// maxLookahead limits the evaluations for one Machine.
const maxLookahead = 8

// Evaluate takes nil for the conditions of a Node that does not exist.
//
// A call whose answer is in doubt is unknown, not false: its negation would make all Machines unhealthy after an outage. The expression
// is then true only if its other parts decide it.
func (e *Expression) Evaluate(node, machine Conditions, now time.Time) (Result, error) {
	if e.Err != nil || e.UsesNode && node == nil {
		return Result{}, e.Err
	}
	at := now
	for i := 0; i < maxLookahead && !at.IsZero(); i++ {
		run := &evaluation{now: at}
		value, _, err := e.program.Eval(map[string]any{
			nodeVariable: &object{run: run, conditions: node}, machineVariable: &object{run: run, conditions: machine},
		})
		switch err = cmp.Or(run.err, err); {
		case err != nil:
			return Result{}, err
		case value == types.True && i == 0:
			return Result{TrueAt: now, Recheck: run.next}, nil
		case value == types.True:
			return Result{TrueAt: at, Recheck: at}, nil
		}
		at = run.next
	}
	return Result{Recheck: at}, nil
}

// evaluation is one run of an expression.
type evaluation struct {
	// next is the first time after now at which one of its calls has another answer.
	now, next time.Time
	// err is kept here, because CEL drops the error in "error || true".
	err error
}

// object is the value of a variable. Like null, it has no fields.
type object struct {
	types.Null
	run        *evaluation
	conditions Conditions
}

func (*object) Type() ref.Type { return objectType }

// binding relies on CEL, which checks the types of the arguments.
func binding(function string) func(...ref.Val) ref.Val {
	return func(arguments ...ref.Val) ref.Val {
		of := arguments[0].(*object)
		var texts []string
		for _, argument := range arguments[1:] {
			texts = append(texts, argument.Value().(string))
		}
		var duration time.Duration
		var err error
		if function == hasConditionSince {
			last := len(texts) - 1
			duration, err = parseDuration(texts[last])
			texts = texts[:last]
		}
		of.run.err = cmp.Or(of.run.err, checkStatus(texts[1]), err)
		switch found := of.conditions(texts[0]); {
		case found.Unreliable:
			return types.NewUnknown(0, nil)
		case found.Status != texts[1], len(texts) > 2 && found.Reason != texts[2]:
			return types.False
		case function == hasCondition:
			return types.True
		default:
			return of.run.hasLasted(found, duration)
		}
	}
}

func (e *evaluation) hasLasted(condition Condition, duration time.Duration) ref.Val {
	if due := condition.Since.Add(duration); e.now.Before(due) {
		e.next = plan.Earliest(e.next, due)
		return types.False
	}
	if confirmed := condition.Confirmed(duration); e.now.Before(confirmed) {
		e.next = plan.Earliest(e.next, confirmed)
		return types.NewUnknown(0, nil)
	}
	return types.True
}

func checkStatus(text string) error {
	if text != "True" && text != "False" && text != "Unknown" {
		return fmt.Errorf("%q is no status: write 'True', 'False' or 'Unknown'", text)
	}
	return nil
}

func parseDuration(text string) (time.Duration, error) {
	duration, err := time.ParseDuration(text)
	if err != nil || duration < 0 {
		return 0, fmt.Errorf("%q is no duration: write it as '90s', '5m' or '1h30m'", text)
	}
	return duration, nil
}
