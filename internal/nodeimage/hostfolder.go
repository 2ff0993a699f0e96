// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/sbom"
)

// bundleSBOM is the bill of materials in a bundle's folder.
const bundleSBOM = "bundle.spdx.json"

// bundleInputs are the hashes of the inputs of a bundle's files. The two archives are made of the same images.
type bundleInputs struct {
	Agent    string `json:"agent"`
	Archives string `json:"archives"`
	// AgentSources can be compared without the parts in the cache. Earlier versions did not record it.
	AgentSources string `json:"agentSources,omitempty"`
}

// bundleManifest is the content of bundles.ManifestFile.
type bundleManifest struct {
	bundles.Bundle
	Inputs bundleInputs `json:"inputs"`
}

// bundleFolder is the location of a bundle in the cache.
type bundleFolder struct{ cache, version, architecture string }

func (f bundleFolder) name() string { return HostBundleName(f.version, f.architecture) }
func (f bundleFolder) dir() string  { return bundles.Dir(f.cache, f.version, f.architecture) }
func (f bundleFolder) sbom() string { return filepath.Join(f.dir(), bundleSBOM) }

func (f bundleFolder) describe(bundle bundles.Bundle) buildenv.Image {
	return buildenv.Image{Reference: f.name(), Size: bundle.Size(), SBOM: f.sbom()}
}

// read returns the bundle in the folder. If anything is missing or unreadable, the result has no inputs and no files, so that
// a build writes everything again.
func (f bundleFolder) read() bundleManifest {
	var manifest bundleManifest
	data, readErr := os.ReadFile(filepath.Join(f.dir(), bundles.ManifestFile))
	bundle, findErr := bundles.Find(f.cache, f.version, f.architecture)
	_, sbomErr := os.Stat(f.sbom())
	if errors.Join(readErr, findErr, sbomErr, json.Unmarshal(data, &manifest)) != nil {
		return bundleManifest{Bundle: bundles.Bundle{Version: f.version, Architecture: f.architecture}}
	}
	manifest.Bundle = bundle
	return manifest
}

// replace moves the files of a bundle into the folder, and removes the former files. Readers see one of the two
// bundles, also if the build is killed: only the rename of the manifest switches between them.
func (f bundleFolder) replace(next bundleManifest, bill []byte) error {
	if err := os.MkdirAll(f.dir(), 0o755); err != nil {
		return err
	}
	keep := []string{bundles.ManifestFile, bundleSBOM}
	for _, file := range []bundles.File{next.Agent, next.Node, next.Addons} {
		if err := os.Rename(file.Path, filepath.Join(f.dir(), file.SHA256)); err != nil {
			return err
		}
		keep = append(keep, file.SHA256)
	}
	data, err := json.MarshalIndent(next, "", "  ")
	if err != nil {
		return err
	}
	if err := sbom.Write(f.sbom(), bill); err != nil {
		return err
	}
	if err := filetree.ReplaceFile(filepath.Join(f.dir(), bundles.ManifestFile), append(data, '\n')); err != nil {
		return err
	}
	entries, err := os.ReadDir(f.dir())
	for _, entry := range entries {
		if !slices.Contains(keep, entry.Name()) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(f.dir(), entry.Name())))
		}
	}
	return err
}

// writeBundleFile writes a file durably, because nothing on this machine compares it with its hash again.
func writeBundleFile(path string, mode fs.FileMode, write func(io.Writer) error) (bundles.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return bundles.File{}, err
	}
	hash := sha256.New()
	if err := write(io.MultiWriter(file, hash)); err != nil {
		_ = file.Close()
		return bundles.File{}, err
	}
	size, err := file.Seek(0, io.SeekCurrent)
	return bundles.File{Path: path, Size: size, SHA256: hex.EncodeToString(hash.Sum(nil))}, errors.Join(err, file.Sync(), file.Close())
}

// contentOf returns a function that writes the content of a file.
func contentOf(path string) func(io.Writer) error {
	return func(w io.Writer) error {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		_, err = io.Copy(w, file)
		return err
	}
}
