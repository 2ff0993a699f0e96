// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/test/buildtest"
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
		{buildenv.FromRelease, true, true, "release"}, // never compiles a part with an official release
		{buildenv.FromRelease, true, false, "package source"},
		{buildenv.FromRelease, false, false, "source"},
		{buildenv.FromSource, true, true, "package source"}, // the package was compiled from the same sources
		{buildenv.FromSource, false, true, "source"},
	} {
		if got := strings.Join(originOrder(c.from, c.packaged, c.released), " "); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// tinyPart returns a part that compiles in a moment.
func tinyPart(t *testing.T) Part {
	dir := buildtest.WriteTree(t, map[string]string{"go.mod": "module example.com/tiny\n\ngo 1.26.0\n", "go.sum": "",
		"main.go": "package main\n\nfunc main() { println(1) }\n"})
	return Part{Name: "tiny", Programs: []gobuild.Program{{Output: "tiny", Packages: []string{"."}}}}.CompiledFrom(dir, "main.go")
}

func kubernetesArchive(content string) map[string]string {
	files := map[string]string{"kubernetes/LICENSES": "text"}
	for _, name := range ComponentNames {
		files["kubernetes/server/bin/"+name] = content + name
	}
	return files
}

// releasedSet returns a version whose parts all have official releases, and a mirror with them.
func releasedSet(t *testing.T) (Set, *buildtest.Mirror) {
	t.Helper()
	r := catalog.Release{Version: "v1.36.3", Pinned: "v1.36.3", Etcd: "v3.6.2", Dir: filepath.Join(buildtest.Checkout(t, "v1.36.3"), "internal/nodeimage/v1.36")}
	etcd := releases.Release(releases.EtcdServer, "v3.6.99", runtime.GOARCH)
	m := buildtest.StartMirror(t, map[releases.File]map[string]string{
		releases.Release(releases.KubernetesServer, r.Version, runtime.GOARCH): kubernetesArchive("1 "),
		etcd: archivedIn("etcd-v3.6.99-linux-"+runtime.GOARCH+"/", "etcd", "etcdctl", "etcdutl"),
	})
	return Set{Name: r.Version, Parts: []Part{etcdPart(r), kubernetesPart(r)}}, m
}

func newTestAcquisition(t *testing.T, o buildenv.Options) *Acquisition {
	t.Helper()
	a, err := NewAcquisition(o)
	if err != nil {
		t.Fatal(err)
	}
	a.packaged = packagedFolder{}
	return a
}

func TestReleasesWithoutGo(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	buildtest.NoGo(t)
	set, mirror := releasedSet(t)
	cache := t.TempDir()
	a := newTestAcquisition(t, buildenv.Options{CacheDir: cache})
	if err := a.Ensure(t.Context(), set); err != nil {
		t.Fatal(err)
	}
	for _, name := range append([]string{"etcd"}, ComponentNames...) {
		info, err := os.Lstat(filepath.Join(a.Dir(set), name))
		if err != nil || !info.Mode().IsRegular() || info.Mode().Perm()&0o111 == 0 {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}
	record, err := a.Record(set, "etcd")
	if err != nil || record.Version != "v3.6.99" || record.URL != releases.Release(releases.EtcdServer, "v3.6.99",
		runtime.GOARCH).URL || !strings.HasPrefix(record.Checksum, "sha256:") {
		t.Errorf("%+v, %v", record, err)
	}
	if _, built, err := BuiltBinaries(buildenv.Options{CacheDir: cache, Version: set.Name}); !built || err != nil {
		t.Errorf("built %v, %v", built, err)
	}

	// Without the network, the programs in the cache stay in use for all later starts.
	mirror.Close()
	for _, from := range []string{"", buildenv.FromRelease} {
		again := newTestAcquisition(t, buildenv.Options{CacheDir: cache, From: from})
		if missing, err := again.Missing(set); err != nil || len(missing) > 0 {
			t.Errorf("--from %q: %v, %v", from, missing, err)
		}
	}
	checksums := os.Getenv(releases.ChecksumsEnvironment)
	t.Setenv(releases.ChecksumsEnvironment, "") // knows only earlier patch releases of etcd
	if missing, err := newTestAcquisition(t, buildenv.Options{CacheDir: cache}).Missing(set); err != nil || len(missing) > 0 {
		t.Errorf("without the checksums: %v, %v", missing, err)
	}
	t.Setenv(releases.ChecksumsEnvironment, checksums)
	// The downloads suffice if the binaries are deleted.
	if err := os.RemoveAll(a.Dir(set)); err != nil {
		t.Fatal(err)
	}
	if err := newTestAcquisition(t, buildenv.Options{CacheDir: cache}).Ensure(t.Context(), set); err != nil {
		t.Error(err)
	}
}

func TestErrorsWithoutGoAndReleases(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	buildtest.NoGo(t)
	set, mirror := releasedSet(t)
	mirror.Close()
	err := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir()}).Ensure(t.Context(), set)
	buildtest.ExpectError(t, err, "etcd v3.6.2", releases.MirrorEnvironment, "go.dev/dl")

	// A part without official releases comes from the package.
	err = newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir()}).Ensure(t.Context(),
		Set{Name: "runtime", Parts: []Part{pausePart(filepath.Dir(filepath.Dir(set.Parts[0].sources[0])))}})
	buildtest.ExpectError(t, err, "the pause program", "go.dev/dl", "install the package of slipway")
}

