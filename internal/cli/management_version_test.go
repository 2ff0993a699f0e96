// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/operations"
)

func TestChooseVersion(t *testing.T) {
	newest := []string{operations.DefaultVersion, "v1.36.3"}
	for _, c := range []struct {
		recorded  string
		buildable []string
		want      string
		note      string
	}{
		{"", newest, operations.DefaultVersion, ""},
		{"unknown", newest, operations.DefaultVersion, ""},
		{operations.DefaultVersion, newest, operations.DefaultVersion, ""},
		{"v1.37.0", newest, operations.DefaultVersion, "from Kubernetes v1.37.0 to " + operations.DefaultVersion},
		{"v1.36.3", newest, "v1.36.3", "slipway up --kubernetes-version " + operations.DefaultVersion},
		{"v1.36.1", newest, "v1.36.3", "from Kubernetes v1.36.1 to v1.36.3"},
		// The checkout has an older patch release: patch releases can read each other's data.
		{"v1.37.9", newest, operations.DefaultVersion, "from Kubernetes v1.37.9"},
		// The checkout has the next minor version only.
		{"v1.36.3", []string{"v1.38.0", "v1.37.2", "v1.37.10"}, "v1.37.10", "to v1.37.10"},
		// Without a checkout, and without a compatible version.
		{"v1.37.0", nil, "v1.37.0", ""},
		{"v1.36.3", nil, "v1.36.3", "slipway up --kubernetes-version " + operations.DefaultVersion},
		{"v1.99.0", newest, "v1.99.0", ""},
	} {
		got, note := chooseVersion(c.recorded, c.buildable)
		if got != c.want || (note == "") != (c.note == "") || !strings.Contains(note, c.note) || strings.Contains(note, "\n") {
			t.Errorf("data of %q, checkout with %v: got %s, want %s; note %q", c.recorded, c.buildable, got, c.want, note)
		}
	}
}

func TestCompatibleVersions(t *testing.T) {
	offered := []string{"v1.38.0", "v1.37.1", "v1.37.10", "v1.36.9", "v1.36.10", "v1.35.9", "runtime", "v2.36.0"}
	if diff := cmp.Diff([]string{"v1.36.10", "v1.36.9", "v1.37.10", "v1.37.1"}, compatibleVersions("v1.36.3", offered)); diff != "" {
		t.Error(diff)
	}
}

// fakeBinaryCache returns a cache with binaries that print their versions, by Kubernetes version that of etcd.
func fakeBinaryCache(t *testing.T, built map[string]string) string {
	t.Helper()
	cache := t.TempDir()
	for kubernetes, etcd := range built {
		dir := filepath.Join(cache, "binaries", kubernetes)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		for name, text := range map[string]string{
			".inputs": "", "kube-apiserver": "#!/bin/sh\necho Kubernetes " + kubernetes, "etcd": "#!/bin/sh\necho etcd Version: " + etcd,
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
				t.Fatal(err)
			}
		}
	}
	return cache
}

// The new version of the checkout cannot be built without a network.
func TestFindBinariesFallsBackToBuiltVersion(t *testing.T) {
	t.Setenv("SLIPWAY_CACHE", fakeBinaryCache(t, map[string]string{"v1.37.0": "3.7.0", "v1.37.3": "3.6.1", "v1.36.3": "3.6.1", "v1.38.0": "3.7.0"}))
	t.Setenv("PATH", t.TempDir())                           // no Go
	t.Setenv(buildenv.FromEnvironment, buildenv.FromSource) // no downloads
	source := t.TempDir()
	for path, text := range map[string]string{
		"v1.37/go.mod":         "module x\nrequire go.etcd.io/etcd/server/v3 v3.7.0\nrequire k8s.io/kubernetes v1.37.9\n",
		"v1.37/coredns/go.mod": "module x\nrequire github.com/coredns/coredns v1.14.6\n",
	} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(source, path)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(source, path), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		settings, requested string
		exactly             bool
		want                string
	}{
		// v1.37.3 has an older etcd than the version that wrote the data.
		{`{"kubernetesVersion":"v1.37.1","etcdVersion":"3.7.0"}`, "v1.37.9", false, "v1.37.0"},
		{`{"kubernetesVersion":"v1.37.0","etcdVersion":"3.7.0"}`, "v1.37.0", true, "v1.37.0"},
		{`{"kubernetesVersion":"v1.37.0","etcdVersion":"3.7.0"}`, "v1.37.9", true, ""},
		{`{"kubernetesVersion":"v1.39.0","etcdVersion":"3.7.0"}`, "v1.39.0", false, ""},
		{`{}`, "v1.37.9", false, "v1.37.3"},
	} {
		home := t.TempDir()
		if err := os.WriteFile(filepath.Join(home, "settings.json"), []byte(c.settings), 0o600); err != nil {
			t.Fatal(err)
		}
		tool, _, output := newTool()
		p := newProgress(tool.err, tool.now)
		found, err := findBinaries(t.Context(), home, buildenv.Options{Version: c.requested, SourceDir: source}, c.exactly, p)
		if found.version != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%s, requested %s (exactly: %v): got %q, want %q; %v", c.settings, c.requested, c.exactly, found.version, c.want, err)
		}
		if lines := strings.Count(output.String(), "\n"); c.want != "" && (lines != 1 || !strings.Contains(output.String(), "runs "+c.want)) {
			t.Errorf("%s: got output %q", c.settings, output)
		}
	}
}
