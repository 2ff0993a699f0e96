// SPDX-License-Identifier: Apache-2.0

package catalog

import (
	"path/filepath"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestCheckVersion(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	source := filepath.Join(buildtest.Checkout(t, "v1.37.1"), "internal/nodeimage")
	if err := CheckVersion(buildenv.Options{SourceDir: source, Version: "1.37.1"}); err != nil {
		t.Error(err)
	}
	buildtest.ExpectError(t, CheckVersion(buildenv.Options{SourceDir: source, Version: "v1.30.0"}), "v1.30.0", "v1.37.1")
	buildtest.ExpectError(t, CheckVersion(buildenv.Options{SourceDir: source, Version: "v1.37.1", From: "x"}), "--from")
	buildtest.ExpectError(t, CheckVersion(buildenv.Options{SourceDir: source, Version: "v1.38.0", From: buildenv.FromSource}), "--from release")
	if err := CheckVersion(buildenv.Options{SourceDir: source, Version: "v1.37.9", From: buildenv.FromSource}); err != nil {
		t.Error(err)
	}
}
