// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestProgramContainsBuilderWithoutTests(t *testing.T) {
	for _, folder := range []string{"", "buildenv/", "catalog/", "debianbase/", "filetree/", "gobuild/", "oci/", "parts/", "sbom/"} {
		all, _ := filepath.Glob(folder + "*.go")
		want := slices.DeleteFunc(all, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
		if got, _ := fs.Glob(builderSources, folder+"*.go"); len(got) == 0 || !slices.Equal(got, want) {
			t.Errorf("the patterns of builderSources match %q, want %q", got, want)
		}
	}
}
