// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// manifestFile is the file in the folder of packaged parts that lists them.
const manifestFile = "parts.json"

// packagedManifest lists the parts in a folder.
type packagedManifest struct {
	Package
	// Program is the sha256 of slipway.
	Program string         `json:"program,omitempty"`
	Parts   []packagedPart `json:"parts"`
}

// Package identifies a package of Slipway.
type Package struct {
	Architecture string `json:"architecture"`
	// Version is the one that slipway prints, and FileVersion the one in the names of files. Earlier packages have neither.
	Version     string `json:"version,omitempty"`
	FileVersion string `json:"fileVersion,omitempty"`
}

// packagedPart is a compiled part. Its files are in the folder <name>-<version>, or <name> if it has no
// version.
type packagedPart struct {
	Name    string            `json:"name"`
	Version string            `json:"version,omitempty"`
	Inputs  string            `json:"inputs"` // hash of the sources
	Files   map[string]string `json:"files"`  // name -> sha256 in hexadecimal
}

func (p packagedPart) folder() string {
	if p.Version == "" {
		return p.Name
	}
	return p.Name + "-" + p.Version
}

func (p packagedPart) record() Record {
	return Record{Version: p.Version, Origin: fromPackage, Inputs: p.Inputs, Files: slices.Sorted(maps.Keys(p.Files))}
}

// packagedFolder is the folder with the compiled parts of the installed package, or of an added one.
type packagedFolder struct {
	dir      string
	manifest packagedManifest
	parts    []packagedPart // empty if there is a problem
	problem  error          // why the folder cannot be used
	remedy   string         // for a damaged folder
}

// installedPackage returns lib/slipway beside the directory of this program. It has no parts if the
// program was not installed from a package.
func installedPackage() packagedFolder {
	executable, err := os.Executable()
	if err == nil {
		executable, err = filepath.EvalSymlinks(executable)
	}
	if err != nil {
		return packagedFolder{}
	}
	return readPackaged(filepath.Join(filepath.Dir(filepath.Dir(executable)), packagedPartsFolder), runtime.GOARCH)
}

func readPackaged(dir, architecture string) packagedFolder {
	folder := packagedFolder{dir: dir, remedy: "install it again"}
	data, err := os.ReadFile(filepath.Join(dir, manifestFile))
	if errors.Is(err, fs.ErrNotExist) {
		return folder
	}
	manifest := &folder.manifest
	if err == nil {
		err = json.Unmarshal(data, manifest)
	}
	switch {
	case err != nil:
		folder.problem = fmt.Errorf("%s cannot be read: %w", manifestFile, err)
	case manifest.Architecture != architecture:
		folder.problem = fmt.Errorf("they are for the architecture %.20q, not %s", manifest.Architecture, architecture)
	default:
		folder.parts = manifest.Parts
	}
	return folder
}

// find returns the packaged programs that fit a part.
func (f packagedFolder) find(a *Acquisition, p Part) (packagedPart, bool) {
	for _, packaged := range f.parts {
		if packaged.Name != p.Name {
			continue
		}
		if fits, err := a.fits(p, packaged.record()); fits && err == nil {
			return packaged, true
		}
	}
	return packagedPart{}, false
}

// copy copies the programs of a part to dir and compares them with the manifest.
func (f packagedFolder) copy(a *Acquisition, p Part, dir string) (Record, error) {
	packaged, _ := f.find(a, p)
	for name, expected := range packaged.Files {
		source := filepath.Join(f.dir, packaged.folder(), name)
		if filepath.Base(name) != name || !filepath.IsLocal(packaged.folder()) {
			return Record{}, fmt.Errorf("%s names the file %.80q, which is not in the folder of its program", filepath.Join(f.dir, manifestFile), source)
		}
		target := filepath.Join(dir, name)
		if err := filetree.Copy(source, target); err != nil {
			return Record{}, fmt.Errorf("the package of slipway is damaged (%w); %s", err, f.remedy)
		}
		sum, err := filetree.Sum(target)
		if err != nil {
			return Record{}, err
		}
		if sum != expected {
			return Record{}, fmt.Errorf("the package of slipway is damaged (%s has a wrong checksum); %s", source, f.remedy)
		}
	}
	return packaged.record(), nil
}

