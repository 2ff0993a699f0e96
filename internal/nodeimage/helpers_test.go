// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/test/buildtest"
)

// tinyPart returns a part that compiles in a moment.
func tinyPart(t *testing.T) parts.Part {
	dir := buildtest.WriteTree(t, map[string]string{"go.mod": "module example.com/tiny\n\ngo 1.26.0\n", "go.sum": "",
		"main.go": "package main\n\nfunc main() { println(1) }\n"})
	return parts.Part{Name: "tiny", Programs: []gobuild.Program{{Output: "tiny", Packages: []string{"."}}}}.CompiledFrom(dir, "main.go")
}

// testToolchain finds Go with the settings for this package's module.
func testToolchain(t *testing.T) gobuild.Toolchain {
	t.Helper()
	tools, err := gobuild.FindToolchain(t.Context(), ".")
	if err != nil {
		t.Skip(err)
	}
	return tools
}
