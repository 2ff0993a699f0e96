// SPDX-License-Identifier: Apache-2.0

// Package bundles reads the bundles for hosts in the build cache. A bundle has everything that a host without internet needs to
// become a node of one Kubernetes version. Package nodeimage builds them; this package only reads, so that controllers can import it.
//
// A file's name is its hash. So a reader that opens a path again, after a build has replaced the bundle, finds the same bytes or no file.
package bundles

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	// Folder is the folder of all bundles in the cache.
	Folder = "hosts"
	// ManifestFile is the file in a bundle's folder that contains the Bundle as JSON.
	ManifestFile = "bundle.json"
)

// Architectures are the architectures of hosts, by Go's names.
var Architectures = []string{"amd64", "arm64"}

// File is a file of a bundle.
type File struct {
	Path   string `json:"-"` // absolute
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"` // hexadecimal
}

// Part is a program in the node archive that is compressed by itself, so that it can be left out for a host that has it.
type Part struct {
	// File and Offset describe it in the tar archive.
	File
	Offset int64 `json:"offset"`
	// Begin and End are the bounds of its frame in the compressed file.
	Begin int64 `json:"begin"`
	End   int64 `json:"end"`
}

// Bundle has the files for the hosts of one Kubernetes version and architecture.
type Bundle struct {
	Version      string `json:"version"`
	Architecture string `json:"architecture"`
	// Agent is the program slipway-host.
	Agent File `json:"agent"`
	// Node is a tar archive, compressed with zstd, of a node's programs and containerd's store of images.
	Node File `json:"node"`
	// Parts are in the order of Node. Bundles of earlier versions have none.
	Parts []Part `json:"parts,omitempty"`
	// Addons is an image archive, compressed with zstd, of kube-proxy and CoreDNS.
	Addons File `json:"addons"`
	// AddonImages is the tag of the images of storage, load balancer and metrics in Node. Bundles of earlier versions have none.
	AddonImages string `json:"addonImages,omitempty"`
}

var (
	versionForm = regexp.MustCompile(`^v[0-9]{1,4}\.[0-9]{1,4}\.[0-9]{1,4}$`)
	sha256Form  = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

// CacheDir returns the absolute path of the build cache: dir, else $SLIPWAY_CACHE, else slipway in the user's cache directory.
func CacheDir(dir string) (string, error) {
	if dir == "" {
		dir = os.Getenv("SLIPWAY_CACHE")
	}
	if dir == "" {
		user, err := os.UserCacheDir()
		if err != nil {
			return "", fmt.Errorf("find cache directory: %w; set SLIPWAY_CACHE to a directory", err)
		}
		dir = filepath.Join(user, "slipway")
	}
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return "", fmt.Errorf("find cache directory: %w", err)
	}
	return absolute, nil
}

// Dir returns the folder of a bundle in a cache.
func Dir(cache, version, architecture string) string {
	return filepath.Join(cache, Folder, version+"-"+architecture)
}

// Find returns a bundle of the cache, which CacheDir selects. The leading v of the version is optional. The error wraps
// fs.ErrNotExist if the bundle is missing or incomplete; building it corrects both. Find does not read the large files.
func Find(cache, version, architecture string) (Bundle, error) {
	version = "v" + strings.TrimPrefix(version, "v")
	if !versionForm.MatchString(version) || !slices.Contains(Architectures, architecture) {
		return Bundle{}, fmt.Errorf("find the bundle of Kubernetes %.40q for hosts with the architecture %.40q: %w", version, architecture, fs.ErrNotExist)
	}
	cache, err := CacheDir(cache)
	if err != nil {
		return Bundle{}, err
	}
	bundle, err := read(cache, version, architecture)
	if errors.Is(err, fs.ErrNotExist) {
		// A build may have removed the files between the two steps of read. It has written the next manifest before that.
		bundle, err = read(cache, version, architecture)
	}
	if err != nil {
		return Bundle{}, fmt.Errorf("find the bundle of Kubernetes %s for %s hosts: %w", version, architecture, err)
	}
	return bundle, nil
}

func read(cache, version, architecture string) (Bundle, error) {
	dir := Dir(cache, version, architecture)
	manifest := filepath.Join(dir, ManifestFile)
	data, err := os.ReadFile(manifest)
	if err != nil {
		return Bundle{}, err
	}
	var bundle Bundle
	if json.Unmarshal(data, &bundle) != nil || bundle.Version != version || bundle.Architecture != architecture {
		return Bundle{}, damagedError(manifest)
	}
	for _, file := range []*File{&bundle.Agent, &bundle.Node, &bundle.Addons} {
		if !sha256Form.MatchString(file.SHA256) {
			return Bundle{}, damagedError(manifest)
		}
		file.Path = filepath.Join(dir, file.SHA256)
		info, err := os.Stat(file.Path)
		if err != nil {
			return Bundle{}, err
		}
		if !info.Mode().IsRegular() || info.Size() != file.Size {
			return Bundle{}, damagedError(file.Path)
		}
	}
	return bundle, nil
}

// damagedError is the path of a file that is as useless as a missing one.
type damagedError string

func (e damagedError) Error() string { return string(e) + " is damaged" }
func (e damagedError) Unwrap() error { return fs.ErrNotExist }

// List returns the complete bundles of the cache, in the order of their folders' names.
func List(cache string) ([]Bundle, error) {
	cache, err := CacheDir(cache)
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(filepath.Join(cache, Folder))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list the bundles for hosts: %w", err)
	}
	var found []Bundle
	for _, entry := range entries {
		if !entry.IsDir() {
			continue
		}
		version, architecture, _ := strings.Cut(entry.Name(), "-")
		bundle, err := Find(cache, version, architecture)
		if err == nil {
			found = append(found, bundle)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return found, nil
}

// Size returns the size of all files in bytes.
func (b Bundle) Size() int64 { return b.Agent.Size + b.Node.Size + b.Addons.Size }

// ResticPath returns the place of restic in a cache. Unlike that of the compiled program, it is the same on machines of all architectures.
func ResticPath(cache, architecture string) string {
	return filepath.Join(cache, "binaries", "restic-for-"+architecture)
}

// PackagesFolder is the folder in the cache for Slipway's package of another architecture.
const PackagesFolder = "packages"

// PackageDir returns the place of that package. Its time of modification is that of slipway image add-package.
func PackageDir(cache, architecture string) string {
	return filepath.Join(cache, PackagesFolder, architecture)
}
