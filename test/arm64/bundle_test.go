// SPDX-License-Identifier: Apache-2.0

package arm64

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/nodeimage/releases/mirrortest"
	"github.com/slipway-project/slipway/test/buildtest"
	"github.com/slipway-project/slipway/test/programs"
)

// The package and Debian's programs are real. Each program of the official releases is a copy of the package's pause.
func TestBundleWithoutGo(t *testing.T) {
	dir, version := unpack(t)
	binaries, home := programs.Binaries(t), t.TempDir()
	kubernetes, program, cache := filepath.Base(binaries), filepath.Join(home, "slipway"), filepath.Join(home, "cache")
	// make build names a commit differently.
	if output, err := exec.Command("go", "build", "-ldflags", "-s -w -X main.version="+version, "-o", program, "../../cmd/slipway").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	// kubeadm and the writer of image stores run during the build.
	buildtest.Succeed(t, filetree.SymlinkAll(filepath.Join(cache, "binaries"), map[string]string{kubernetes: binaries, "runtime": binaries + "/../runtime"}))
	serveReleases(t, kubernetes, filepath.Join(dir, "lib/slipway/pause/pause"))
	buildtest.NoGo(t)
	t.Setenv("SLIPWAY_CACHE", cache)
	t.Setenv("SLIPWAY_SOURCE", "")
	t.Setenv(buildenv.FromEnvironment, "")
	t.Chdir(home) // outside of the checkout, the program uses its own sources
	slipway := func(arguments ...string) error {
		output, err := exec.Command(program, arguments...).CombinedOutput()
		t.Logf("slipway %s\n%s", strings.Join(arguments, " "), output)
		if err != nil {
			return fmt.Errorf("%w: %s", err, output)
		}
		return nil
	}
	build := []string{"image", "build", "--hosts", "--kubernetes-version", kubernetes, "--architecture", "arm64"}
	buildtest.ExpectError(t, slipway(build...), "slipway image add-package")
	buildtest.Succeed(t, slipway("image", "add-package", findPackage(t, "*-linux-arm64.tar.gz")), slipway("image", "add-package", findPackage(t, "*_arm64.deb")))
	agent, err := nodeimage.FindAgent(t.Context(), "arm64")
	buildtest.Succeed(t, err)
	restic, err := nodeimage.FindRestic(t.Context(), "arm64", nil)
	buildtest.Succeed(t, err, parts.CheckArchitecture("arm64", agent, restic), slipway(build...))
	buildtest.Succeed(t, nodeimage.WriteAddonImages(t.Context(), buildenv.Options{}, "arm64", filepath.Join(home, "addons.tar")))

	bundle, err := bundles.Find(cache, kubernetes, "arm64")
	buildtest.Succeed(t, err)
	start{output: "usage: slipway-host"}.check(t, bundle.Agent.Path)
	sums := checkArchive(t, bundle.Node)
	checkArchive(t, bundle.Addons)
	for _, part := range []string{"pause", "network", "addons", "crictl-*", "coredns-*"} {
		candidates, _ := filepath.Glob(filepath.Join(dir, "lib/slipway", part, "*"))
		if !slices.ContainsFunc(candidates, func(path string) bool { sum, _ := filetree.Sum(path); return sums[sum] }) {
			t.Errorf("the bundle has none of the package's %q", candidates)
		}
	}
}

// serveReleases starts a mirror in whose releases each program is the same one.
func serveReleases(t *testing.T, kubernetes, standIn string) {
	t.Helper()
	folder := t.TempDir()
	for _, name := range slices.Concat(parts.ComponentNames, parts.EtcdTools, parts.ContainerdPrograms, parts.NetworkPlugins, []string{"etcd", "runc"}) {
		buildtest.Succeed(t, os.Symlink(standIn, filepath.Join(folder, name)))
	}
	mirror, err := mirrortest.New(t.TempDir())
	buildtest.Succeed(t, err)
	buildtest.Succeed(t, mirror.AddFor("arm64", releases.KubernetesServer, kubernetes, folder))
	for _, project := range []releases.Program{releases.EtcdServer, releases.ContainerdRuntime, releases.RuncRuntime, releases.CNI} {
		for _, version := range releases.PinnedVersions(project, "arm64") {
			buildtest.Succeed(t, mirror.AddFor("arm64", project, version, folder))
		}
	}
	server := httptest.NewServer(mirrortest.Serve(mirror.Dir(), mirrortest.Faults{}))
	t.Cleanup(server.Close)
	t.Setenv(releases.MirrorEnvironment, server.URL)
	t.Setenv(releases.ChecksumsEnvironment, mirror.ChecksumsFile())
}

// checkArchive reads each ELF header and each image's configuration, and returns the checksums of the files.
func checkArchive(t *testing.T, file bundles.File) map[string]bool {
	t.Helper()
	input, err := os.Open(file.Path)
	buildtest.Succeed(t, err)
	defer input.Close()
	decoder, err := zstd.NewReader(input)
	buildtest.Succeed(t, err)
	defer decoder.Close()
	sums, headers, images := map[string]bool{}, 0, 0
	for archive := tar.NewReader(decoder); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		buildtest.Succeed(t, err)
		content, err := io.ReadAll(archive)
		buildtest.Succeed(t, err)
		sums[fmt.Sprintf("%x", sha256.Sum256(content))] = true
		var config struct{ Architecture, OS string }
		if program, err := elf.NewFile(bytes.NewReader(content)); err == nil {
			headers++
			if program.Machine != elf.EM_AARCH64 {
				t.Errorf("%s is for %s", header.Name, program.Machine)
			}
		} else if json.Unmarshal(content, &config) == nil && config.OS != "" {
			images++
			if config.Architecture != "arm64" {
				t.Errorf("the image with the configuration %s is for %s", header.Name, config.Architecture)
			}
		}
	}
	t.Logf("%d MB with %d programs and libraries, and %d images", file.Size/1e6, headers, images)
	if images == 0 {
		t.Errorf("%s has no images", file.Path)
	}
	return sums
}
