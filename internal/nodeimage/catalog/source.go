// SPDX-License-Identifier: Apache-2.0

package catalog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/txtar"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/sources"
)

// SourceEnvironment is the environment variable with the root of a checkout or its nodeimage folder.
const SourceEnvironment = "SLIPWAY_SOURCE"

// sourceFolder is the nodeimage folder in a checkout.
const sourceFolder = "internal/nodeimage"

// Modules whose versions identify a build.
const (
	KubernetesModule     = "k8s.io/kubernetes"
	EtcdModule           = "go.etcd.io/etcd/server/v3"
	CoreDNSModule        = "github.com/coredns/coredns"
	ContainerdModule     = "github.com/containerd/containerd/v2"
	NetworkPluginsModule = "github.com/containernetworking/plugins"
	CRIToolsModule       = "sigs.k8s.io/cri-tools"
	RuncModule           = "github.com/opencontainers/runc"
)

// oldestVersion is the first whose kubeadm reads v1beta4, and so knows all fields of a KubeadmConfig.
const oldestVersion = "v1.31.0"

// Release is a Kubernetes version with the sources of its minor version, or else of the nearest one.
type Release struct {
	Version string // v1.37.1
	Pinned  string // the version in go.mod
	Dir     string // path of v1.37/
	Etcd    string // v3.7.0
	CoreDNS string // v1.14.6
	// NamedEtcd and NamedCoreDNS are the versions that the kubeadm of an unpinned release uses; empty until it was asked.
	NamedEtcd, NamedCoreDNS string
}

// HasSources reports whether Kubernetes can be compiled.
func (r Release) HasSources() bool { return MinorOf(r.Version) == MinorOf(r.Pinned) }

// FindSource returns the nodeimage folder to build from: $SLIPWAY_SOURCE if set, else the folder in the
// checkout of the executable (<checkout>/bin/slipway), else in the checkout of the working directory, else
// a copy in the cache of the sources that the program contains.
func FindSource() (string, error) { return SourceOf(buildenv.Options{}) }

// SourceOf returns the absolute path of SourceDir or its default.
func SourceOf(o buildenv.Options) (string, error) {
	if o.SourceDir != "" {
		return filepath.Abs(o.SourceDir)
	}
	if checkout, err := findCheckout(); checkout != "" || err != nil {
		return checkout, err
	}
	cache, err := o.Cache()
	if err != nil {
		return "", err
	}
	return UnpackSources(sources.Archive, cache)
}

// findCheckout returns the nodeimage folder of the checkout that FindSource describes, or "" if there is
// none.
func findCheckout() (string, error) {
	if dir := os.Getenv(SourceEnvironment); dir != "" {
		// Earlier checkouts have the folder in their root.
		for _, candidate := range []string{filepath.Join(dir, sourceFolder), filepath.Join(dir, "nodeimage"), dir} {
			if isSource(candidate) {
				return filepath.Abs(candidate)
			}
		}
		return "", fmt.Errorf("find sources: %s is %q, which is not a checkout of slipway (no nodeimage folder with a Kubernetes version); unset it to use the sources in this program, or set it to a checkout", SourceEnvironment, dir)
	}
	var starts []string
	if executable, err := os.Executable(); err == nil {
		if resolved, err := filepath.EvalSymlinks(executable); err == nil {
			executable = resolved
		}
		starts = append(starts, filepath.Dir(filepath.Dir(executable)))
	}
	if working, err := os.Getwd(); err == nil {
		for dir := working; ; dir = filepath.Dir(dir) {
			starts = append(starts, dir)
			if dir == filepath.Dir(dir) {
				break
			}
		}
	}
	for _, start := range starts {
		if candidate := filepath.Join(start, sourceFolder); isSource(candidate) {
			return candidate, nil
		}
	}
	return "", nil
}

// isSource reports whether dir is the nodeimage folder of a checkout.
func isSource(dir string) bool {
	releases, err := readReleases(os.DirFS(dir), dir)
	return err == nil && len(releases) > 0
}

// Versions returns the Kubernetes versions that can be built, newest first, from sourceDir or, if it is
// empty, from the sources that FindSource finds. It writes nothing.
func Versions(sourceDir string) ([]string, error) {
	releases, err := ReleasesIn(sourceDir)
	if err != nil {
		return nil, err
	}
	return versionsOf(releases), nil
}

func versionsOf(releases []Release) []string {
	versions := make([]string, len(releases))
	for i, r := range releases {
		versions[i] = r.Version
	}
	return versions
}

// ReleasesIn returns the releases in sourceDir or its default. Releases of the embedded sources have no
// absolute path.
func ReleasesIn(sourceDir string) ([]Release, error) {
	if sourceDir == "" {
		checkout, err := findCheckout()
		if err != nil {
			return nil, err
		}
		if checkout == "" {
			embedded, err := txtar.FS(txtar.Parse(sources.Archive))
			if err != nil {
				return nil, fmt.Errorf("read the sources in this program: %w", err)
			}
			return readReleases(embedded, "")
		}
		sourceDir = checkout
	}
	absolute, err := filepath.Abs(sourceDir)
	if err != nil {
		return nil, fmt.Errorf("find sources: %w", err)
	}
	releases, err := readReleases(os.DirFS(absolute), absolute)
	if err != nil {
		return nil, err
	}
	if len(releases) == 0 {
		return nil, fmt.Errorf("find sources: %s holds no Kubernetes version (a folder such as v1.37 with a go.mod)", sourceDir)
	}
	return releases, nil
}

// ReleaseOf returns the sources of the requested version in a folder that builds can use.
func ReleaseOf(o buildenv.Options) (Release, error) {
	source, err := SourceOf(o)
	if err != nil {
		return Release{}, err
	}
	return findObtainable(source, o)
}

