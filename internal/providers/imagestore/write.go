// SPDX-License-Identifier: Apache-2.0

package imagestore

import (
	"archive/tar"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"

	digest "github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// Source copies the content with a digest. It need not be trusted.
type Source func(id digest.Digest, to io.Writer) error

func (from Source) copyChecked(id digest.Digest, to io.Writer) error {
	if !delivery.IsDigest(string(id)) {
		return errors.New("its manifest has an invalid digest")
	}
	hash := sha256.New()
	if err := from(id, io.MultiWriter(to, hash)); err != nil {
		return err
	}
	if digest.NewDigest(digest.SHA256, hash) != id {
		return errors.New("its copy is damaged")
	}
	return nil
}

// Write streams an OCI archive of one image. The index comes last, so an archive that ends early names no image.
func Write(to io.Writer, image delivery.Image, from Source) error {
	var text bytes.Buffer
	var manifest ocispec.Manifest
	id := digest.Digest(image.Digest)
	if err := from.copyChecked(id, &access.LimitedWriter{To: &text, Room: maxJSON}); err != nil {
		return err
	}
	if err := json.Unmarshal(text.Bytes(), &manifest); err != nil {
		return err
	}
	writer := tar.NewWriter(to)
	begin := func(name string, size int64) error {
		return writer.WriteHeader(&tar.Header{Name: name, Size: size, Mode: 0o444})
	}
	for _, blob := range blobsOf(manifest) {
		if err := begin(blobPath(blob.Digest), blob.Size); err != nil {
			return err
		}
		if err := from.copyChecked(blob.Digest, writer); err != nil {
			return err
		}
	}
	index, _ := json.Marshal(map[string]any{"schemaVersion": 2, "manifests": []ocispec.Descriptor{{ // plain values
		MediaType: cmp.Or(manifest.MediaType, ocispec.MediaTypeImageManifest), Digest: id, Size: int64(text.Len()),
		Annotations: map[string]string{nameAnnotation: image.Name},
	}}})
	for _, file := range [][2]string{
		{blobPath(id), text.String()}, {ocispec.ImageLayoutFile, `{"imageLayoutVersion":"1.0.0"}`}, {ocispec.ImageIndexFile, string(index)},
	} {
		if err := begin(file[0], int64(len(file[1]))); err != nil {
			return err
		}
		if _, err := io.WriteString(writer, file[1]); err != nil {
			return err
		}
	}
	return writer.Close()
}
