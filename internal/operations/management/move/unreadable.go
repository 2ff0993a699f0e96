// SPDX-License-Identifier: Apache-2.0

package move

import (
	"fmt"
	"slices"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// checkMarks returns an error if a selected object has an unreadable mark on one side. The other side may manage it already.
func (m *mover) checkMarks(name string, side *graph) error {
	for _, u := range m.source.units {
		if !m.Selection.includes(u.root) {
			continue
		}
		for _, original := range slices.Concat(u.members, u.shared) {
			if o := side.byKey[keyOf(original)]; o != nil && markOf(o).Phase == unreadable {
				return fmt.Errorf("%s: %w", name, explainMark(o))
			}
		}
	}
	return nil
}

func explainMark(o *object) error {
	_, cause := records.Decode[mark](o.GetAnnotations()[clusterv1.MoveAnnotation])
	command := shell.Command("kubectl annotate %s %s --field-manager=%s %s-",
		strings.ToLower(o.GroupVersionKind().GroupKind().String()), o.GetName(), FieldManager, clusterv1.MoveAnnotation)
	if o.GetNamespace() != "" {
		command += shell.Command(" -n %s", o.GetNamespace())
	}
	return fmt.Errorf("%s may be in a move: its annotation %s %w. Without the annotation it stays paused; resume it only if no other management "+
		"cluster manages it. To remove the annotation, run: %s", refTo(o), clusterv1.MoveAnnotation, cause, command)
}
