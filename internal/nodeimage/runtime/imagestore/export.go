// SPDX-License-Identifier: Apache-2.0

package main

import (
	"archive/tar"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"

	"github.com/containerd/containerd/v2/core/content"
	"github.com/containerd/containerd/v2/core/images"
	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// exportSpecification defines an archive in the OCI image layout. Its images have the same digests as in the store, so
// a node that imports them unpacks only the layers that it lacks.
type exportSpecification struct {
	// Path is the file to write.
	Path string `json:"path"`
	// Images are names of images in the store.
	Images []string `json:"images"`
}

// exporter writes an archive of images.
type exporter struct {
	store   *imageStore
	archive *tar.Writer
	written map[digest.Digest]bool
}

func (s *imageStore) export(spec exportSpecification) (err error) {
	file, err := os.Create(spec.Path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	e := exporter{store: s, archive: tar.NewWriter(file), written: map[digest.Digest]bool{}}
	index := ocispec.Index{Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex}
	for _, name := range spec.Images {
		image, err := s.images.Get(s.ctx, name)
		if err != nil {
			return err
		}
		if err := e.addBlobs(image.Target); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		image.Target.Annotations = map[string]string{images.AnnotationImageName: name}
		index.Manifests = append(index.Manifests, image.Target)
	}
	return errors.Join(
		e.addJSON(ocispec.ImageLayoutFile, ocispec.ImageLayout{Version: ocispec.ImageLayoutVersion}),
		e.addJSON(ocispec.ImageIndexFile, index),
		e.archive.Close(),
	)
}

// addBlobs adds a blob and all that it refers to, unless the archive has them.
func (e exporter) addBlobs(blob ocispec.Descriptor) error {
	if e.written[blob.Digest] {
		return nil
	}
	e.written[blob.Digest] = true
	if err := e.begin(path.Join(ocispec.ImageBlobsDir, blob.Digest.Algorithm().String(), blob.Digest.Encoded()), blob.Size); err != nil {
		return err
	}
	for dir, layer := range e.store.layers {
		if layer.digest == blob.Digest {
			return writeLayer(e.archive, dir)
		}
	}
	blobs := e.store.metadata.ContentStore()
	data, err := content.ReadBlob(e.store.ctx, blobs, blob)
	if err != nil {
		return err
	}
	if _, err := e.archive.Write(data); err != nil {
		return err
	}
	children, err := images.Children(e.store.ctx, blobs, blob)
	if err != nil {
		return err
	}
	for _, child := range children {
		if err := e.addBlobs(child); err != nil {
			return err
		}
	}
	return nil
}

func (e exporter) addJSON(name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	if err := e.begin(name, int64(len(data))); err != nil {
		return err
	}
	_, err = e.archive.Write(data)
	return err
}

func (e exporter) begin(name string, size int64) error {
	return e.archive.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o444})
}
