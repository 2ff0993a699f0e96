// SPDX-License-Identifier: Apache-2.0

// Package programs gives tests the programs that they run, and links each of them once.
package programs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

const (
	// SlipwayVariable names the slipway under test. The Makefile sets it to bin/slipway.
	SlipwayVariable = "SLIPWAY_TEST_PROGRAM"
	// BinariesVariable names the folder that slipway image binaries prints.
	BinariesVariable = "SLIPWAY_TEST_BINARIES"
)

// Binaries returns the folder with etcd and the Kubernetes binaries, and skips the test if there is none.
func Binaries(t testing.TB) string {
	t.Helper()
	folder := os.Getenv(BinariesVariable)
	if folder == "" {
		t.Skipf("needs etcd and Kubernetes: run make test WITH=servers, or set %s to the output of slipway image binaries", BinariesVariable)
	}
	return folder
}

// Slipway returns the path of the program under test. If SlipwayVariable is not set, it builds the program of this checkout in folder.
func Slipway(folder string) (string, error) {
	if path := os.Getenv(SlipwayVariable); path != "" {
		// Go keeps the result of a test until a file changes that the test has looked at.
		_, err := os.Stat(path)
		return path, err
	}
	path := filepath.Join(folder, "slipway")
	return path, Build(path, ".", "github.com/slipway-project/slipway/cmd/slipway")
}

// Build writes a static program to path. The arguments are flags of go build and a package, as seen from dir: "." in a
// test, or the folder of a module that pins the package.
func Build(path, dir string, arguments ...string) error {
	// go run keeps the linked program in the build cache, which go build does not. Git fails in a checkout of another user.
	build := exec.Command("go", slices.Concat([]string{"run", "-trimpath", "-buildvcs=false", "-exec", "cp"}, arguments, []string{path})...)
	build.Dir = dir
	build.Env = append(build.Environ(), "CGO_ENABLED=0")
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil { // only the root module is in go.work
		build.Env = append(build.Env, "GOWORK=off")
	}
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", filepath.Base(path), err, output)
	}
	return nil
}
