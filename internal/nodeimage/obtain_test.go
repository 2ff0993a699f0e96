// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

func TestOriginOrder(t *testing.T) {
	for _, c := range []struct {
		from               string
		packaged, released bool
		want               string
	}{
		{"", true, true, "package release source"},
		{"", false, true, "release source"},
		{"", true, false, "package source"},
		{"", false, false, "source"},
		{FromRelease, true, true, "release"}, // never compiles a part with an official release
		{FromRelease, true, false, "package source"},
		{FromRelease, false, false, "source"},
		{FromSource, true, true, "package source"}, // the package was compiled from the same sources
		{FromSource, false, true, "source"},
	} {
		if got := strings.Join(originOrder(c.from, c.packaged, c.released), " "); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// tinyPart returns a part that compiles in a moment.
func tinyPart(t *testing.T) part {
	dir := writeTree(t, map[string]string{"go.mod": "module example.com/tiny\n\ngo 1.26.0\n", "go.sum": "", "main.go": "package main\n\nfunc main() { println(1) }\n"})
	return part{name: "tiny", programs: []program{{output: "tiny", pkgs: []string{"."}}}}.compiledFrom(dir, "main.go")
}

// testMirror serves release files and counts requests.
type testMirror struct {
	*httptest.Server
	files    map[string][]byte // HOST/PATH
	requests int
}

// startMirror starts a mirror for an acquisition, and lists the checksums of its files.
func startMirror(t *testing.T, files map[releases.File]map[string]string) *testMirror {
	t.Helper()
	m := &testMirror{files: map[string][]byte{}}
	m.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.requests++
		data, found := m.files[strings.TrimPrefix(r.URL.Path, "/")]
		if !found {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write(data)
	}))
	t.Cleanup(m.Close)
	var checksums strings.Builder
	for file, programs := range files {
		var data bytes.Buffer
		zipped := gzip.NewWriter(&data)
		archive := tar.NewWriter(zipped)
		for path, content := range programs {
			if err := archive.WriteHeader(&tar.Header{Name: path, Typeflag: tar.TypeReg, Size: int64(len(content)), Mode: 0o755}); err != nil {
				t.Fatal(err)
			}
			if _, err := archive.Write([]byte(content)); err != nil {
				t.Fatal(err)
			}
		}
		if err := archive.Close(); err != nil {
			t.Fatal(err)
		}
		if err := zipped.Close(); err != nil {
			t.Fatal(err)
		}
		m.files[strings.TrimPrefix(file.URL, "https://")] = data.Bytes()
		fmt.Fprintf(&checksums, "sha256:%x %s\n", sha256.Sum256(data.Bytes()), file.URL)
	}
	list := filepath.Join(t.TempDir(), "checksums")
	if err := os.WriteFile(list, []byte(checksums.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv(releases.MirrorEnvironment, m.URL)
	t.Setenv(releases.ChecksumsEnvironment, list)
	return m
}

// noGo makes the Go toolchain invisible.
func noGo(t *testing.T) { t.Setenv("PATH", "") }

func kubernetesArchive(content string) map[string]string {
	files := map[string]string{"kubernetes/LICENSES": "text"}
	for _, name := range componentNames {
		files["kubernetes/server/bin/"+name] = content + name
	}
	return files
}

// releasedSet returns a version whose parts all have official releases, and a mirror with them.
func releasedSet(t *testing.T) (binarySet, *testMirror) {
	t.Helper()
	r := release{version: "v1.36.3", pinned: "v1.36.3", etcd: "v3.6.2", dir: filepath.Join(checkout(t, "v1.36.3"), "internal/nodeimage/v1.36")}
	etcd := releases.Etcd("v3.6.99", runtime.GOARCH)
	m := startMirror(t, map[releases.File]map[string]string{
		releases.Kubernetes(r.version, runtime.GOARCH): kubernetesArchive("1 "),
		etcd: archivedIn("etcd-v3.6.99-linux-"+runtime.GOARCH+"/", "etcd", "etcdctl", "etcdutl"),
	})
	return binarySet{name: r.version, parts: []part{etcdPart(r), kubernetesPart(r)}}, m
}

func newTestAcquisition(t *testing.T, o Options) *acquisition {
	t.Helper()
	a, err := newAcquisition(o)
	if err != nil {
		t.Fatal(err)
	}
	a.packaged = packagedFolder{}
	return a
}

func TestReleasesWithoutGo(t *testing.T) {
	t.Setenv(FromEnvironment, "")
	noGo(t)
	set, mirror := releasedSet(t)
	cache := t.TempDir()
	a := newTestAcquisition(t, Options{CacheDir: cache})
	if err := a.ensure(t.Context(), set); err != nil {
		t.Fatal(err)
	}
	for _, name := range append([]string{"etcd"}, componentNames...) {
		info, err := os.Lstat(filepath.Join(a.dir(set), name))
		if err != nil || !info.Mode().IsRegular() || info.Mode().Perm()&0o111 == 0 {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}
	record, err := a.record(set, "etcd")
	if err != nil || record.Version != "v3.6.99" || record.URL != releases.Etcd("v3.6.99", runtime.GOARCH).URL || !strings.HasPrefix(record.Checksum, "sha256:") {
		t.Errorf("%+v, %v", record, err)
	}
	if _, built, err := BuiltBinaries(Options{CacheDir: cache, Version: set.name}); !built || err != nil {
		t.Errorf("built %v, %v", built, err)
	}

	// Without the network, what is in the cache stays in use, whoever starts next.
	mirror.Close()
	for _, from := range []string{"", FromRelease} {
		again := newTestAcquisition(t, Options{CacheDir: cache, From: from})
		if missing, err := again.missing(set); err != nil || len(missing) > 0 {
			t.Errorf("--from %q: %v, %v", from, missing, err)
		}
	}
	checksums := os.Getenv(releases.ChecksumsEnvironment)
	t.Setenv(releases.ChecksumsEnvironment, "") // knows only earlier patch releases of etcd
	if missing, err := newTestAcquisition(t, Options{CacheDir: cache}).missing(set); err != nil || len(missing) > 0 {
		t.Errorf("without the checksums: %v, %v", missing, err)
	}
	t.Setenv(releases.ChecksumsEnvironment, checksums)
	// The downloads suffice if the binaries are deleted.
	if err := os.RemoveAll(a.dir(set)); err != nil {
		t.Fatal(err)
	}
	if err := newTestAcquisition(t, Options{CacheDir: cache}).ensure(t.Context(), set); err != nil {
		t.Error(err)
	}
}

func TestErrorsWithoutGoAndReleases(t *testing.T) {
	t.Setenv(FromEnvironment, "")
	noGo(t)
	set, mirror := releasedSet(t)
	mirror.Close()
	err := newTestAcquisition(t, Options{CacheDir: t.TempDir()}).ensure(t.Context(), set)
	expectError(t, err, "etcd v3.6.2", releases.MirrorEnvironment, "go.dev/dl")

	// A part without official releases comes from the package.
	err = newTestAcquisition(t, Options{CacheDir: t.TempDir()}).ensure(t.Context(), binarySet{name: "runtime", parts: []part{pausePart(filepath.Dir(filepath.Dir(set.parts[0].sources[0])))}})
	expectError(t, err, "the pause program", "go.dev/dl", "install the package of slipway")
}

func TestFallbackToCompiling(t *testing.T) {
	testToolchain(t)
	t.Setenv(FromEnvironment, "")
	p := tinyPart(t)
	p.version, p.exact, p.project = "v1.0.0", true, releases.EtcdServer
	p.archived = func(string, string) map[string]string { return map[string]string{"tiny": "tiny"} }
	set := binarySet{name: "set", parts: []part{p}}
	mirror := startMirror(t, map[releases.File]map[string]string{releases.Etcd("v1.0.0", runtime.GOARCH): {"other": "x"}})

	var notices []string
	options := Options{CacheDir: t.TempDir(), Notice: func(text string) { notices = append(notices, text) }}
	a := newTestAcquisition(t, options)
	if err := a.ensure(t.Context(), set); err != nil {
		t.Fatal(err)
	}
	if record, err := a.record(set, "tiny"); err != nil || record.Origin != fromSource || len(notices) != 1 || !strings.Contains(notices[0], "lacks tiny") {
		t.Errorf("%+v, %v, notices %q", record, err, notices)
	}

	// With --from release, the same problem is an error.
	options.From = FromRelease
	expectError(t, newTestAcquisition(t, options).ensure(t.Context(), set), "tiny v1.0.0", "lacks tiny", "--from source")
	mirror.Close()

	// --from source replaces nothing that was compiled from the same sources.
	options.From = FromSource
	if missing, err := newTestAcquisition(t, options).missing(set); err != nil || len(missing) > 0 {
		t.Errorf("%v, %v", missing, err)
	}
}

func TestFormerPatchReleaseStaysInUse(t *testing.T) {
	t.Setenv(FromEnvironment, "")
	noGo(t)
	set, mirror := releasedSet(t)
	var notices []string
	options := Options{CacheDir: t.TempDir(), Notice: func(text string) { notices = append(notices, text) }}
	if err := newTestAcquisition(t, options).ensure(t.Context(), set); err != nil {
		t.Fatal(err)
	}
	mirror.Close()
	t.Setenv(releases.ChecksumsEnvironment, "")
	set.parts[0].version = "v3.6.100" // an upgrade of slipway pins a later one
	a := newTestAcquisition(t, options)
	if err := a.ensure(t.Context(), set); err != nil {
		t.Fatal(err)
	}
	if missing, err := a.missing(set); err != nil || len(missing) > 0 || len(notices) != 1 || !strings.Contains(notices[0], "etcd v3.6.99 stays in use") {
		t.Errorf("missing %v, %v; notices %q", missing, err, notices)
	}
	set.parts[0].version = "v3.7.0"
	expectError(t, newTestAcquisition(t, options).ensure(t.Context(), set), "etcd v3.7.0")
}

func TestCompiledAndReleasedFilesReplaceEachOther(t *testing.T) {
	dir := t.TempDir()
	set := binarySet{parts: []part{{name: "kubernetes"}, {name: "etcd"}}}
	put := func(name string, record partRecord, links bool) {
		t.Helper()
		stage := t.TempDir()
		for _, file := range record.Files {
			var err error
			if links && file != "kubernetes" {
				err = os.Symlink("kubernetes", filepath.Join(stage, file))
			} else {
				err = os.WriteFile(filepath.Join(stage, file), []byte(file), 0o755)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := install(stage, dir, set, name, record); err != nil {
			t.Fatal(err)
		}
	}
	put("etcd", partRecord{Files: []string{"etcd"}}, false)
	put("kubernetes", partRecord{Files: append([]string{"kubernetes"}, componentNames...)}, true)
	put("kubernetes", partRecord{Files: componentNames}, false)
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, entry := range entries {
		got = append(got, entry.Name()+map[bool]string{true: "@"}[entry.Type()&os.ModeSymlink != 0])
	}
	want := []string{".inputs", ".parts.json", "etcd", "kube-apiserver", "kube-controller-manager", "kube-proxy", "kube-scheduler", "kubeadm", "kubectl", "kubelet"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestPackagedPart(t *testing.T) {
	t.Setenv(FromEnvironment, "")
	testToolchain(t)
	p := tinyPart(t)
	inputs, err := p.inputs()
	if err != nil {
		t.Fatal(err)
	}
	write := func(change func(*packagedManifest)) packagedFolder {
		manifest := packagedManifest{Architecture: runtime.GOARCH, Parts: []packagedPart{{
			Name: "tiny", Inputs: inputs, Files: map[string]string{"tiny": fmt.Sprintf("%x", sha256.Sum256([]byte("program")))},
		}}}
		change(&manifest)
		data, err := json.Marshal(manifest)
		if err != nil {
			t.Fatal(err)
		}
		return readPackaged(writeTree(t, map[string]string{manifestFile: string(data), "tiny/tiny": "program"}))
	}
	for name, c := range map[string]struct {
		change func(*packagedManifest)
		origin string
		notice string
	}{
		"same sources":       {func(*packagedManifest) {}, fromPackage, ""},
		"other sources":      {func(m *packagedManifest) { m.Parts[0].Inputs = "other" }, fromSource, ""},
		"damaged":            {func(m *packagedManifest) { m.Parts[0].Files["tiny"] = "other" }, fromSource, "damaged"},
		"missing file":       {func(m *packagedManifest) { m.Parts[0].Files["more"] = "other" }, fromSource, "install it again"},
		"outside the folder": {func(m *packagedManifest) { m.Parts[0].Files["../tiny/tiny"] = "other" }, fromSource, "not in the folder"},
		"architecture":       {func(m *packagedManifest) { m.Architecture = "mips" }, fromSource, "mips"},
	} {
		t.Run(name, func(t *testing.T) {
			var notices []string
			a := newTestAcquisition(t, Options{CacheDir: t.TempDir(), Notice: func(text string) { notices = append(notices, text) }})
			a.packaged = write(c.change)
			set := binarySet{name: "set", parts: []part{p}}
			if err := a.ensure(t.Context(), set); err != nil {
				t.Fatal(err)
			}
			record, err := a.record(set, "tiny")
			if err != nil || record.Origin != c.origin || (c.notice == "") != (len(notices) == 0) || !strings.Contains(strings.Join(notices, ""), c.notice) {
				t.Errorf("%+v, %v, notices %q", record, err, notices)
			}
		})
	}
}

func TestEarlierCacheGetsTheToolsOfEtcd(t *testing.T) {
	t.Setenv(FromEnvironment, "")
	noGo(t)
	set, _ := releasedSet(t)
	a := newTestAcquisition(t, Options{CacheDir: t.TempDir()})
	earlier := partRecord{Version: "v3.6.99", Origin: fromRelease, Files: []string{"etcd"}}
	succeed(t, install(writeTree(t, map[string]string{"etcd": "etcd"}), a.dir(set), set, "etcd", earlier))
	if fits, err := a.fits(managementSet(release{etcd: earlier.Version}).parts[0], earlier); !fits || err != nil {
		t.Errorf("a management cluster does not start with the server alone: %v", err)
	}
	succeed(t, a.ensure(t.Context(), set))
	_, err := os.Stat(filepath.Join(a.dir(set), "etcdctl"))
	succeed(t, err)
}

func TestManualListsReleasesThatDifferFromSources(t *testing.T) {
	t.Setenv(releases.ChecksumsEnvironment, "")
	page, pageErr := os.ReadFile("../../docs/guides/proxies.md")
	set, setErr := runtimeSet(".")
	all, err := releasesIn(".")
	succeed(t, pageErr, setErr, err)
	for _, r := range all {
		set.parts = append(set.parts, etcdPart(r))
	}
	a := newTestAcquisition(t, Options{CacheDir: t.TempDir()})
	for _, p := range set.parts {
		official, released := a.official(p)
		line := fmt.Sprintf("| %s | %s | %s |", p.name, p.version, official.version)
		if released && official.version != p.version && !bytes.Contains(page, []byte(line)) {
			t.Errorf("pin the checksums of %s, or add this to docs/guides/proxies.md: %s", p, line)
		}
	}
}

func TestContainerdIsStaticIfTheMirrorHasIt(t *testing.T) {
	noGo(t)
	set := binarySet{name: "runtime", parts: []part{containerdPart(".", "v2.4.2")}}
	files := map[releases.File]map[string]string{}
	for _, added := range []releases.Program{releases.ContainerdWithGlibc, releases.ContainerdRuntime} {
		files[releases.Release(added, "v2.4.2", runtime.GOARCH)] = archivedIn("bin/", containerdPrograms...)
		startMirror(t, files)
		var notice string
		a := newTestAcquisition(t, Options{CacheDir: t.TempDir(), From: FromRelease, Notice: func(text string) { notice = text }})
		succeed(t, a.ensure(t.Context(), set))
		record, err := a.record(set, "containerd")
		static := added == releases.ContainerdRuntime
		if err != nil || strings.Contains(record.URL, "containerd-static-") != static || strings.Contains(notice, "glibc") == static {
			t.Errorf("with %s: %+v, %v, notice %q", added, record, err, notice)
		}
	}
}
