// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"slices"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// useExtensions lets the controllers ask the extensions of the source. It uses the stored ExtensionConfigs: a plan sends nothing to an
// address that only a file names.
func (s *Simulator) useExtensions(ctx context.Context, source Source) (err error) {
	if s.extensions, err = extensions.NewPreview(ctx, source.Reader, source.Extensions, s.Now); err == nil {
		s.operators[hooks.System] = s.extensions
	}
	return err
}

// extensionNotes names the hooks that were called or assumed.
func (s *Simulator) extensionNotes(dryRuns []DryRunResult) []string {
	notes := slices.Clone(s.extensions.Notes)
	for _, run := range dryRuns {
		if run.After.GroupVersionKind().Group == runtimev1.GroupVersion.Group && !isUnchanged(run) {
			notes = append(notes, fmt.Sprintf("This plan ignores the change of ExtensionConfig %s, which may replace machines.", run.After.GetName()))
		}
	}
	return notes
}
