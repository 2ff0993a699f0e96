// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/test/programs"
)

var record = flag.String("record", "", "record this checkout under the given name of a version")

// patience limits each wait. Several management clusters may start at once on a busy machine.
const patience = 10 * time.Minute

// slipwayPath links the program for the first test that needs it.
var slipwayPath func() (string, error)

func TestMain(m *testing.M) {
	log.SetLogger(logr.Discard())
	folder, err := os.MkdirTemp("", "compat-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(folder)
	slipwayPath = sync.OnceValues(func() (string, error) { return programs.Slipway(folder) })
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// recordedVersions returns the names of the files with a suffix, without it.
func recordedVersions(t *testing.T, folder, suffix string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(folder, "*"+suffix))
	if err != nil || len(names) == 0 {
		t.Fatalf("no version is recorded in %s: %v", folder, err)
	}
	for i, name := range names {
		names[i] = strings.TrimSuffix(filepath.Base(name), suffix)
	}
	return names
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	return content
}

func readJSON(t *testing.T, path string, into any) {
	t.Helper()
	must(t, json.Unmarshal(readFile(t, path), into))
}
