// SPDX-License-Identifier: Apache-2.0

package oci

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"os"
	"runtime"
	"strings"
	"time"
)

// Layer is the uncompressed archive of one layer.
type Layer struct {
	Path   string
	Digest string // "sha256:<hex>"
	Origin string // for the image's history
}

// ImageConfig is the subset of an image's configuration that this package uses.
type ImageConfig struct {
	Env        []string            `json:"Env,omitempty"`
	Entrypoint []string            `json:"Entrypoint,omitempty"`
	Volumes    map[string]struct{} `json:"Volumes,omitempty"`
	Labels     map[string]string   `json:"Labels,omitempty"`
	StopSignal string              `json:"StopSignal,omitempty"`
	WorkingDir string              `json:"WorkingDir,omitempty"`
}

// imageConfiguration returns the JSON configuration of an image. Its hash is the image's ID.
func imageConfiguration(config ImageConfig, created time.Time, layers []Layer) ([]byte, error) {
	type history struct {
		Created   time.Time `json:"created"`
		CreatedBy string    `json:"created_by"`
	}
	var image struct {
		Architecture string      `json:"architecture"`
		OS           string      `json:"os"`
		Created      time.Time   `json:"created"`
		Config       ImageConfig `json:"config"`
		RootFS       struct {
			Type    string   `json:"type"`
			DiffIDs []string `json:"diff_ids"`
		} `json:"rootfs"`
		History []history `json:"history"`
	}
	image.Architecture, image.OS, image.Created, image.Config = runtime.GOARCH, "linux", created.UTC(), config
	image.RootFS.Type = "layers"
	for _, l := range layers {
		image.RootFS.DiffIDs = append(image.RootFS.DiffIDs, l.Digest)
		image.History = append(image.History, history{created.UTC(), l.Origin})
	}
	return json.Marshal(image)
}

// writeImageArchive writes an image in the format of "docker save": a manifest, the configuration, and
// the archive of each layer.
func writeImageArchive(w io.Writer, references []string, configuration []byte, layers []Layer) error {
	hash := sha256.Sum256(configuration)
	configName := hex.EncodeToString(hash[:]) + ".json"
	type entry struct {
		Config   string
		RepoTags []string
		Layers   []string
	}
	manifest := entry{Config: configName, RepoTags: references}
	for _, l := range layers {
		manifest.Layers = append(manifest.Layers, strings.TrimPrefix(l.Digest, "sha256:")+"/layer.tar")
	}
	index, err := json.Marshal([]entry{manifest})
	if err != nil {
		return err
	}
	archive := tar.NewWriter(w)
	if err := addToImageArchive(archive, "manifest.json", int64(len(index)), bytes.NewReader(index)); err != nil {
		return err
	}
	if err := addToImageArchive(archive, configName, int64(len(configuration)), bytes.NewReader(configuration)); err != nil {
		return err
	}
	for i, l := range layers {
		file, err := os.Open(l.Path)
		if err != nil {
			return err
		}
		info, err := file.Stat()
		if err == nil {
			err = addToImageArchive(archive, manifest.Layers[i], info.Size(), file)
		}
		_ = file.Close()
		if err != nil {
			return err
		}
	}
	return archive.Close()
}

func addToImageArchive(archive *tar.Writer, name string, size int64, data io.Reader) error {
	if err := archive.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o644}); err != nil {
		return err
	}
	_, err := io.Copy(archive, data)
	return err
}
