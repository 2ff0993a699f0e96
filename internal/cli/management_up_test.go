// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Without --kubernetes-version, up builds the recorded version, not the default.
func TestUpKeepsRecordedVersion(t *testing.T) {
	home := t.TempDir()
	// The build of this version fails, so nothing is started.
	if err := os.WriteFile(filepath.Join(home, "settings.json"), []byte(`{"kubernetesVersion":"v1.2.3"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SLIPWAY_CACHE", t.TempDir())
	for _, more := range [][]string{nil, {"--detach"}} {
		tool, _, failures := newTool()
		if code := tool.run(context.Background(), append([]string{"up", "--home", home}, more...)); code == 0 {
			t.Fatalf("up %v: got exit code 0", more)
		}
		if output := failures.String(); !strings.Contains(output, "v1.2.3") {
			t.Errorf("up %v: got output %s", more, output)
		}
	}
	arguments := detachedArguments(upFlags{kubernetesVersion: "v1.36.3"})
	if at := slices.Index(arguments, "--kubernetes-version"); at < 0 || arguments[at+1] != "v1.36.3" {
		t.Errorf("arguments of the background process: %v", arguments)
	}
}

// An incompatible version is an error before the build.
func TestUpRejectsDowngradeBeforeBuild(t *testing.T) {
	home, cache := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(home, "settings.json"), []byte(`{"kubernetesVersion":"v1.37.1"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SLIPWAY_CACHE", cache)
	for _, more := range [][]string{nil, {"--detach"}} {
		tool, _, failures := newTool()
		if code := tool.run(context.Background(), append([]string{"up", "--home", home, "--kubernetes-version", "v1.36.3"}, more...)); code == 0 {
			t.Fatalf("up %v: got exit code 0", more)
		}
		if output := failures.String(); !strings.Contains(output, "Kubernetes v1.37.1 wrote the data") || strings.Contains(output, "...") {
			t.Errorf("up %v: got output %s", more, output)
		}
	}
	if built, err := os.ReadDir(cache); err != nil || len(built) > 0 {
		t.Errorf("built first: %v %v", built, err)
	}
}

func TestUpRejectsForeignDirectory(t *testing.T) {
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, "thesis.txt"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	tool, _, failures := newTool()
	if code := tool.run(context.Background(), []string{"up", "--home", home, "--kubernetes-version", "v1.2.3"}); code == 0 {
		t.Fatal("got exit code 0")
	}
	if !strings.Contains(failures.String(), "is not a data directory of slipway") {
		t.Errorf("got output %s", failures)
	}
}