func TestFallbackToCompiling(t *testing.T) {
	testToolchain(t)
	t.Setenv(buildenv.FromEnvironment, "")
	p := tinyPart(t)
	p.Version, p.exact, p.project = "v1.0.0", true, releases.EtcdServer
	p.archived = func(string, string) map[string]string { return map[string]string{"tiny": "tiny"} }
	set := Set{Name: "set", Parts: []Part{p}}
	mirror := buildtest.StartMirror(t, map[releases.File]map[string]string{releases.Release(releases.EtcdServer, "v1.0.0", runtime.GOARCH): {"other": "x"}})

	var notices []string
	options := buildenv.Options{CacheDir: t.TempDir(), Notice: func(text string) { notices = append(notices, text) }}
	a := newTestAcquisition(t, options)
	if err := a.Ensure(t.Context(), set); err != nil {
		t.Fatal(err)
	}
	if record, err := a.Record(set, "tiny"); err != nil || record.Origin != FromSource || len(notices) != 1 || !strings.Contains(notices[0], "lacks tiny") {
		t.Errorf("%+v, %v, notices %q", record, err, notices)
	}

	// With --from release, the same problem is an error.
	options.From = buildenv.FromRelease
	buildtest.ExpectError(t, newTestAcquisition(t, options).Ensure(t.Context(), set), "tiny v1.0.0", "lacks tiny", "--from source")
	mirror.Close()

	// --from source replaces nothing that was compiled from the same sources.
	options.From = buildenv.FromSource
	if missing, err := newTestAcquisition(t, options).Missing(set); err != nil || len(missing) > 0 {
		t.Errorf("%v, %v", missing, err)
	}
}

func TestFormerPatchReleaseStaysInUse(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	buildtest.NoGo(t)
	set, mirror := releasedSet(t)
	var notices []string
	options := buildenv.Options{CacheDir: t.TempDir(), Notice: func(text string) { notices = append(notices, text) }}
	if err := newTestAcquisition(t, options).Ensure(t.Context(), set); err != nil {
		t.Fatal(err)
	}
	mirror.Close()
	t.Setenv(releases.ChecksumsEnvironment, "")
	set.Parts[0].Version = "v3.6.100" // an upgrade of slipway pins a later one
	a := newTestAcquisition(t, options)
	if err := a.Ensure(t.Context(), set); err != nil {
		t.Fatal(err)
	}
	if missing, err := a.Missing(set); err != nil || len(missing) > 0 || len(notices) != 1 || !strings.Contains(notices[0], "etcd v3.6.99 stays in use") {
		t.Errorf("missing %v, %v; notices %q", missing, err, notices)
	}
	set.Parts[0].Version = "v3.7.0"
	buildtest.ExpectError(t, newTestAcquisition(t, options).Ensure(t.Context(), set), "etcd v3.7.0")
}

