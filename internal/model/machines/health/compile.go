// SPDX-License-Identifier: Apache-2.0

// Package health compiles and evaluates the unhealthyExpressions of health checks. It is pure.
package health

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"unicode"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/ast"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/parsed"
)

const (
	hasCondition, hasConditionSince = "has_condition", "has_condition_since"
	nodeVariable, machineVariable   = "node", "machine"

	// maxSteps is checked before an expression runs, and maxCost, which includes the lengths of strings, while it runs.
	maxSteps, maxCost = 1000, 10000
	maxDepth          = 50
)

var (
	objectType = cel.OpaqueType("object")
	compiled   parsed.Cache[*Expression]
	errNoData  = errors.New("use only operators, lists, size, and " + hasCondition + " or " + hasConditionSince + " of node and machine")
)

var environment = sync.OnceValues(func() (*cel.Env, error) {
	overload := func(function string, texts int) cel.FunctionOpt {
		arguments := []*cel.Type{objectType}
		for range texts {
			arguments = append(arguments, cel.StringType)
		}
		return cel.MemberOverload(fmt.Sprint(function, texts), arguments, cel.BoolType, cel.FunctionBinding(binding(function)))
	}
	return cel.NewEnv(cel.ParserRecursionLimit(maxDepth), cel.HomogeneousAggregateLiterals(),
		cel.Variable(nodeVariable, objectType), cel.Variable(machineVariable, objectType),
		cel.Function(hasCondition, overload(hasCondition, 2), overload(hasCondition, 3)),
		cel.Function(hasConditionSince, overload(hasConditionSince, 3), overload(hasConditionSince, 4)))
})

// Expression is a compiled expression. Callers share it.
type Expression struct {
	// Err explains an invalid expression.
	Err      error
	UsesNode bool
	program  cel.Program
}

// Compile caches its results, also the invalid ones.
func Compile(text string) *Expression {
	result, _ := compiled.GetOrParse([]byte(text), func([]byte) (*Expression, error) {
		e := &Expression{}
		e.Err = e.compile(text)
		return e, nil
	})
	return result
}

// Problem describes the error of the expression at an index, relative to its health check.
func Problem(index int, err error) string {
	return fmt.Sprintf("checks.unhealthyExpressions[%d] is invalid and has no effect: %.300s", index, strings.Join(strings.Fields(err.Error()), " "))
}

// Problems describes the invalid expressions of a health check.
func Problems(list []clusterv1.UnhealthyExpression) (problems []string) {
	for i, one := range list {
		if err := Compile(one.Expression).Err; err != nil {
			problems = append(problems, Problem(i, err))
		}
	}
	return problems
}

func (e *Expression) compile(text string) error {
	env, err := environment()
	if err != nil {
		return err
	}
	tree, issues := env.Parse(text)
	if issues.Err() != nil {
		return firstIssue(issues)
	}
	if _, err := e.inspect(ast.NavigateAST(tree.NativeRep())); err != nil {
		return err
	}
	tree, issues = env.Check(tree)
	if issues.Err() != nil {
		return firstIssue(issues)
	}
	if !tree.OutputType().IsExactType(cel.BoolType) {
		return fmt.Errorf("its result has the type %s, not bool", tree.OutputType())
	}
	e.program, err = env.Program(tree, cel.CostLimit(maxCost))
	return err
}

func firstIssue(issues *cel.Issues) error {
	first := issues.Errors()[0]
	if first.Location.Line() < 1 {
		return errors.New(first.Message)
	}
	return fmt.Errorf("line %d, column %d: %s", first.Location.Line(), first.Location.Column()+1, first.Message)
}

// inspect returns the most steps that a part of an expression can take. CEL charges a function after its call, which is too late for
// some. Only booleans come from outside, so these functions could only compute constants, and are refused.
func (e *Expression) inspect(part ast.NavigableExpr) (steps int, err error) {
	rounds := 1
	switch part.Kind() {
	case ast.LiteralKind, ast.ListKind:
	case ast.IdentKind:
		e.UsesNode = e.UsesNode || strings.TrimPrefix(part.AsIdent(), ".") == nodeVariable
	case ast.CallKind:
		err = checkCall(part.AsCall())
	case ast.ComprehensionKind:
		rounds, err = loopRounds(part.AsComprehension().IterRange())
	default:
		err = errNoData
	}
	if err != nil {
		return 0, err
	}
	for _, child := range part.Children() {
		inner, err := e.inspect(child)
		if err != nil {
			return 0, err
		}
		steps += rounds * inner
	}
	if steps >= maxSteps {
		return 0, fmt.Errorf("it can take more than %d steps: split it into several expressions", maxSteps)
	}
	return steps + 1, nil
}

// loopRounds refuses items that could grow from one loop to the next.
func loopRounds(list ast.Expr) (int, error) {
	valid := list.Kind() == ast.ListKind
	for _, item := range list.AsList().Elements() {
		valid = valid && (item.Kind() == ast.LiteralKind || asksForCondition(item.AsCall()))
	}
	if !valid {
		return 0, errors.New("a macro such as exists needs a list that is written out, such as ['DiskPressure', 'MemoryPressure']")
	}
	return max(list.AsList().Size(), 1), nil
}

func asksForCondition(call ast.CallExpr) bool {
	return call.FunctionName() == hasCondition || call.FunctionName() == hasConditionSince
}

// checkCall finds mistakes in literal arguments, although the call may run only on the day of a failure.
func checkCall(call ast.CallExpr) (err error) {
	function, arguments := call.FunctionName(), call.Args()
	if !asksForCondition(call) {
		if isNamed := strings.IndexFunc(function, unicode.IsLetter) == 0 || strings.HasPrefix(function, "."); isNamed && function != "size" {
			return fmt.Errorf("there is no function %s: %w", function, errNoData)
		}
		return nil
	}
	for i, argument := range arguments {
		if argument.Kind() != ast.LiteralKind || err != nil {
			continue
		}
		text := fmt.Sprint(argument.AsLiteral().Value())
		if i == 1 {
			err = checkStatus(text)
		} else if function == hasConditionSince && i > 1 && i == len(arguments)-1 {
			_, err = parseDuration(text)
		}
	}
	return err
}
