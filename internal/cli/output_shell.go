// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// homeFlag returns " --home DIRECTORY", or nothing for the default data directory.
func homeFlag(home string) shell.Words {
	if datadir.IsDefaultHome(home) {
		return ""
	}
	return shell.Words(shell.Command(" --home %s", home))
}
