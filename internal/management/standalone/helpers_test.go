// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/programs"
)

// fakeBinaries creates the three binaries as shell scripts with one line each.
func fakeBinaries(t *testing.T, lines map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{supervisor.EtcdName, supervisor.APIServerName, supervisor.ControllerManagerName} {
		programs.WriteScript(t, filepath.Join(dir, name), lines[name])
	}
	return dir
}
