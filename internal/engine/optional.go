// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Optional marks a watch without which the controller still works. It is left out if Options.Unavailable has its kind, or the scheme lacks it:
// the watch of a kind without a CRD would keep all controllers from starting.
func (i Input) Optional() Input {
	i.optional = true
	return i
}

// IsWatched reports whether Observe can read the kind of an optional input. For other readers than the engine's it cannot.
func IsWatched(from Reader, kind schema.GroupKind) bool {
	own, ok := from.(*reader)
	return ok && own.reconciler.watchedKinds[kind]
}

func (e *Engine) availableInputs(inputs []Input) []Input {
	return slices.DeleteFunc(slices.Clone(inputs), func(input Input) bool {
		return input.optional && (e.kindOf(input.object).Empty() || slices.Contains(e.options.Unavailable, e.kindOf(input.object).GroupKind()))
	})
}
