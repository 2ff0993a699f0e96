// SPDX-License-Identifier: Apache-2.0

package configs

import (
	"errors"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/util/validation/field"
	authentication "k8s.io/apiserver/pkg/authentication/cel"
	authorization "k8s.io/apiserver/pkg/authorization/cel"
)

var (
	authenticationCompiler = sync.OnceValue(authentication.NewDefaultCompiler)
	authorizationCompiler  = sync.OnceValue(authorization.NewDefaultCompiler)
	errTooCostly           = errors.New("too costly")
)

const (
	mostExpressions   = 200
	longestExpression = 2000
	// mostMaps is low because each map can double the size of the type that the compiler works out, as in x.map(y, {y: y}).
	mostMaps = 6
)

// boundedCompiler compiles the CEL of one file, unless that could hold up the process that serves all clusters.
type boundedCompiler struct {
	expressions int
	gaveUp      bool
}

func (c *boundedCompiler) affords(expression string) bool {
	c.expressions++
	maps := strings.Count(expression, "{") + strings.Count(expression, "transformMap")
	c.gaveUp = c.gaveUp || c.expressions > mostExpressions || len(expression) > longestExpression || maps > mostMaps
	return !c.gaveUp
}

// certain returns the errors of a validation, unless the compiler has caused some by giving up.
func (c *boundedCompiler) certain(d *document, found field.ErrorList) field.ErrorList {
	if !c.gaveUp {
		return found
	}
	d.warn("it is not validated, because it has more than %d expressions, or one with more than %d characters or %d maps", mostExpressions,
		longestExpression, mostMaps)
	return nil
}

func (c *boundedCompiler) CompileClaimsExpression(expression authentication.ExpressionAccessor) (authentication.CompilationResult, error) {
	if !c.affords(expression.GetExpression()) {
		return authentication.CompilationResult{}, errTooCostly
	}
	return authenticationCompiler().CompileClaimsExpression(expression)
}

func (c *boundedCompiler) CompileUserExpression(expression authentication.ExpressionAccessor) (authentication.CompilationResult, error) {
	if !c.affords(expression.GetExpression()) {
		return authentication.CompilationResult{}, errTooCostly
	}
	return authenticationCompiler().CompileUserExpression(expression)
}

func (c *boundedCompiler) CompileCELExpression(expression authorization.ExpressionAccessor) (authorization.CompilationResult, error) {
	if !c.affords(expression.GetExpression()) {
		return authorization.CompilationResult{}, errTooCostly
	}
	return authorizationCompiler().CompileCELExpression(expression)
}
