// SPDX-License-Identifier: Apache-2.0

package release

import (
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// The user of the image. Kubernetes checks runAsNonRoot by the number.
const user = "65532:65532"

// containerdNameAnnotation names an image for containerd and for Docker's image store that is based on it.
const containerdNameAnnotation = "io.containerd.image.name"

// WriteImage writes the image of all architectures as one tar archive, and returns its path. The archive is an OCI layout, and
// has the manifest of "docker save" for engines before version 25, which know only that.
func WriteImage(o Options) (string, error) {
	if err := o.complete(); err != nil {
		return "", err
	}
	if len(o.Programs) == 0 {
		return "", errors.New("write the controllers' image: no program given")
	}
	scratch, err := os.MkdirTemp(o.Dir, ".layers")
	if err != nil {
		return "", fmt.Errorf("write the controllers' image: %w", err)
	}
	defer os.RemoveAll(scratch)
	var all v1.ImageIndex = empty.Index
	var list tarball.Manifest
	for _, architecture := range slices.Sorted(maps.Keys(o.Programs)) {
		image, err := buildImage(o, architecture, filepath.Join(scratch, architecture))
		if err != nil {
			return "", fmt.Errorf("write the controllers' image for %s: %w", architecture, err)
		}
		manifest, err := image.Manifest()
		if err != nil {
			return "", err
		}
		platform := &v1.Platform{OS: "linux", Architecture: architecture}
		all = mutate.AppendManifests(all, mutate.IndexAddendum{Add: runnable{image}, Descriptor: v1.Descriptor{Platform: platform}})
		list = append(list, dockerEntry(o, architecture, manifest))
	}
	path := filepath.Join(o.Dir, "slipway-controllers-"+o.Version+".tar")
	return path, writeFile(path, func(w io.Writer) error { return writeLayout(w, o, filepath.Join(scratch, "layout"), all, list) })
}

// runnable keeps the library from listing an image as an artifact.
type runnable struct{ v1.Image }

func (runnable) ArtifactType() (string, error) { return "", nil }

func buildImage(o Options, architecture, layerPath string) (v1.Image, error) {
	program := o.Programs[architecture]
	if found, err := Architecture(program); err != nil {
		return nil, err
	} else if found != architecture {
		return nil, fmt.Errorf("%s is a program for %s: build it with GOARCH=%s", program, found, architecture)
	}
	// The library would compress a plain file each time that it reads it.
	unwritten := writeFile(layerPath, func(w io.Writer) error {
		compressor := gzip.NewWriter(w)
		return errors.Join(writeRoot(compressor, o, program), compressor.Close())
	})
	layer, unread := tarball.LayerFromFile(layerPath, tarball.WithMediaType(types.OCILayer))
	created := v1.Time{Time: o.Created}
	base, err := mutate.ConfigFile(mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON), &v1.ConfigFile{
		Created: created, OS: "linux", Architecture: architecture, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User: user, Entrypoint: []string{"/slipway"}, WorkingDir: "/",
			Labels: map[string]string{
				ocispec.AnnotationTitle: "slipway-controllers", ocispec.AnnotationVersion: o.Version, ocispec.AnnotationLicenses: "Apache-2.0",
			},
		},
	})
	if err := cmp.Or(unwritten, unread, err); err != nil {
		return nil, err
	}
	return mutate.Append(base, mutate.Addendum{Layer: layer, History: v1.History{Created: created, CreatedBy: "slipway " + o.Version}})
}

// writeRoot writes the image's files: the program, certificate authorities, and names for its user. There is no shell.
func writeRoot(w io.Writer, o Options, program string) error {
	archive := newArchive(w, o.Created)
	certificates, err := certificateAuthorities()
	if err != nil {
		return err
	}
	for _, folder := range []string{"etc/", "etc/ssl/", "etc/ssl/certs/"} {
		archive.folder(folder, 0o755)
	}
	archive.file("etc/group", 0o644, []byte("root:x:0:\nslipway:x:65532:\n"))
	archive.file("etc/passwd", 0o644, []byte("root:x:0:0:root:/:/sbin/nologin\nslipway:x:65532:65532:slipway:/:/sbin/nologin\n"))
	archive.file("etc/ssl/certs/ca-certificates.crt", 0o644, certificates)
	archive.copy("slipway", 0o755, program)
	archive.folder("tmp/", 0o1777)
	return archive.close()
}

// writeLayout packs an OCI layout, which the library writes only to a folder. Its index names the image's index of architectures.
func writeLayout(w io.Writer, o Options, dir string, all v1.ImageIndex, list tarball.Manifest) error {
	named := v1.Descriptor{Annotations: map[string]string{ocispec.AnnotationRefName: o.tag(), containerdNameAnnotation: ImageName + ":" + o.tag()}}
	if _, err := layout.Write(dir, mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: all, Descriptor: named})); err != nil {
		return err
	}
	docker, _ := json.Marshal(list) // plain values
	archive := newArchive(w, o.Created)
	archive.file("manifest.json", 0o644, docker)
	archive.folder("blobs/", 0o755)
	archive.folder(blobFolder, 0o755)
	blobs, err := fs.Glob(os.DirFS(dir), blobFolder+"*")
	for _, name := range append([]string{ocispec.ImageLayoutFile, ocispec.ImageIndexFile}, blobs...) {
		archive.copy(name, 0o644, filepath.Join(dir, name))
	}
	return errors.Join(err, archive.close())
}

const blobFolder = "blobs/sha256/"

// dockerEntry is for the manifest of "docker save". A tag names one architecture there: the plain one amd64, because the
// format cannot select the engine's.
func dockerEntry(o Options, architecture string, manifest *v1.Manifest) tarball.Descriptor {
	name := ImageName + ":" + o.tag()
	tags := []string{name + "-" + architecture}
	if architecture == "amd64" || len(o.Programs) == 1 {
		tags = append([]string{name}, tags...)
	}
	return tarball.Descriptor{Config: blobFolder + manifest.Config.Digest.Hex, RepoTags: tags, Layers: []string{blobFolder + manifest.Layers[0].Digest.Hex}}
}
