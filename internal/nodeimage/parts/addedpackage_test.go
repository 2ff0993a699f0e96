// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"debug/elf"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/test/buildtest"
)

const ownVersion = "v1.2.3"

// fakePackage has the manifest of a real package, and programs that are only an ELF header and their path.
type fakePackage struct {
	manifest packagedManifest
	files    map[string][]byte
}

func newFakePackage(t *testing.T, architecture string) *fakePackage {
	t.Helper()
	f := &fakePackage{manifest: packagedManifest{Package: Package{Architecture: otherArchitecture, Version: ownVersion}}, files: map[string][]byte{}}
	add := func(name string) string {
		f.files[name] = fmt.Appendf(nil, "%-64s%s", elf.ELFMAG, name)
		buildtest.SetArchitecture(f.files[name], architecture)
		return fmt.Sprintf("%x", sha256.Sum256(f.files[name]))
	}
	f.manifest.Program = add(packagedProgram)
	all, err := packagedParts("..", otherArchitecture)
	buildtest.Succeed(t, err)
	for _, p := range all {
		entry := packagedPart{Name: p.Name, Version: p.Version}
		entry.Inputs, err = p.Inputs()
		buildtest.Succeed(t, err)
		name := p.Programs[0].Files()[0]
		entry.Files = map[string]string{name: add(path.Join(packagedPartsFolder, entry.folder(), name))}
		f.manifest.Parts = append(f.manifest.Parts, entry)
	}
	return f
}

func (f *fakePackage) archive(t *testing.T, top string) []byte {
	t.Helper()
	if f.manifest.Architecture != "" {
		f.files[packagedPartsFolder+"/"+manifestFile], _ = json.Marshal(f.manifest)
	}
	var data bytes.Buffer
	zipped := gzip.NewWriter(&data)
	archive := tar.NewWriter(zipped)
	for name, content := range f.files {
		buildtest.Succeed(t, archive.WriteHeader(&tar.Header{Name: top + name, Size: int64(len(content))}))
		_, err := archive.Write(content)
		buildtest.Succeed(t, err)
	}
	buildtest.Succeed(t, archive.Close(), zipped.Close())
	return data.Bytes()
}

func (f *fakePackage) deb(t *testing.T) []byte {
	data := f.archive(t, "./usr/")
	return fmt.Appendf(nil, "!<arch>\n%-48s%-10d`\n2.0\n%-48s%-10d`\n%s", "debian-binary", 4, "data.tar.gz", len(data), data)
}

// withoutGo returns the options for an empty cache on a machine without Go.
func withoutGo(t *testing.T) buildenv.Options {
	buildtest.NoGo(t)
	t.Setenv(buildenv.FromEnvironment, "")
	t.Setenv("SLIPWAY_CACHE", t.TempDir())
	return buildenv.Options{SourceDir: ".."}
}

func addPackage(t *testing.T, o buildenv.Options, content []byte) error {
	t.Helper()
	file := filepath.Join(t.TempDir(), "package")
	buildtest.Succeed(t, os.WriteFile(file, content, 0o644))
	_, err := AddPackage(t.Context(), o, file, ownVersion)
	return err
}

func TestAddedPackageReplacesGo(t *testing.T) {
	f := newFakePackage(t, otherArchitecture)
	f.files["lib/slipway/../../../outside"] = nil
	for form, content := range map[string][]byte{"deb": f.deb(t), "archive": f.archive(t, "slipway-1.2.3-linux/")} {
		o := withoutGo(t)
		all, err := packagedParts("..", otherArchitecture)
		buildtest.Succeed(t, err)
		obtain := func(p Part) ([]byte, error) {
			a, _, err := NewAcquisitions(o, otherArchitecture)
			buildtest.Succeed(t, err)
			set := Set{Name: p.Name, Parts: []Part{p}}
			if err := a.Ensure(t.Context(), set); err != nil {
				return nil, err
			}
			return os.ReadFile(filepath.Join(a.Dir(set), p.Programs[0].Files()[0]))
		}
		_, err = obtain(all[0])
		buildtest.ExpectError(t, err, "slipway image add-package slipway_VERSION_"+otherArchitecture+".deb")
		before := NeedsPackage(o, otherArchitecture)
		buildtest.Succeed(t, addPackage(t, o, content))
		if after := NeedsPackage(o, otherArchitecture); !before || after {
			t.Errorf("%s: NeedsPackage changed from %v to %v", form, before, after)
		}
		for _, p := range all {
			want := f.files[path.Join(packagedPartsFolder, packagedPart{Name: p.Name, Version: p.Version}.folder(), p.Programs[0].Files()[0])]
			if got, err := obtain(p); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: %s is %q, %v", form, p, got, err)
			}
		}
		if entries, err := os.ReadDir(filepath.Join(os.Getenv("SLIPWAY_CACHE"), bundles.PackagesFolder)); err != nil || len(entries) != 1 {
			t.Errorf("%s: the cache has the packages %v, %v", form, entries, err)
		}
	}
}

