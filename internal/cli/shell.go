// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// homeFlag returns " --home DIRECTORY", or nothing for the default data directory.
func homeFlag(home string) shell.Words {
	if standalone.IsDefaultHome(home) {
		return ""
	}
	return shell.Words(shell.Command(" --home %s", home))
}
