// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// imageArchive turns the output of the command layers into an archive in the OCI layout, because hosts may lack tar. It has no
// layers: containerd does not read one whose snapshot exists.
func imageArchive(output string) (string, error) {
	files := map[string]string{"oci-layout": `{"imageLayoutVersion":"1.0.0"}`}
	var images [][]string
	for line := range strings.Lines(output) {
		switch words := strings.Fields(line); {
		case len(words) == 4 && words[0] == "image":
			images = append(images, words[1:])
		case len(words) == 2 && words[0] == "blob":
			blob := decode(words[1])
			files[fmt.Sprintf("blobs/sha256/%x", sha256.Sum256([]byte(blob)))] = blob
		}
	}
	var manifests []any
	for _, image := range images {
		name, mediaType, digest := image[0], image[1], image[2]
		manifest, found := files["blobs/"+strings.Replace(digest, ":", "/", 1)]
		if !found {
			return "", fmt.Errorf("the manifest of the image %.200q is missing; run slipway image build again", name)
		}
		manifests = append(manifests, map[string]any{
			"mediaType": mediaType, "digest": digest, "size": len(manifest), "annotations": map[string]string{"io.containerd.image.name": name},
		})
	}
	index, err := json.Marshal(map[string]any{"schemaVersion": 2, "manifests": manifests})
	files["index.json"] = string(index)
	var text strings.Builder
	archive := tar.NewWriter(&text)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		headerErr := archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(files[name])), Mode: 0o444})
		_, writeErr := io.WriteString(archive, files[name])
		err = errors.Join(err, headerErr, writeErr)
	}
	err = errors.Join(err, archive.Close())
	return text.String(), err
}
