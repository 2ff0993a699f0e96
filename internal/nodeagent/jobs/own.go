// SPDX-License-Identifier: Apache-2.0

package jobs

import "github.com/slipway-project/slipway/internal/nodeagent/undo"

// Own adds paths to the record, so that Clean of any version removes them. A container has no record.
func (h *Host) Own(paths ...string) error {
	return h.locked(func() error {
		r, err := h.loadRecord()
		if r == nil {
			return err
		}
		return inOrder(func() error { return r.Files.Add(h.tree, undo.Replaced, paths...) }, func() error { return h.saveRecord(r) })
	})
}