// findObtainable is findRelease for the origin in the options.
func findObtainable(sourceDir string, o buildenv.Options) (Release, error) {
	from, err := o.Origin()
	if err != nil {
		return Release{}, err
	}
	r, err := findRelease(sourceDir, o.Version)
	if err == nil && from == buildenv.FromSource && !r.HasSources() {
		return Release{}, &VersionError{o.Version, fmt.Sprintf("this slipway cannot compile %s; download it with --from release", MinorOf(r.Version))}
	}
	return r, err
}

// VersionError reports a version of Kubernetes that cannot be built.
type VersionError struct{ Version, Cause string }

func (e *VersionError) Error() string {
	return fmt.Sprintf("build Kubernetes %q: %s", e.Version, e.Cause)
}

var patchRelease = regexp.MustCompile(`^v1\.[0-9]{1,4}\.[0-9]{1,4}$`)

// findRelease returns the release of a version, with the sources in sourceDir or its default (ReleasesIn).
func findRelease(sourceDir, version string) (Release, error) {
	releases, err := ReleasesIn(sourceDir)
	if err != nil {
		return Release{}, err
	}
	wanted := "v" + strings.TrimPrefix(version, "v")
	for _, r := range releases {
		if r.Version == wanted {
			return r, nil
		}
	}
	if !patchRelease.MatchString(wanted) || CompareVersions(wanted, oldestVersion) < 0 {
		return Release{}, &VersionError{version, fmt.Sprintf("the available versions are %s, and other releases from %s on",
			strings.Join(versionsOf(releases), ", "), oldestVersion)}
	}
	for len(releases) > 1 && CompareVersions(MinorOf(releases[0].Pinned), wanted) > 0 {
		releases = releases[1:]
	}
	releases[0].Version = wanted
	return releases[0], nil
}

var MinorFolder = regexp.MustCompile(`^v1\.[0-9]+$`)

// readReleases reads every v1.<minor> folder of a file system, newest version first. dir is its path.
func readReleases(tree fs.FS, dir string) ([]Release, error) {
	entries, err := fs.ReadDir(tree, ".")
	if err != nil {
		return nil, fmt.Errorf("find sources in %s: %w", dir, err)
	}
	var releases []Release
	for _, entry := range entries {
		if !entry.IsDir() || !MinorFolder.MatchString(entry.Name()) {
			continue
		}
		r, err := readRelease(tree, entry.Name(), dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		releases = append(releases, r)
	}
	slices.SortFunc(releases, func(a, b Release) int { return CompareVersions(b.Version, a.Version) })
	return releases, nil
}

func readRelease(tree fs.FS, minor, dir string) (Release, error) {
	r := Release{Dir: filepath.Join(dir, minor)}
	var err error
	if r.Pinned, err = RequiredVersion(tree, minor+"/go.mod", KubernetesModule); err != nil {
		return Release{}, err
	}
	r.Version = r.Pinned
	if r.Etcd, err = RequiredVersion(tree, minor+"/etcd/go.mod", EtcdModule); err != nil {
		return Release{}, err
	}
	if r.CoreDNS, err = RequiredVersion(tree, minor+"/coredns/go.mod", CoreDNSModule); err != nil {
		return Release{}, err
	}
	if !strings.HasPrefix(r.Version, minor+".") {
		return Release{}, fmt.Errorf("read %s: it requires %s %s, which must not be in a folder named %s",
			filepath.Join(r.Dir, "go.mod"), KubernetesModule, r.Version, minor)
	}
	return r, nil
}

// RequiredVersion returns the version at which a go.mod file requires a module. It parses only lines of
// the form "[require] <module> <version> [// comment]", so that listing versions needs no Go toolchain.
func RequiredVersion(tree fs.FS, file, module string) (string, error) {
	data, err := fs.ReadFile(tree, file)
	if err != nil {
		return "", fmt.Errorf("read module file: %w", err)
	}
	for line := range strings.Lines(string(data)) {
		fields := strings.Fields(line)
		if len(fields) > 0 && fields[0] == "require" {
			fields = fields[1:]
		}
		if len(fields) >= 2 && fields[0] == module && strings.HasPrefix(fields[1], "v") {
			return fields[1], nil
		}
	}
	return "", fmt.Errorf("read module file %s: it does not require %s", file, module)
}

// CompareVersions compares versions such as v1.37.1 by their numbers. Parts that are not numbers count
// as 0.
func CompareVersions(a, b string) int {
	left, right := versionNumbers(a), versionNumbers(b)
	return slices.Compare(left[:], right[:])
}

func versionNumbers(version string) [3]int {
	var numbers [3]int
	for i, part := range strings.SplitN(strings.TrimPrefix(version, "v"), ".", 3) {
		numbers[i], _ = strconv.Atoi(part)
	}
	return numbers
}

// MinorOf returns a version without its patch number.
func MinorOf(version string) string { return version[:max(0, strings.LastIndexByte(version, '.'))] }

// IsLaterPatch reports whether a version is a later patch release than another one of the same minor
// version. Patch releases of etcd use the same data and the same protocol.
func IsLaterPatch(old, later string) bool {
	return MinorOf(old) == MinorOf(later) && CompareVersions(later, old) > 0
}

// CheckVersion reports whether o.Version can be obtained with o.From and o.Checksum. It needs neither a
// network nor a Go toolchain and writes nothing, so commands can call it before they change anything. It
// does not check whether a release exists.
func CheckVersion(o buildenv.Options) error {
	_, err := findObtainable(o.SourceDir, o)
	return err
}
