// SPDX-License-Identifier: Apache-2.0

package installed

import (
	"crypto/sha256"
	"fmt"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// Edit changes the recorded text of a path, for a caller that makes the same change in the file. So a file that was damaged stays a
// finding, and its repair does not undo the change. write replaces a file atomically. A repetition completes an interrupted call.
func Edit(n *node.Node, path string, change func(string) string, write func(path, text string)) {
	for _, e := range entries(n) {
		if e.path != path || e.kind != text && e.kind != adopted || !n.Has(e.copy()) {
			continue
		}
		next := change(n.Tree.Text(e.copy()))
		if sum := fmt.Sprintf("%x", sha256.Sum256([]byte(next))); e.kind == text && e.hasCopy(n) && sum != e.value {
			n.Store(e.file(), e.kind+" "+sum+" "+e.path)
		}
		write(e.copy(), next)
	}
}
