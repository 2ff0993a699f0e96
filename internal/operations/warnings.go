// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"regexp"
	"slices"
)

// versionWarning comes with every request in v1beta1. The warnings about its fields are more useful.
var versionWarning = regexp.MustCompile(`^\S*cluster\.x-k8s\.io/v1beta1 \w+ is deprecated; use \S+/v1beta2$`)

// ServerWarnings passes the API server's warnings to the collector in the context of a request, and drops the others.
type ServerWarnings struct{}

type warningsKey struct{}

// HandleWarningHeaderWithContext implements rest.WarningHandlerWithContext.
func (ServerWarnings) HandleWarningHeaderWithContext(ctx context.Context, _ int, _, text string) {
	if collected, ok := ctx.Value(warningsKey{}).(*[]string); ok && !slices.Contains(*collected, text) && !versionWarning.MatchString(text) {
		*collected = append(*collected, text)
	}
}

// CollectWarnings returns a context for requests of one goroutine.
func CollectWarnings(ctx context.Context, into *[]string) context.Context {
	return context.WithValue(ctx, warningsKey{}, into)
}
