// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"testing"

	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

func TestUndoEndsProtection(t *testing.T) {
	c := newCluster(t, "")
	c.Objects = append(c.Objects, protection.Guards(nil)...)
	c.must(c.adopt())
	left := []reference{indexReference}
	c.must(c.Client.Create(t.Context(), indexReference.object()))
	for _, guard := range protection.Guards(nil) {
		left = append(left, referenceTo(guard.GetObjectKind().GroupVersionKind(), guard))
		held := c.get(left[len(left)-1])
		held.SetFinalizers([]string{protection.Finalizer})
		c.must(c.Client.Update(t.Context(), held))
	}
	c.must(c.undo())
	for _, one := range left {
		if c.get(one) != nil {
			t.Errorf("%s is left", one)
		}
	}
}
