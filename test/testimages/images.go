// SPDX-License-Identifier: Apache-2.0

// Package testimages makes small images as archives, and serves them from Debian's docker-registry.
package testimages

import (
	"archive/tar"
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// Image has one layer with the file /content.
type Image struct {
	Name, Content string
	// Architecture is by default that of this machine.
	Architecture string
}

// Digest returns the SHA-256 of a blob.
func Digest(content string) string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(content))) }

// Describe returns the fields of a descriptor in JSON.
func Describe(kind, content string) string {
	return fmt.Sprintf(`"mediaType": "application/vnd.oci.image.%s", "digest": %q, "size": %d`, kind, Digest(content), len(content))
}

// Blobs returns the parts of the image.
func (i Image) Blobs() (layer, config, manifest string) {
	layer = Tar(map[string]string{"content": i.Content})
	config = fmt.Sprintf(`{"os": "linux", "architecture": %q, "rootfs": {"type": "layers", "diff_ids": [%q]}}`,
		cmp.Or(i.Architecture, runtime.GOARCH), Digest(layer))
	return layer, config, fmt.Sprintf(`{"schemaVersion": 2, "config": {%s}, "layers": [{%s}]}`,
		Describe("config.v1+json", config), Describe("layer.v1.tar", layer))
}

// ID returns the identifier that the kubelet sees.
func (i Image) ID() string {
	_, config, _ := i.Blobs()
	return Digest(config)
}

// Tar packs files. A content that begins with "->" is the target of a link.
func Tar(contents map[string]string) string {
	var packed strings.Builder
	writer := tar.NewWriter(&packed)
	for _, name := range slices.Sorted(maps.Keys(contents)) {
		if target, isLink := strings.CutPrefix(contents[name], "->"); isLink {
			_ = writer.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: target})
			continue
		}
		_ = writer.WriteHeader(&tar.Header{Name: name, Size: int64(len(contents[name])), Mode: 0o644})
		_, _ = io.WriteString(writer, contents[name])
	}
	_ = writer.Close() // in memory
	return packed.String()
}

// Archive returns images as docker save writes them.
func Archive(images ...Image) string {
	contents, list := map[string]string{}, []string{}
	for at, image := range images {
		contents[fmt.Sprint(at, "/layer.tar")], contents[fmt.Sprint(at, ".json")], _ = image.Blobs()
		list = append(list, fmt.Sprintf(`{"Config": "%[1]d.json", "RepoTags": [%[2]q], "Layers": ["%[1]d/layer.tar"]}`, at, image.Name))
	}
	contents["manifest.json"] = "[" + strings.Join(list, ",") + "]"
	return Tar(contents)
}

// File writes a temporary file, and returns its path.
func File(t *testing.T, content string) string {
	name := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(name, []byte(content), 0o600))
	return name
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
