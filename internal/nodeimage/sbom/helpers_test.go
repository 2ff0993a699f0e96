// SPDX-License-Identifier: Apache-2.0

package sbom

import (
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
)

// testToolchain finds Go with the settings for this package's module.
func testToolchain(t *testing.T) gobuild.Toolchain {
	t.Helper()
	tools, err := gobuild.FindToolchain(t.Context(), ".")
	if err != nil {
		t.Skip(err)
	}
	return tools
}
