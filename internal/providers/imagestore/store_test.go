// SPDX-License-Identifier: Apache-2.0

package imagestore

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	digest "github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"github.com/ulikunitz/xz"

	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/test/testimages"
)

var (
	app = testimages.Image{Name: "app:1", Content: "first", Architecture: "amd64"}
	arm = testimages.Image{Name: "example.com/b:2", Content: "second", Architecture: "arm64"}
)

// layout returns an index for both architectures, with the content of some.
func layout(annotation, name string, saved ...testimages.Image) string {
	contents := map[string]string{"oci-layout": `{"imageLayoutVersion":"1.0.0"}`}
	add := func(blobs ...string) {
		for _, blob := range blobs {
			contents["./"+blobPath(digest.FromString(blob))] = blob
		}
	}
	for _, image := range saved {
		add(image.Blobs())
	}
	_, _, one := app.Blobs()
	_, _, other := arm.Blobs()
	index := fmt.Sprintf(`{"manifests": [{%s}, {%s}]}`, testimages.Describe("manifest.v1+json", one), testimages.Describe("manifest.v1+json", other))
	add(index)
	contents["index.json"] = fmt.Sprintf(`{"manifests": [{%s, "annotations": {%q: %q}}]}`, testimages.Describe("index.v1+json", index), annotation, name)
	return testimages.Tar(contents)
}

func compressed(text string, with func(io.Writer) (io.WriteCloser, error)) string {
	var packed strings.Builder
	writer, _ := with(&packed)
	_, _ = io.WriteString(writer, text)
	writer.Close()
	return packed.String()
}

func TestAdd(t *testing.T) {
	const one = "docker.io/library/app:1 amd64;"
	withGzip := func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil }
	plain := testimages.Archive(app)
	layer, config, _ := app.Blobs()
	list := `[{"Config": "c", "RepoTags": ["app:1"], "Layers": ["a/layer.tar"]}]`
	var huge strings.Builder
	_ = tar.NewWriter(&huge).WriteHeader(&tar.Header{Name: "a/layer.tar", Size: 1<<63 - 1})
	for name, test := range map[string][2]string{
		"several":       {testimages.Archive(app, arm), one + "example.com/b:2 arm64;"},
		"gzip":          {compressed(plain, withGzip), one},
		"zstd":          {compressed(plain, func(w io.Writer) (io.WriteCloser, error) { return zstd.NewWriter(w) }), one},
		"xz":            {compressed(plain, func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) }), one},
		"link":          {testimages.Tar(map[string]string{"manifest.json": list, "c": config, "a/layer.tar": "->../l", "l": compressed(layer, withGzip)}), one},
		"link outside":  {testimages.Tar(map[string]string{"manifest.json": list, "c": config, "a/layer.tar": "->" + testimages.File(t, layer)}), "missing file"},
		"two platforms": {layout(nameAnnotation, "app:1", app, arm), one + "docker.io/library/app:1 arm64;"},
		"one saved":     {layout(ocispec.AnnotationRefName, "app:1", app), one},
		"none saved":    {layout(nameAnnotation, "app:1"), "are missing"},
		"only a tag":    {layout(ocispec.AnnotationRefName, "1", app), "has a name"},
		"no name":       {testimages.Archive(testimages.Image{}), "has a name"},
		"s390x":         {testimages.Archive(testimages.Image{Name: "a:1", Architecture: "s390x"}), `is for "linux/s390x"`},
		"empty":         {"", "not an archive"},
		"text":          {"FROM scratch", "not an archive"},
		"other files":   {layer, "not an archive"},
		"cut":           {plain[:2000], "incomplete"},
		"changed":       {strings.Replace(plain, "first", "First", 1), "damaged"},
		"huge":          {huge.String(), "free some space"},
	} {
		images, err := Folder(t.TempDir()).Add(strings.NewReader(test[0]))
		got := ""
		for _, image := range images {
			got += image.Name + " " + image.Architecture + ";"
		}
		if got != test[1] && !strings.Contains(fmt.Sprint(err), test[1]) {
			t.Errorf("%s: %q, %v; want %q", name, got, err, test[1])
		}
	}
}

func FuzzAdd(f *testing.F) {
	f.Add(testimages.Archive(app, arm))
	f.Add(layout(nameAnnotation, "app:1", app))
	f.Fuzz(func(t *testing.T, input string) {
		folder := Folder(t.TempDir())
		images, _ := folder.Add(strings.NewReader(input))
		for _, image := range images {
			var written bytes.Buffer
			failure := Write(&written, image, folder.Copy)
			if again, err := Folder(t.TempDir()).Add(&written); failure != nil || !slices.Equal(again, []delivery.Image{image}) {
				t.Errorf("%v is read again as %v: %v, %v", image, again, failure, err)
			}
		}
	})
}

func TestWriteRefusesOtherContent(t *testing.T) {
	folder := Folder(t.TempDir())
	images, _ := folder.Add(strings.NewReader(testimages.Archive(app)))
	var written strings.Builder
	err := Write(&written, images[0], func(id digest.Digest, to io.Writer) error {
		var content strings.Builder
		_ = folder.Copy(id, &content)
		_, err := io.WriteString(to, strings.Replace(content.String(), "first", "First", 1))
		return err
	})
	if err == nil || strings.Contains(written.String(), "app:1") {
		t.Errorf("a damaged layer got the image's name: %v", err)
	}
}