// BuildPackaged compiles the programs that packages contain because they have no official release,
// for all supported Kubernetes versions and one architecture ("amd64", "arm64"), and writes them with a
// manifest to lib/slipway below root, which has bin/slipway already.
func BuildPackaged(ctx context.Context, o buildenv.Options, of Package, root string) error {
	arch := of.Architecture
	if arch != "amd64" && arch != "arm64" {
		return fmt.Errorf("build packaged programs: architecture is %q; use amd64 or arm64", arch)
	}
	source, err := catalog.SourceOf(o)
	if err != nil {
		return err
	}
	parts, err := packagedParts(source, arch)
	if err != nil {
		return err
	}
	t, err := gobuild.FindToolchain(ctx, filepath.Join(source, "runtime"))
	if err != nil {
		return err
	}
	t.Arch = arch
	target, err := filepath.Abs(filepath.Join(root, packagedPartsFolder))
	if err != nil {
		return fmt.Errorf("build packaged programs: %w", err)
	}
	building, err := filetree.MakeUnfinished(target)
	if err != nil {
		return err
	}
	defer os.RemoveAll(building)
	manifest := packagedManifest{Package: of}
	if manifest.Program, err = filetree.Sum(filepath.Join(root, packagedProgram)); err != nil {
		return err
	}
	for _, p := range parts {
		entry, err := p.pack(ctx, o, t, building)
		if err != nil {
			return fmt.Errorf("build %s: %w", p, err)
		}
		manifest.Parts = append(manifest.Parts, entry)
	}
	data, err := json.MarshalIndent(manifest, "", "  ")
	if err != nil {
		return fmt.Errorf("encode list of packaged programs: %w", err)
	}
	if err := os.WriteFile(filepath.Join(building, manifestFile), append(data, '\n'), 0o644); err != nil {
		return fmt.Errorf("write list of packaged programs: %w", err)
	}
	return filetree.ReplaceDir(building, target)
}

// packagedParts returns the parts without a pinned release, for all Kubernetes versions of a checkout.
// Versions that several minors use are listed once.
func packagedParts(source, arch string) ([]Part, error) {
	kubernetes, err := catalog.ReleasesIn(source)
	if err != nil {
		return nil, err
	}
	parts := []Part{pausePart(source), imageStorePart(source), networkPart(source), addonsPart(source), HostAgentPart(source)}
	crictl, err := crictlPart(source)
	if err != nil {
		return nil, err
	}
	parts = append(parts, crictl, ResticSet(source).Parts[0])
	version, err := catalog.RequiredVersion(os.DirFS(source), "runtime/go.mod", catalog.ContainerdModule)
	if err != nil {
		return nil, err
	}
	withPinsAlone := &Acquisition{Architecture: arch, client: &releases.Client{}}
	if containerd := containerdPart(source, version); withPinsAlone.lacksPin(containerd) {
		parts = append(parts, containerd)
	}
	known := map[string]bool{}
	for _, r := range kubernetes {
		for _, p := range []Part{etcdPart(r), coreDNSPart(r)} {
			released := slices.ContainsFunc(releases.PinnedVersions(p.project, arch),
				func(version string) bool { return catalog.MinorOf(version) == catalog.MinorOf(p.Version) })
			if !released && !known[p.String()] {
				known[p.String()] = true
				parts = append(parts, p)
			}
		}
	}
	return parts, nil
}

// pack compiles the part into its folder below dir and returns its entry in the manifest.
func (p Part) pack(ctx context.Context, o buildenv.Options, t gobuild.Toolchain, dir string) (packagedPart, error) {
	entry := packagedPart{Name: p.Name, Version: p.Version, Files: map[string]string{}}
	target := filepath.Join(dir, entry.folder())
	if err := os.Mkdir(target, 0o755); err != nil {
		return packagedPart{}, err
	}
	record, err := p.compile(ctx, o, t, target)
	if err != nil {
		return packagedPart{}, err
	}
	entry.Inputs = record.Inputs
	for _, name := range record.Files {
		path := filepath.Join(target, name)
		if program, err := os.Readlink(path); err == nil { // packages have only regular files
			if err := errors.Join(os.Remove(path), filetree.Link(filepath.Join(target, program), path)); err != nil {
				return packagedPart{}, err
			}
		}
		if entry.Files[name], err = filetree.Sum(path); err != nil {
			return packagedPart{}, err
		}
	}
	return entry, nil
}