func TestCompiledAndReleasedFilesReplaceEachOther(t *testing.T) {
	dir := t.TempDir()
	set := Set{Parts: []Part{{Name: "kubernetes"}, {Name: "etcd"}}}
	put := func(name string, record Record, links bool) {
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
		if err := Install(stage, dir, set, name, record); err != nil {
			t.Fatal(err)
		}
	}
	put("etcd", Record{Files: []string{"etcd"}}, false)
	put("kubernetes", Record{Files: append([]string{"kubernetes"}, ComponentNames...)}, true)
	put("kubernetes", Record{Files: ComponentNames}, false)
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, entry := range entries {
		got = append(got, entry.Name()+map[bool]string{true: "@"}[entry.Type()&os.ModeSymlink != 0])
	}
	want := []string{".inputs", ".parts.json", "etcd", "kube-apiserver", "kube-controller-manager", "kube-proxy",
		"kube-scheduler", "kubeadm", "kubectl", "kubelet"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestPackagedPart(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	testToolchain(t)
	p := tinyPart(t)
	inputs, err := p.Inputs()
	if err != nil {
		t.Fatal(err)
	}
	write := func(change func(*packagedManifest)) packagedFolder {
		manifest := packagedManifest{Package: Package{Architecture: runtime.GOARCH}, Parts: []packagedPart{{
			Name: "tiny", Inputs: inputs, Files: map[string]string{"tiny": fmt.Sprintf("%x", sha256.Sum256([]byte("program")))},
		}}}
		change(&manifest)
		data, err := json.Marshal(manifest)
		if err != nil {
			t.Fatal(err)
		}
		return readPackaged(buildtest.WriteTree(t, map[string]string{manifestFile: string(data), "tiny/tiny": "program"}), runtime.GOARCH)
	}
	for name, c := range map[string]struct {
		change func(*packagedManifest)
		origin string
		notice string
	}{
		"same sources":       {func(*packagedManifest) {}, fromPackage, ""},
		"other sources":      {func(m *packagedManifest) { m.Parts[0].Inputs = "other" }, FromSource, ""},
		"damaged":            {func(m *packagedManifest) { m.Parts[0].Files["tiny"] = "other" }, FromSource, "damaged"},
		"missing file":       {func(m *packagedManifest) { m.Parts[0].Files["more"] = "other" }, FromSource, "install it again"},
		"outside the folder": {func(m *packagedManifest) { m.Parts[0].Files["../tiny/tiny"] = "other" }, FromSource, "not in the folder"},
		"architecture":       {func(m *packagedManifest) { m.Architecture = "mips" }, FromSource, "mips"},
	} {
		t.Run(name, func(t *testing.T) {
			var notices []string
			a := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir(), Notice: func(text string) { notices = append(notices, text) }})
			a.packaged = write(c.change)
			set := Set{Name: "set", Parts: []Part{p}}
			if err := a.Ensure(t.Context(), set); err != nil {
				t.Fatal(err)
			}
			record, err := a.Record(set, "tiny")
			if err != nil || record.Origin != c.origin || (c.notice == "") != (len(notices) == 0) || !strings.Contains(strings.Join(notices, ""), c.notice) {
				t.Errorf("%+v, %v, notices %q", record, err, notices)
			}
		})
	}
}

