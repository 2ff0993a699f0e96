// SPDX-License-Identifier: Apache-2.0

package oci

import (
	"io"
	"runtime"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// ImageConfig has the settings of the containers of an image.
type ImageConfig = v1.Config

// writeArchive writes an image in the format of "docker save". The same input gives the same ID.
func writeArchive(w io.Writer, references []string, config ImageConfig, created time.Time, layers []Layer) error {
	date := v1.Time{Time: created.UTC()}
	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		Architecture: runtime.GOARCH, OS: "linux", Created: date, Config: config, RootFS: v1.RootFS{Type: "layers"},
	})
	if err != nil {
		return err
	}
	for _, l := range layers {
		layer, err := readLayer(l.Path)
		if err != nil {
			return err
		}
		if image, err = mutate.Append(image, mutate.Addendum{Layer: layer, History: v1.History{Created: date, CreatedBy: l.Origin}}); err != nil {
			return err
		}
	}
	tagged := map[name.Tag]v1.Image{}
	for _, reference := range references {
		tag, err := name.NewTag(reference)
		if err != nil {
			return err
		}
		tagged[tag] = image
	}
	return tarball.MultiWrite(tagged, w)
}
