// SPDX-License-Identifier: Apache-2.0

package oci

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/slipway-project/slipway/internal/system/containerengine"
	"github.com/slipway-project/slipway/test/buildtest"
)

func startEngine(t *testing.T) (*buildtest.FakeEngine, Engine) {
	t.Helper()
	fake, address := buildtest.ServeEngine(t)
	e, err := Open(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	return fake, e
}

func testLayer(t *testing.T, content string) Layer {
	t.Helper()
	return Layer{Path: filepath.Join(buildtest.WriteTree(t, map[string]string{"tree/file": content}), "tree"), Origin: content}
}

func TestConnectErrorHasRemedy(t *testing.T) {
	_, err := Open(t.Context(), "unix:///nonexistent/docker.sock")
	buildtest.ExpectError(t, err, "unix:///nonexistent/docker.sock", "start the engine", "DOCKER_HOST")
	t.Setenv("DOCKER_HOST", "ssh://somewhere")
	_, err = Open(t.Context(), "")
	buildtest.ExpectError(t, err, "ssh://somewhere", "ssh -L")
}

// TestEngineAddresses verifies the addresses that internal/providers/docker/containers also uses.
func TestEngineAddresses(t *testing.T) {
	t.Setenv("DOCKER_HOST", "")
	t.Setenv("XDG_RUNTIME_DIR", "/run/user/7")
	usual := []string{
		"unix:///var/run/docker.sock", "unix:///run/user/7/docker.sock",
		"unix:///run/user/7/podman/podman.sock", "unix:///run/podman/podman.sock",
	}
	hosts, given := containerengine.Addresses("")
	if diff := cmp.Diff(usual, hosts); diff != "" || given {
		t.Errorf("given %v, %s", given, diff)
	}
	t.Setenv("DOCKER_HOST", "tcp://environment:1")
	for host, want := range map[string]string{"": "tcp://environment:1", "unix:///option": "unix:///option"} {
		if hosts, given := containerengine.Addresses(host); len(hosts) != 1 || hosts[0] != want || !given {
			t.Errorf("%q: %v, given %v", host, hosts, given)
		}
	}
}

func TestFirstAnsweringSkipsUnreachableEngines(t *testing.T) {
	_, answers := buildtest.ServeEngine(t)
	const dead = "unix:///nonexistent/docker.sock"
	api, _ := firstAnswering(t.Context(), []string{dead, answers})
	if api == nil {
		t.Fatal("the responding engine was not found")
	}
	defer api.Close()
	if api.DaemonHost() != answers {
		t.Errorf("connected to %s", api.DaemonHost())
	}
	if none, tried := firstAnswering(t.Context(), []string{dead, dead}); none != nil || len(tried) != 2 || !strings.HasPrefix(tried[0], dead) {
		t.Errorf("%v, %v", none, tried)
	}
}

func TestLoadReportsEngineError(t *testing.T) {
	fake, e := startEngine(t)
	fake.LoadError = "no space left on device"
	err := e.Load(t.Context(), []string{"slipway/node:v1"}, ImageConfig{}, time.Unix(0, 0), []Layer{testLayer(t, "x")})
	buildtest.ExpectError(t, err, "slipway/node:v1", "no space left on device")

	fake.LoadError = ""
	missing := Layer{Path: filepath.Join(t.TempDir(), "missing.tar")}
	if err := e.Load(t.Context(), []string{"slipway/node:v1"}, ImageConfig{}, time.Unix(0, 0), []Layer{missing}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing layer: %v", err)
	}
}

func TestImageConfigurationIsReproducible(t *testing.T) {
	layers := []Layer{testLayer(t, "base"), testLayer(t, "top")}
	config := ImageConfig{
		Entrypoint: []string{"/init"}, StopSignal: "SIGRTMIN+3", Volumes: map[string]struct{}{"/var": {}},
		Labels: map[string]string{"b": "2", "a": "1"},
	}
	created := time.Date(2026, 1, 2, 3, 4, 5, 0, time.FixedZone("", 3600))
	var archive, again bytes.Buffer
	names := []string{"slipway/node:v1"}
	err := errors.Join(writeArchive(&archive, names, config, created, layers), writeArchive(&again, names, config, created, layers))
	if err != nil || archive.String() != again.String() {
		t.Fatalf("the archives differ, or: %v", err)
	}
	image, err := tarball.Image(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive.Bytes())), nil }, nil)
	if err != nil {
		t.Fatal(err)
	}
	first, _ := image.RawConfigFile()
	var sums []string
	for _, l := range layers {
		packed, _ := os.ReadFile(l.Path + ".tar")
		if sums = append(sums, fmt.Sprintf("sha256:%x", sha256.Sum256(packed))); !bytes.Contains(archive.Bytes(), packed) {
			t.Errorf("the archive lacks the uncompressed layer %s", l.Origin)
		}
	}
	var got struct {
		OS, Created string
		Config      ImageConfig
		RootFS      struct {
			DiffIDs []string `json:"diff_ids"`
		}
		History []map[string]string
	}
	if err := json.Unmarshal(first, &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(config, got.Config); diff != "" {
		t.Error(diff)
	}
	if got.OS != "linux" || got.Created != "2026-01-02T02:04:05Z" || len(got.History) != 2 || got.History[1]["created_by"] != "top" {
		t.Errorf("%s", first)
	}
	if diff := cmp.Diff(sums, got.RootFS.DiffIDs); diff != "" {
		t.Error(diff)
	}
}