func TestAddPackageRefusals(t *testing.T) {
	o := withoutGo(t)
	good := newFakePackage(t, otherArchitecture).deb(t)
	buildtest.Succeed(t, addPackage(t, o, good))
	changed := func(change func(*fakePackage)) []byte {
		f := newFakePackage(t, otherArchitecture)
		change(f)
		return f.deb(t)
	}
	wrongSum := slices.Clone(good)
	wrongSum[len(wrongSum)-6]++
	for _, c := range []struct {
		want    string
		content []byte
	}{
		{"is no package of Slipway", nil},
		{"is no package of Slipway", []byte("<html>Not Found</html>")},
		{"is no package of Slipway", changed(func(f *fakePackage) { f.manifest = packagedManifest{} })},
		{"is damaged", good[:40]},
		{"is damaged", good[:len(good)/2]},
		{"is damaged (gzip: invalid checksum)", wrongSum},
		{`"bin/slipway" is missing`, changed(func(f *fakePackage) { delete(f.files, packagedProgram) })},
		{"has a wrong checksum", changed(func(f *fakePackage) { f.files["lib/slipway/pause/pause"] = []byte("other") })},
		{"is a program for " + runtime.GOARCH, newFakePackage(t, runtime.GOARCH).deb(t)},
		{"which this machine has itself", changed(func(f *fakePackage) { f.manifest.Architecture = runtime.GOARCH })},
		{`the architecture "mips"`, changed(func(f *fakePackage) { f.manifest.Architecture = "mips" })},
		{`is Slipway "v1.2.4", and this program is "v1.2.3"`, changed(func(f *fakePackage) { f.manifest.Version = "v1.2.4" })},
		{"from an earlier version", changed(func(f *fakePackage) { f.manifest.Version = "" })},
		{"lacks the pause program", changed(func(f *fakePackage) { f.manifest.Parts[0].Inputs = "other" })},
	} {
		buildtest.ExpectError(t, addPackage(t, o, c.content), c.want, "download the "+otherArchitecture+" package of this version")
		if _, err := AddedProgram(otherArchitecture, ownVersion); err != nil {
			t.Errorf("after a package that %s, the former one is lost: %v", c.want, err)
		}
	}
}

func TestAddedPackageThatNoLongerFits(t *testing.T) {
	o := withoutGo(t)
	buildtest.Succeed(t, addPackage(t, o, newFakePackage(t, otherArchitecture).deb(t)))
	_, err := AddedProgram(otherArchitecture, "v1.3.0")
	buildtest.ExpectError(t, err, "slipway image add-package")

	a, _, err := NewAcquisitions(o, otherArchitecture)
	buildtest.Succeed(t, err)
	updated := buildtest.WriteTree(t, map[string]string{"nodeagent/main.go": "of the next version"})
	buildtest.ExpectError(t, a.Ensure(t.Context(), HostAgentSet(updated)), "the agent of nodes for "+otherArchitecture, "slipway image add-package")

	buildtest.Succeed(t, os.Truncate(filepath.Join(a.packaged.dir, "host", HostAgentProgram), 10))
	buildtest.ExpectError(t, a.Ensure(t.Context(), HostAgentSet("..")), "damaged", "slipway image add-package")
}
