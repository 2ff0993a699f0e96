// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"regexp"
	"slices"

	"github.com/slipway-project/slipway/internal/system/terminal"
)

// versionWarning comes with every request in v1beta1. The warnings about its fields are more useful.
var versionWarning = regexp.MustCompile(`^\S*cluster\.x-k8s\.io/v1beta1 \w+ is deprecated; use \S+/v1beta2$`)

// serverWarnings passes the API server's warnings to the collector in the context of a request, and drops the others.
type serverWarnings struct{}

type warningsKey struct{}

// HandleWarningHeaderWithContext implements rest.WarningHandlerWithContext.
func (serverWarnings) HandleWarningHeaderWithContext(ctx context.Context, _ int, _, text string) {
	if collected, ok := ctx.Value(warningsKey{}).(*[]string); ok && !slices.Contains(*collected, text) && !versionWarning.MatchString(text) {
		*collected = append(*collected, text)
	}
}

// collectWarnings returns a context for requests of one goroutine.
func collectWarnings(ctx context.Context, into *[]string) context.Context {
	return context.WithValue(ctx, warningsKey{}, into)
}

// warnf prints a warning of the command itself.
func (t *tool) warnf(format string, values ...any) {
	fmt.Fprintln(t.err, "Warning: "+terminal.EscapeLine(fmt.Sprintf(format, values...)))
}
