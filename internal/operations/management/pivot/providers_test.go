// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"testing"

	"github.com/slipway-project/slipway/internal/management/components"
)

func TestProvidersToInstall(t *testing.T) {
	wanted := []components.Provider{{Name: "own", Health: components.BuiltInHealth}, {Name: "done"}, {Name: "interrupted"}, {Name: "absent"}}
	present := []components.Provider{{Name: "done", Health: components.Ready}, {Name: "interrupted"}}
	if got := withoutReady(wanted, present); len(got) != 2 || got[0].Name != "interrupted" || got[1].Name != "absent" {
		t.Errorf("got %v", got)
	}
}
