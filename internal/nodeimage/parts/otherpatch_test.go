// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/test/buildtest"
)

// moduleProxy returns the URL of a proxy for Go modules. Each module has a package with its version in a constant.
func moduleProxy(t *testing.T, modules ...string) string {
	t.Helper()
	files := map[string]string{}
	for _, module := range modules {
		path, version, _ := strings.Cut(module, "@")
		var archive bytes.Buffer
		writer := zip.NewWriter(&archive)
		source, err := writer.Create(module + "/version.go")
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(source, "package %s\n\nconst Version = %q\n", filepath.Base(path), version)
		if err := writer.Close(); err != nil {
			t.Fatal(err)
		}
		base := path + "/@v/" + version
		files[base+".zip"], files[base+".mod"] = archive.String(), "module "+path+"\n"
		files[base+".info"] = fmt.Sprintf(`{"Version":%q,"Time":"2026-09-01T00:00:00Z"}`, version)
	}
	return "file://" + buildtest.WriteTree(t, files)
}

func TestOtherPatchReleaseIsCompiled(t *testing.T) {
	tools := testToolchain(t)
	tools.User["GOPROXY"] = moduleProxy(t, "k8s.io/kubernetes@v1.37.1", "k8s.io/api@v0.37.1")
	tools.User["GOSUMDB"], tools.User["GOMODCACHE"], tools.User["GOTOOLCHAIN"] = "off", t.TempDir(), "local"
	t.Cleanup(func() { // Go writes its module cache read-only
		if _, err := (gobuild.Command{Dir: os.TempDir(), Env: tools.Environment(), Program: tools.Path,
			Args: []string{"clean", "-modcache"}}).Run(context.Background()); err != nil {
			t.Error(err)
		}
	})
	const pins = "module example.com/pins\n\ngo 1.24\n\nrequire (\n\tk8s.io/api v0.0.0\n\tk8s.io/kubernetes v1.37.3\n)\n\nreplace k8s.io/api => k8s.io/api v0.37.3\n"
	source := buildtest.WriteTree(t, map[string]string{
		"go.mod": pins, "go.sum": "",
		"kubernetes/main.go": `package main; import ("os"; "k8s.io/api"; "k8s.io/kubernetes"); func main() { os.Stdout.WriteString(kubernetes.Version + " " + api.Version) }`,
	})
	a := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir(), From: buildenv.FromSource})
	a.tools = &tools

	dir := t.TempDir()
	record, err := a.obtain(t.Context(), kubernetesPart(catalog.Release{Version: "v1.37.1", Pinned: "v1.37.3", Dir: source}), dir)
	if err != nil || record.Version != "v1.37.1" {
		t.Fatalf("record %+v: %v", record, err)
	}
	if got, err := (gobuild.Command{Program: filepath.Join(dir, "kubeadm")}).Run(t.Context()); err != nil || got != "v1.37.1 v0.37.1" {
		t.Errorf("compiled from %q: %v", got, err)
	}
	if text, err := os.ReadFile(filepath.Join(source, "go.mod")); err != nil || string(text) != pins {
		t.Errorf("the sources are changed (%v):\n%s", err, text)
	}
	for version, want := range map[string]bool{"v1.37.1": true, "v1.37.2": false, "v1.37.3": false} {
		if got, err := a.fits(kubernetesPart(catalog.Release{Version: version, Pinned: "v1.37.3", Dir: source}), record); got != want || err != nil {
			t.Errorf("the programs fit %s: %t, %v", version, got, err)
		}
	}

	_, err = a.obtain(t.Context(), kubernetesPart(catalog.Release{Version: "v1.37.99", Pinned: "v1.37.3", Dir: source}), t.TempDir())
	buildtest.ExpectError(t, err, "Kubernetes v1.37.99", "check that the release exists", "or use v1.37.3")
}