func TestEarlierCacheGetsTheToolsOfEtcd(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	buildtest.NoGo(t)
	set, _ := releasedSet(t)
	a := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir()})
	earlier := Record{Version: "v3.6.99", Origin: fromRelease, Files: []string{"etcd"}}
	buildtest.Succeed(t, Install(buildtest.WriteTree(t, map[string]string{"etcd": "etcd"}), a.Dir(set), set, "etcd", earlier))
	if fits, err := a.fits(managementSet(catalog.Release{Etcd: earlier.Version}).Parts[0], earlier); !fits || err != nil {
		t.Errorf("a management cluster does not start with the server alone: %v", err)
	}
	buildtest.Succeed(t, a.Ensure(t.Context(), set))
	_, err := os.Stat(filepath.Join(a.Dir(set), "etcdctl"))
	buildtest.Succeed(t, err)
}

func TestDownloadsAreTheTestedVersions(t *testing.T) {
	t.Setenv(releases.ChecksumsEnvironment, "")
	set, setErr := RuntimeSet("..")
	all, err := catalog.ReleasesIn("..")
	buildtest.Succeed(t, setErr, err)
	for _, r := range all {
		set.Parts = append(set.Parts, etcdPart(r))
	}
	a := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir()})
	for _, p := range set.Parts {
		for _, a.Architecture = range []string{"amd64", "arm64"} {
			if official, released := a.official(p); released && official.version != p.Version {
				t.Errorf("%s is downloaded as %s for %s; pin its checksums", p, official.version, a.Architecture)
			}
		}
	}
}

func TestReleaseWithADefectComesOnlyFromAnOldMirror(t *testing.T) {
	buildtest.NoGo(t)
	t.Setenv(buildenv.FromEnvironment, "")
	set, cache := Set{Name: "runtime", Parts: []Part{containerdPart("..", "v2.4.3")}}, t.TempDir()
	files := map[releases.File]map[string]string{}
	for _, version := range []string{"v2.4.2", "v2.4.2", "v2.4.3"} {
		files[releases.Release(releases.ContainerdRuntime, version, runtime.GOARCH)] = archivedIn("bin/", ContainerdPrograms...)
		buildtest.StartMirror(t, files)
		var notice string
		a := newTestAcquisition(t, buildenv.Options{CacheDir: cache, Notice: func(text string) { notice += text }})
		buildtest.Succeed(t, a.Ensure(t.Context(), set))
		record, err := a.Record(set, "containerd")
		if err != nil || record.Version != version || strings.Contains(notice, "denies signals") != (version == "v2.4.2") {
			t.Errorf("with %s in the mirror: %+v, %v, notice %q", version, record, err, notice)
		}
	}
}

func TestContainerdIsStaticIfTheMirrorHasIt(t *testing.T) {
	buildtest.NoGo(t)
	set := Set{Name: "runtime", Parts: []Part{containerdPart("..", "v2.4.2")}}
	files := map[releases.File]map[string]string{}
	for _, added := range []releases.Program{releases.ContainerdWithGlibc, releases.ContainerdRuntime} {
		files[releases.Release(added, "v2.4.2", runtime.GOARCH)] = archivedIn("bin/", ContainerdPrograms...)
		buildtest.StartMirror(t, files)
		var notice string
		a := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir(), From: buildenv.FromRelease, Notice: func(text string) { notice = text }})
		buildtest.Succeed(t, a.Ensure(t.Context(), set))
		record, err := a.Record(set, "containerd")
		static := added == releases.ContainerdRuntime
		if err != nil || strings.Contains(record.URL, "containerd-static-") != static || strings.Contains(notice, "glibc") == static {
			t.Errorf("with %s: %+v, %v, notice %q", added, record, err, notice)
		}
	}
}

