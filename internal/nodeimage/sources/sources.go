// SPDX-License-Identifier: Apache-2.0

// Package sources contains the source files of the Go modules in nodeimage, nodeagent and podnetwork, so that the program can build
// images without a checkout. Go embeds no files of other modules; "go test ./internal/nodeimage/sources -update"
// copies them to an archive.
package sources

import (
	"bytes"
	_ "embed"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/txtar"
)

// Archive contains the source files of all modules in the format of package txtar, which has neither times
// nor modes.
//
//go:embed sources.txtar
var Archive []byte

// IsSource reports whether a build uses a file of a module. Tests, hidden files and the programs that go
// build leaves in a checkout do not count.
func IsSource(path string) bool {
	name := filepath.Base(path)
	return !strings.HasPrefix(name, ".") && !strings.HasSuffix(name, "_test.go") &&
		slices.Contains([]string{".go", ".mod", ".sum", ".txt"}, filepath.Ext(name))
}

// Normalize returns a text with the line endings of the repository. Git can be configured to change them in a checkout.
func Normalize(data []byte) []byte { return bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")) }

// Files returns the files of an archive by path.
func Files(archive []byte) map[string][]byte {
	files := map[string][]byte{}
	for _, file := range txtar.Parse(archive).Files {
		files[file.Name] = file.Data
	}
	return files
}
