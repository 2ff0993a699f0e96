// SPDX-License-Identifier: Apache-2.0

package healing

import (
	"strings"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// ReplacedFolder on a host has the edited files that a repair has replaced.
const ReplacedFolder = "/var/lib/slipway/host/installed/replaced"

// Damage has the paths on a host that differ from the record of its installation.
type Damage struct {
	// Broken are programs and links. Edited are configuration files and sysctls, which an administrator may have changed on purpose.
	Missing, Broken, Edited []string
}

// String describes the damage; empty if there is none.
func (d Damage) String() string {
	var parts []string
	for i, paths := range [][]string{d.Missing, d.Broken, d.Edited} {
		if len(paths) > 0 {
			parts = append(parts, []string{"are missing: ", "are damaged: ", "were changed: "}[i]+plan.JoinFirst(paths, 4, ", "))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return "files or settings that Slipway has installed " + strings.Join(parts, "; others ")
}