func TestProgramsOfAnotherArchitecture(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, "")
	r := catalog.Release{Version: "v1.36.3", Pinned: "v1.36.3", Dir: filepath.Join(buildtest.Checkout(t, "v1.36.3"), "internal/nodeimage/v1.36")}
	set := Set{Name: r.Version, Parts: []Part{kubernetesPart(r)}}
	buildtest.StartMirror(t, map[releases.File]map[string]string{
		releases.Release(releases.KubernetesServer, r.Version, "amd64"): kubernetesArchive("amd64 "), releases.Release(releases.KubernetesServer, r.Version,
			"arm64"): kubernetesArchive("arm64 "),
	})
	target, native, err := NewAcquisitions(buildenv.Options{CacheDir: t.TempDir()}, otherArchitecture)
	buildtest.Succeed(t, err)
	buildtest.Succeed(t, native.Ensure(t.Context(), set), target.Ensure(t.Context(), set))
	for a, architecture := range map[*Acquisition]string{target: otherArchitecture, native: runtime.GOARCH} {
		if content, err := os.ReadFile(filepath.Join(a.Dir(set), "kubelet")); err != nil || string(content) != architecture+" kubelet" {
			t.Errorf("the kubelet for %s is %q, %v", architecture, content, err)
		}
	}
	// This machine's C compiler is of no use.
	runc := runcPart("..", "v1.5.3")
	target.from, runc.Substitute = buildenv.FromSource, ""
	err = target.Ensure(t.Context(), Set{Name: "runtime", Parts: []Part{runc}})
	buildtest.ExpectError(t, err, "runc v1.5.3 for "+otherArchitecture, "runc."+otherArchitecture, releases.MirrorEnvironment)
}

func TestCachedReleaseWithADefectStaysWithoutANetwork(t *testing.T) {
	buildtest.NoGo(t)
	t.Setenv(buildenv.FromEnvironment, "")
	buildtest.StartMirror(t, nil)
	runc := runcPart("..", "v1.6.0")
	runc.Substitute = "" // as for hosts
	set := Set{Name: "runtime", Parts: []Part{runc}}
	var notice string
	a := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir(), Notice: func(text string) { notice += text }})
	stage := buildtest.WriteTree(t, map[string]string{"runc": "program"})
	buildtest.Succeed(t, Install(stage, a.Dir(set), set, "runc", Record{Version: "v1.5.3", Origin: fromRelease, Files: []string{"runc"}}))
	if err := a.Ensure(t.Context(), set); err != nil || !strings.Contains(notice, "runc v1.5.3 stays in use, although it lacks") {
		t.Errorf("got %v, with the notice %q", err, notice)
	}
}

// A mirror cannot vouch for a release without a pin, and its earlier one has a defect.
func TestPackageReplacesAReleaseWithoutAPin(t *testing.T) {
	buildtest.NoGo(t)
	t.Setenv(buildenv.FromEnvironment, "")
	buildtest.StartMirror(t, map[releases.File]map[string]string{
		releases.Release(releases.ContainerdRuntime, "v2.4.2", runtime.GOARCH): archivedIn("bin/", ContainerdPrograms...),
	})
	all, err := packagedParts("..", runtime.GOARCH)
	buildtest.Succeed(t, err)
	at := slices.IndexFunc(all, func(p Part) bool { return p.Name == "containerd" })
	if at < 0 {
		t.Fatal("packages lack containerd; if its version has a pin now, remove this test")
	}
	entry := packagedPart{Name: "containerd", Version: all[at].Version, Files: map[string]string{"containerd": fmt.Sprintf("%x", sha256.Sum256([]byte("fixed")))}}
	dir := buildtest.WriteTree(t, map[string]string{entry.folder() + "/containerd": "fixed"})
	for _, from := range []string{"", buildenv.FromRelease} {
		set, notice := Set{Name: "runtime", Parts: all[at : at+1]}, ""
		a := newTestAcquisition(t, buildenv.Options{CacheDir: t.TempDir(), From: from, Notice: func(text string) { notice += text }})
		a.packaged = packagedFolder{dir: dir, parts: []packagedPart{entry}}
		buildtest.Succeed(t, a.Ensure(t.Context(), set))
		if record, err := a.Record(set, "containerd"); err != nil || record.Origin != fromPackage || notice != "" {
			t.Errorf("from %q: %+v, %v, notice %q", from, record, err, notice)
		}
	}
}
