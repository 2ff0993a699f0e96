// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/internal/nodeagent/commands"
	"github.com/slipway-project/slipway/test/programs"
)

var record = flag.String("record", "", "record this checkout under the given name of a version")

// newest is the only version that -short checks.
const newest = "9484a477"

// namesOnly lists the versions whose recordings have the names of their policies, but neither expressions nor requests.
var namesOnly = []string{"1c27470", "4cd976bc", "9059567f", "4f701502"}

// patience limits each wait. Several management clusters may start at once on a busy machine.
const patience = 10 * time.Minute

// slipwayPath links the program for the first test that needs it.
var slipwayPath func() (string, error)

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == agentCommand {
		commands.Main()
	}
	if flag.Parse(); *record != "" && *record != newest {
		fmt.Fprintf(os.Stderr, "set the constant newest to %q first, or -short would check an earlier version\n", *record)
		os.Exit(2)
	}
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
	if *record == "" && !slices.Contains(names, newest) {
		t.Fatalf("%s is not recorded in %s", newest, folder)
	}
	return names
}

// eachVersion runs a subtest for each recorded version.
func eachVersion(t *testing.T, folder, suffix string, check func(t *testing.T, version string)) {
	t.Helper()
	for _, version := range recordedVersions(t, folder, suffix) {
		t.Run(version, func(t *testing.T) {
			if testing.Short() && version != newest {
				t.Skipf("a long case: -short checks only %s", newest)
			}
			check(t, version)
		})
	}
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
