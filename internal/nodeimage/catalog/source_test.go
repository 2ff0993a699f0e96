// SPDX-License-Identifier: Apache-2.0

package catalog

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestVersionsNewestFirst(t *testing.T) {
	dir := buildtest.Checkout(t, "v1.9.4", "v1.37.1", "v1.36.10", "v1.100.0")
	got, err := Versions(filepath.Join(dir, "internal/nodeimage"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"v1.100.0", "v1.37.1", "v1.36.10", "v1.9.4"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestVersionsOfThisCheckout(t *testing.T) {
	t.Setenv(SourceEnvironment, "")
	versions, err := Versions("")
	if err != nil {
		t.Fatal(err)
	}
	for i := 1; i < len(versions); i++ {
		if CompareVersions(versions[i-1], versions[i]) <= 0 {
			t.Errorf("%s before %s", versions[i-1], versions[i])
		}
	}
	for _, version := range versions {
		r, err := ReleaseOf(buildenv.Options{Version: version})
		if err != nil {
			t.Fatal(err)
		}
		for _, module := range []string{r.Dir, filepath.Join(r.Dir, "coredns")} {
			if _, err := os.Stat(filepath.Join(module, "go.sum")); err != nil {
				t.Errorf("%s is not pinned: %v", module, err)
			}
		}
	}
}

func TestFindReleaseErrorListsVersions(t *testing.T) {
	dir := filepath.Join(buildtest.Checkout(t, "v1.37.1", "v1.36.3"), "internal/nodeimage")
	r, err := findRelease(dir, "1.36.3") // without v
	if err != nil {
		t.Fatal(err)
	}
	want := Release{Version: "v1.36.3", Pinned: "v1.36.3", Dir: filepath.Join(dir, "v1.36"), Etcd: "v3.7.0", CoreDNS: "v1.14.6"}
	if diff := cmp.Diff(want, r, cmp.AllowUnexported(Release{})); diff != "" {
		t.Error(diff)
	}
	if r, err = findRelease(dir, "v1.37.12"); err != nil || r.Version != "v1.37.12" || r.Pinned != "v1.37.1" {
		t.Errorf("another patch release: %+v, %v", r, err)
	}
	for version, nearest := range map[string]string{"v1.38.0": "v1.37.1", "v1.34.2": "v1.36.3"} {
		if r, err = findRelease(dir, version); err != nil || r.Version != version || r.Pinned != nearest || r.HasSources() {
			t.Errorf("another minor version: %+v, %v", r, err)
		}
	}
	for _, unsupported := range []string{"v1.30.9", "v1.37", "v1.37.x", "v1.37.99999", "v1.37.2-rc.0"} {
		_, err = findRelease(dir, unsupported)
		buildtest.ExpectError(t, err, unsupported, "v1.37.1, v1.36.3", "from v1.31.0 on")
	}
}

func TestReadReleaseErrors(t *testing.T) {
	for name, test := range map[string]struct {
		files map[string]string
		want  []string
	}{
		"no Kubernetes": {map[string]string{"v1.37/go.mod": buildtest.GoMod("a.b/c v1.0.0")}, []string{"v1.37/go.mod", "does not require k8s.io/kubernetes"}},
		"wrong minor": {map[string]string{
			"v1.37/go.mod":         buildtest.GoMod("k8s.io/kubernetes v1.36.3"),
			"v1.37/etcd/go.mod":    buildtest.GoMod("go.etcd.io/etcd/server/v3 v3.6.8"),
			"v1.37/coredns/go.mod": buildtest.GoMod("github.com/coredns/coredns v1.14.2"),
		}, []string{"v1.36.3", "folder named v1.37"}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Versions(buildtest.WriteTree(t, test.files))
			buildtest.ExpectError(t, err, test.want...)
		})
	}
	_, err := Versions(buildtest.WriteTree(t, map[string]string{"v1.37/README": "no module", "other/go.mod": ""}))
	buildtest.ExpectError(t, err, "no Kubernetes version")
}

func TestRequiredVersionForms(t *testing.T) {
	for name, text := range map[string]string{
		"single": "module m\nrequire k8s.io/kubernetes v1.2.3\nreplace k8s.io/kubernetes => ../x\n",
		"block":  "require (\n\tk8s.io/kubernetes/more v9.9.9\n\tk8s.io/kubernetes v1.2.3 // indirect\n)\n",
	} {
		sources := fstest.MapFS{name: &fstest.MapFile{Data: []byte(text)}}
		if got, err := RequiredVersion(sources, name, KubernetesModule); err != nil || got != "v1.2.3" {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestFindSource(t *testing.T) {
	root := buildtest.Checkout(t, "v1.37.1")
	source := filepath.Join(root, "internal/nodeimage")
	deep := filepath.Join(root, "a", "b")
	if err := os.MkdirAll(deep, 0o755); err != nil {
		t.Fatal(err)
	}
	elsewhere := t.TempDir()

	t.Run("environment names the checkout", func(t *testing.T) {
		t.Setenv(SourceEnvironment, root)
		t.Chdir(elsewhere)
		expectSource(t, source)
	})
	t.Run("environment names the folder", func(t *testing.T) {
		t.Setenv(SourceEnvironment, source)
		expectSource(t, source)
	})
	t.Run("working directory upward", func(t *testing.T) {
		t.Setenv(SourceEnvironment, "")
		t.Chdir(deep)
		expectSource(t, source)
	})
	t.Run("embedded sources", func(t *testing.T) {
		t.Setenv(SourceEnvironment, "")
		cache := t.TempDir()
		t.Setenv("SLIPWAY_CACHE", cache)
		t.Chdir(elsewhere)
		if versions, err := Versions(""); err != nil || len(versions) == 0 {
			t.Errorf("got versions %v, %v", versions, err)
		}
		if left, _ := os.ReadDir(cache); len(left) > 0 {
			t.Errorf("listing versions wrote %v", left)
		}
		if got, err := FindSource(); err != nil || filepath.Dir(got) != filepath.Join(cache, "sources") || !isSource(got) {
			t.Errorf("got %q, %v", got, err)
		}
	})
	t.Run("environment is wrong", func(t *testing.T) {
		t.Setenv(SourceEnvironment, elsewhere)
		t.Chdir(deep) // The working directory is not used instead.
		_, err := FindSource()
		buildtest.ExpectError(t, err, SourceEnvironment, elsewhere)
	})
}

func expectSource(t *testing.T, want string) {
	t.Helper()
	got, err := FindSource()
	if err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
