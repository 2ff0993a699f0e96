// SPDX-License-Identifier: Apache-2.0

package delivering

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"regexp"
	"strings"

	cerrdefs "github.com/containerd/errdefs"

	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/internal/providers/imagestore"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// looksLikeFile keeps a mistyped path from being reported as a missing image.
var looksLikeFile = regexp.MustCompile(`^[./~]|\\|\.(tar|tgz|gz|zst|xz|bz2)$`).MatchString

type opener func() (io.ReadCloser, error)

// read finds all sources before it reads the first.
func (l Loader) read(ctx context.Context, folder imagestore.Folder, request Load) (images []delivery.Image, err error) {
	openers := make([]opener, len(request.Sources))
	for i, source := range request.Sources {
		if openers[i], err = l.find(ctx, source); err != nil {
			return nil, err
		}
	}
	for i, open := range openers {
		l.Step("Reading " + request.Sources[i])
		added, err := add(ctx, folder, open)
		if err != nil {
			return nil, cmp.Or(ctx.Err(), fmt.Errorf("%s: %w", request.Sources[i], err))
		}
		for _, image := range added {
			image.IfMissing = request.IfMissing
			images = append(images, image)
		}
	}
	return delivery.Images{}.With(images).Items, nil
}

// add reads through a pipe, because nothing else interrupts a read of the standard input.
func add(ctx context.Context, folder imagestore.Folder, open opener) ([]delivery.Image, error) {
	input, err := open()
	if err != nil {
		return nil, err
	}
	defer input.Close()
	reader, writer := io.Pipe()
	defer reader.Close()
	defer context.AfterFunc(ctx, func() { writer.CloseWithError(ctx.Err()) })()
	go func() {
		_, err := io.Copy(writer, input)
		writer.CloseWithError(err)
	}()
	return folder.Add(reader)
}

// find prefers a file to an image, unless it is a folder or a program: projects often have one with the name of their image.
func (l Loader) find(ctx context.Context, source string) (opener, error) {
	switch info, err := os.Stat(source); {
	case source == "-":
		return func() (io.ReadCloser, error) { return io.NopCloser(os.Stdin), nil }, nil
	case err == nil && !info.IsDir() && (looksLikeFile(source) || info.Mode()&0o100 == 0):
		return func() (io.ReadCloser, error) { return os.Open(source) }, nil
	case looksLikeFile(source):
		return nil, cmp.Or(err, fmt.Errorf("%s is a folder; pack an OCI layout with: %s", source, shell.Command("tar -C %s -cf images.tar .", source)))
	}
	if _, err := delivery.FullName(source); err != nil {
		return nil, fmt.Errorf("there is no such file, and %w", err)
	}
	api, err := oci.Connect(ctx, l.Engine)
	if err != nil {
		return nil, fmt.Errorf("%s is no file, and images need a container engine: %w", source, err)
	}
	defer api.Close() // only idle connections
	if !strings.Contains(path.Base(source), ":") {
		source += ":latest" // else the engine saves all tags
	}
	if _, err := api.ImageInspect(ctx, source); cerrdefs.IsNotFound(err) {
		return nil, fmt.Errorf("%s is neither a file nor an image of the container engine; build it, or run: %s", source, shell.Command("docker pull %s", source))
	} else if err != nil {
		return nil, fmt.Errorf("read image %s: %w", source, err)
	}
	return func() (io.ReadCloser, error) { return api.ImageSave(ctx, []string{source}) }, nil
}
