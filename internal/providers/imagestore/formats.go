// SPDX-License-Identifier: Apache-2.0

package imagestore

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	digest "github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/slipway-project/slipway/internal/model/addons/delivery"
)

const nameAnnotation = "io.containerd.image.name"

func blobPath(id digest.Digest) string { return "blobs/" + strings.Replace(string(id), ":", "/", 1) }

func blobsOf(manifest ocispec.Manifest) []ocispec.Descriptor {
	return append([]ocispec.Descriptor{manifest.Config}, manifest.Layers...)
}

func (a *archive) readIndex(id digest.Digest) error {
	var index ocispec.Index
	if err := a.folder.readJSON(id, &index); err != nil {
		return err
	}
	for _, entry := range index.Manifests {
		name := entry.Annotations[nameAnnotation]
		if ref := entry.Annotations[ocispec.AnnotationRefName]; name == "" && strings.ContainsAny(ref, ":/") { // else it is only a tag
			name = ref
		}
		if full, named := a.addName(name); named {
			if err := a.visit(full, entry); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *archive) addName(name string) (full string, valid bool) {
	full, err := delivery.FullName(name)
	if _, known := a.platforms[full]; err == nil && !known {
		a.platforms[full] = nil
	}
	return full, err == nil
}

func (a *archive) lacks(blob ocispec.Descriptor) bool {
	entry := a.entries[blobPath(blob.Digest)]
	return entry.Digest == "" || entry.Digest != blob.Digest || entry.Size != blob.Size
}

// visit skips incomplete images: an index lists all platforms, also if only one was saved.
func (a *archive) visit(name string, entry ocispec.Descriptor) error {
	a.visited++
	if a.visited > maxEntries {
		return errors.New("too many manifests")
	}
	if a.lacks(entry) {
		return nil
	}
	var either struct {
		ocispec.Manifest
		Manifests []ocispec.Descriptor `json:"manifests"`
	}
	if err := a.folder.readJSON(entry.Digest, &either); err != nil {
		return err
	}
	for _, child := range either.Manifests {
		if err := a.visit(name, child); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(blobsOf(either.Manifest), a.lacks) {
		return nil
	}
	return a.addImage(name, entry.Digest, either.Manifest)
}

func (a *archive) readDockerList(id digest.Digest) error {
	var list []struct {
		Config           string
		RepoTags, Layers []string
	}
	if err := a.folder.readJSON(id, &list); err != nil {
		return err
	}
	for _, entry := range list {
		manifest := ocispec.Manifest{MediaType: ocispec.MediaTypeImageManifest, Config: a.entries[path.Clean(entry.Config)]}
		manifest.SchemaVersion, manifest.Config.MediaType = 2, ocispec.MediaTypeImageConfig
		for _, layer := range entry.Layers {
			manifest.Layers = append(manifest.Layers, a.entries[path.Clean(layer)])
		}
		if slices.ContainsFunc(blobsOf(manifest), func(blob ocispec.Descriptor) bool { return blob.Digest == "" }) {
			return errors.New("manifest.json names a missing file")
		}
		text, _ := json.Marshal(manifest) // plain values
		id, err := a.folder.put(bytes.NewReader(text), int64(len(text)))
		for _, name := range entry.RepoTags {
			if full, named := a.addName(name); named && err == nil {
				err = a.addImage(full, id, manifest)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *archive) addImage(name string, id digest.Digest, manifest ocispec.Manifest) error {
	var config struct {
		OS, Architecture string
		RootFS           ocispec.RootFS
	}
	if err := a.folder.readJSON(manifest.Config.Digest, &config); err != nil {
		return err
	}
	platform := config.OS + "/" + config.Architecture
	if slices.Contains(a.platforms[name], platform) { // of several variants, the most general comes first
		return nil
	}
	a.platforms[name] = append(a.platforms[name], platform)
	if config.OS != "linux" || !slices.Contains(delivery.Architectures, config.Architecture) {
		return nil
	}
	if !slices.EqualFunc(manifest.Layers, config.RootFS.DiffIDs, func(layer ocispec.Descriptor, unpacked digest.Digest) bool {
		return layer.MediaType != ocispec.MediaTypeImageLayer || layer.Digest == unpacked
	}) {
		return fmt.Errorf("the layers of %s differ from its configuration", name)
	}
	image := delivery.Image{Name: name, Architecture: config.Architecture, Digest: string(id)}
	for _, blob := range blobsOf(manifest) {
		image.Size += blob.Size
	}
	a.images = append(a.images, image)
	return nil
}
