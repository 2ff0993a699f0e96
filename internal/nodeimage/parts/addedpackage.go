// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"archive/tar"
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/debian"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
)

// The paths in a package, below its top folder.
const packagedProgram, packagedPartsFolder = "bin/slipway", "lib/slipway"

// largestPackage is several times the unpacked size of a real one.
const largestPackage = 2 << 30

// otherArchitecture is the supported architecture that this machine does not have.
var otherArchitecture = map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]

// addedPackage returns the parts of the package that AddPackage has put into a cache. After an update of Slipway, those with unchanged sources still fit.
func addedPackage(cache, architecture string) packagedFolder {
	if architecture != otherArchitecture {
		return packagedFolder{}
	}
	folder := readPackaged(filepath.Join(bundles.PackageDir(cache, architecture), packagedPartsFolder), architecture)
	folder.remedy = PackageAdvice(architecture)
	return folder
}

// PackageAdvice returns the step that provides the programs of another architecture without Go.
func PackageAdvice(architecture string) string {
	return fmt.Sprintf("download the %[1]s package of this version of Slipway and run: slipway image add-package slipway_%[2]s_%[1]s.deb",
		architecture, cmp.Or(installedPackage().manifest.FileVersion, "VERSION"))
}

// AddPackage keeps the programs of Slipway's package for the other architecture, a .deb or .tar.gz, in the cache. version is that of this program.
// A refused package leaves the former one in place.
func AddPackage(ctx context.Context, o buildenv.Options, file, version string) (architecture string, err error) {
	source, err := catalog.SourceOf(o)
	if err != nil {
		return "", err
	}
	target, _, err := NewAcquisitions(o, otherArchitecture)
	if err != nil {
		return "", err
	}
	input, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer input.Close()
	_, unlock, err := buildenv.LockCache(ctx, o, target.Cache)
	if err != nil {
		return "", err
	}
	defer unlock()
	dir := bundles.PackageDir(target.Cache, otherArchitecture)
	stage, err := filetree.MakeUnfinished(dir)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(stage)
	if err = unpackPackage(ctx, input, stage); err == nil {
		err = target.checkPackage(stage, source, version)
	}
	var local *os.PathError
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case errors.As(err, &local): // such as a full disk, for which another download is no remedy
		return "", fmt.Errorf("unpack %s: %w", file, err)
	case err != nil:
		return "", fmt.Errorf("%s %w; %s", file, err, PackageAdvice(otherArchitecture))
	}
	return otherArchitecture, cmp.Or(os.Chtimes(stage, time.Time{}, time.Now()), filetree.ReplaceDir(stage, dir))
}

var errNoPackage = errors.New("is no package of Slipway for Linux")

// unpackPackage extracts the programs and their manifest. Its errors follow the name of the file.
func unpackPackage(ctx context.Context, file io.Reader, dir string) (err error) {
	input := bufio.NewReader(file)
	var content io.Reader
	switch magic, _ := input.Peek(2); string(magic) {
	case "!<":
		content, err = debian.Files(input)
	case "\x1f\x8b":
		content, err = gzip.NewReader(input)
	default:
		return errNoPackage
	}
	if err == nil {
		content = io.LimitReader(content, largestPackage)
		err = unpackPrograms(ctx, tar.NewReader(content), dir)
	}
	if err == nil {
		_, err = io.Copy(io.Discard, content) // gzip's checksum is at the end
	}
	if err != nil {
		return fmt.Errorf("is damaged (%w)", err)
	}
	return nil
}

func unpackPrograms(ctx context.Context, archive *tar.Reader, dir string) error {
	for ctx.Err() == nil {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		// The top folder is usr, or has the name of the archive. A cleaned path with one of these beginnings stays below dir.
		_, name, _ := strings.Cut(path.Clean(header.Name), "/")
		if header.Typeflag != tar.TypeReg || name != packagedProgram && !strings.HasPrefix(name, packagedPartsFolder+"/") {
			continue
		}
		target := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			return err
		}
		output, err := os.OpenFile(target, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o755)
		if err != nil {
			return err
		}
		_, err = io.Copy(output, archive)
		if err := cmp.Or(err, output.Sync(), output.Close()); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// checkPackage returns why an unpacked package cannot provide all programs that would otherwise need Go, in words that follow its name.
func (a *Acquisition) checkPackage(dir, source, version string) error {
	folder := readPackaged(filepath.Join(dir, packagedPartsFolder), a.Architecture)
	switch manifest := folder.manifest; {
	case manifest.Architecture == "" && folder.problem == nil:
		return errNoPackage
	case manifest.Architecture == "":
		return fmt.Errorf("is damaged (%w)", folder.problem)
	case manifest.Architecture == runtime.GOARCH:
		return fmt.Errorf("is for %s, which this machine has itself", runtime.GOARCH)
	case manifest.Architecture != a.Architecture:
		return fmt.Errorf("is for the architecture %.20q", manifest.Architecture)
	case manifest.Version == "":
		return fmt.Errorf("is from an earlier version of Slipway than %s", version)
	case manifest.Version != version:
		return fmt.Errorf("is Slipway %.60q, and this program is %q", manifest.Version, version)
	}
	sums := map[string]string{packagedProgram: folder.manifest.Program}
	for _, p := range folder.parts {
		for name, sum := range p.Files {
			sums[path.Join(packagedPartsFolder, p.folder(), name)] = sum
		}
	}
	for name, expected := range sums {
		if !filepath.IsLocal(name) || !hasSum(filepath.Join(dir, name), expected) {
			return fmt.Errorf("is damaged (%.80q is missing or has a wrong checksum)", name)
		}
	}
	if err := CheckArchitecture(a.Architecture, dir); err != nil {
		return fmt.Errorf("is damaged (%w)", err)
	}
	needed, err := packagedParts(source, a.Architecture)
	if err != nil {
		return fmt.Errorf("cannot be compared with the sources in %s (%w)", source, err)
	}
	for _, p := range needed {
		if _, found := folder.find(a, p); !found && p.project == "" {
			return fmt.Errorf("lacks %s as the sources in %s have it", p, source)
		}
	}
	return nil
}

func hasSum(path, expected string) bool {
	sum, err := filetree.Sum(path)
	return err == nil && sum == expected
}

// AddedProgram returns the path of slipway in the added package, which must have the given version.
func AddedProgram(architecture, version string) (string, error) {
	cache, err := bundles.CacheDir("")
	if err != nil {
		return "", err
	}
	if architecture != otherArchitecture {
		return "", fmt.Errorf("Slipway has no other package for %.20q", architecture)
	}
	manifest, program := addedPackage(cache, architecture).manifest, filepath.Join(bundles.PackageDir(cache, architecture), packagedProgram)
	if manifest.Version != version || !hasSum(program, manifest.Program) {
		return "", errors.New(PackageAdvice(architecture))
	}
	return program, nil
}

// NeedsPackage reports whether a bundle for an architecture cannot be built before AddPackage, or an installation of Go.
func NeedsPackage(o buildenv.Options, architecture string) bool {
	if _, noGo := gobuild.FindGo(); noGo == nil || architecture != otherArchitecture {
		return false
	}
	source, err := catalog.SourceOf(o)
	if err != nil {
		return false // the build reports it
	}
	a, _, err := NewAcquisitions(o, architecture)
	return err == nil && slices.ContainsFunc([]Set{HostAgentSet(source), NetworkSet(source), AddonsSet(source)}, func(set Set) bool {
		missing, _ := a.Missing(set)
		_, packaged := a.packaged.find(a, set.Parts[0])
		return len(missing) > 0 && !packaged
	})
}
