// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/nodeimage/releases/mirrortest"
	"github.com/slipway-project/slipway/internal/nodeimage/sources"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/long"
)

// TestUnknownMinor hides the sources of the newest minor version, builds its node image from release files, and runs a cluster of it.
// It replaces that image until it ends, so it must run alone.
func TestUnknownMinor(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	must := func(env []string, program string, arguments ...string) result {
		got := m.run(env, "", program, arguments...)
		if got.exitCode != 0 {
			t.Fatalf("%s %s: %s", program, arguments, got)
		}
		return got
	}
	cache, served, built := t.TempDir(), t.TempDir(), filepath.Dir(binariesDir)
	must(nil, "sh", "-c", `cd "$1/.." && cp -a --parents debian binaries/addons binaries/host binaries/network binaries/runtime "$2"`, "sh", built, cache)
	source, err := catalog.UnpackSources(sources.Archive, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	mirror, err := mirrortest.New(served)
	if err != nil {
		t.Fatal(err)
	}
	released := t.TempDir()
	if err := errors.Join(os.RemoveAll(filepath.Join(source, catalog.MinorOf(version))),
		os.Symlink(binariesDir, filepath.Join(released, version)), mirror.AddBuilt(released)); err != nil {
		t.Fatal(err)
	}

	image, kept := containers.NodeImage(version), "slipway/test-kept:"+version
	must(nil, "docker", "tag", image, kept)
	t.Cleanup(func() {
		must(nil, "sh", "-c", `docker rmi --force "$1" && docker tag "$2" "$1" && docker rmi "$2"`, "sh", image, kept)
	})
	env := []string{"SLIPWAY_CACHE=" + cache, "SLIPWAY_FROM=", catalog.SourceEnvironment + "=" + source,
		releases.MirrorEnvironment + "=file://" + served, releases.ChecksumsEnvironment + "=" + mirror.ChecksumsFile()}
	got := must(env, slipwayPath, "image", "build", "--kubernetes-version", version)
	t.Log(got)
	for _, want := range []string{version + " is untested", "Downloading Kubernetes", "Downloading etcd", "Downloading CoreDNS"} {
		if !strings.Contains(got.stderr, want) {
			t.Errorf("the output lacks %q", want)
		}
	}
	must(env, slipwayPath, "create", "cluster", "next", "--kubernetes-version", version, "--worker-machine-count", "0", "--addons", "none", "--wait")
	w := m.waitForCluster(keyOf("next"), 1, 0)
	w.expectVoters(t, 1)
	w.expectAddons(t, version)
	m.mustSlipway("delete", "cluster", "next", "--wait")
}
