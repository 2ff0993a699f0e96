// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/internal/nodeimage/sbom"
)

// files are the files that are copied into images.
//
//go:embed files
var files embed.FS

// builderSources is the source code of this package and of its steps. The patterns leave out their tests.
//
//go:embed *[^t].go *[^s]t.go
//go:embed buildenv/*[^t].go catalog/*[^t].go debianbase/*[^t].go debianbase/*[^s]t.go filetree/*[^t].go gobuild/*[^t].go
//go:embed oci/*[^t].go parts/*[^t].go sbom/*[^t].go
var builderSources embed.FS

// Build is BuildNode, BuildLoadBalancer, BuildNetwork or the result of HostBundle.
type Build func(context.Context, buildenv.Options) (buildenv.Image, error)

// BuildAll builds images in order and passes each to built. Images share their common parts: with
// NoCache, these are also built only once.
func BuildAll(ctx context.Context, o buildenv.Options, built func(buildenv.Image), builds ...Build) error {
	o = o.Together()
	for _, build := range builds {
		image, err := build(ctx, o)
		if err != nil {
			return err
		}
		built(image)
	}
	return nil
}

// builder builds one image. Its methods run in the order find, prepare, find, build.
type builder interface {
	// find returns the hash of the image's inputs and the image, if it was built from them before.
	find(ctx context.Context) (content string, image buildenv.Image, found bool, err error)
	// prepare creates the inputs that find can hash only after they exist.
	prepare(ctx context.Context) error
	build(ctx context.Context, content string) (buildenv.Image, error)
}

// findOrBuild returns the image that b finds, or builds it under the cache's lock.
func findOrBuild(ctx context.Context, o buildenv.Options, cache string, b builder) (buildenv.Image, error) {
	if _, image, found, err := b.find(ctx); found || err != nil {
		return image, err
	}
	ctx, unlock, err := buildenv.LockCache(ctx, o, cache)
	if err != nil {
		return buildenv.Image{}, err
	}
	defer unlock()
	if err := b.prepare(ctx); err != nil {
		return buildenv.Image{}, err
	}
	// Another process may have built the image while this one waited for the lock.
	content, image, found, err := b.find(ctx)
	if found || err != nil {
		return image, err
	}
	return b.build(ctx, content)
}

// stamp identifies the image in the engine and its inputs. It is stored beside the image's bill of
// materials.
type stamp struct {
	Content string `json:"content"`
	ID      string `json:"id"`
}

// record is the location of an image's stamp and bill of materials in the cache.
type record struct{ dir, name string }

func (r record) sbom() string  { return filepath.Join(r.dir, r.name+".spdx.json") }
func (r record) stamp() string { return filepath.Join(r.dir, r.name+".json") }

// reusable returns the image in the engine if it was built from content. It checks both the engine and
// the cache, because the image may have been removed or replaced and the cache cleared.
func (r record) reusable(ctx context.Context, e oci.Engine, reference, content string) (buildenv.Image, bool, error) {
	data, err := os.ReadFile(r.stamp())
	if errors.Is(err, fs.ErrNotExist) {
		return buildenv.Image{}, false, nil
	}
	if err != nil {
		return buildenv.Image{}, false, fmt.Errorf("read image record: %w", err)
	}
	var s stamp
	if err := json.Unmarshal(data, &s); err != nil || s.Content != content {
		return buildenv.Image{}, false, nil
	}
	if _, err := os.Stat(r.sbom()); err != nil {
		return buildenv.Image{}, false, nil
	}
	image, label, err := e.Find(ctx, reference)
	if err != nil || label != content || image.ID != s.ID {
		return buildenv.Image{}, false, err
	}
	image.SBOM, image.Reused = r.sbom(), true
	return image, true, nil
}

// finish writes the record of an image that was just loaded and returns the image.
func (r record) finish(ctx context.Context, e oci.Engine, reference, content string, bill []byte) (buildenv.Image, error) {
	image, label, err := e.Find(ctx, reference)
	if err != nil {
		return buildenv.Image{}, err
	}
	if label != content {
		return buildenv.Image{}, fmt.Errorf("load image %s: the engine reported success but has another image under that name; "+
			"check whether another program writes it", reference)
	}
	if err := sbom.Write(r.sbom(), bill); err != nil {
		return buildenv.Image{}, err
	}
	data, err := json.Marshal(stamp{Content: content, ID: image.ID})
	if err != nil {
		return buildenv.Image{}, fmt.Errorf("encode image record: %w", err)
	}
	if err := filetree.ReplaceFile(r.stamp(), data); err != nil {
		return buildenv.Image{}, err
	}
	image.SBOM = r.sbom()
	return image, nil
}

// hashBuilder hashes the inputs that all images share: the source code and the embedded files of this
// package.
func hashBuilder(hash buildenv.Hash) error {
	for _, tree := range []embed.FS{files, builderSources} {
		err := fs.WalkDir(tree, ".", func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			data, err := tree.ReadFile(path)
			hash.Add("embedded", path, string(data))
			return err
		})
		if err != nil {
			return fmt.Errorf("hash embedded files: %w", err)
		}
	}
	return nil
}

// writeEmbedded writes an embedded file to an image's tree.
func writeEmbedded(tree, path, name string, mode fs.FileMode) error {
	content, err := files.ReadFile("files/" + name)
	if err != nil {
		return err
	}
	return filetree.WriteFile(tree, path, content, mode)
}

// writeUsers writes the user database for images without a Debian base.
func writeUsers(tree string) error {
	passwd := "root:x:0:0:root:/root:/sbin/nologin\nnobody:x:65534:65534:nobody:/nonexistent:/sbin/nologin\nnonroot:x:65532:65532:nonroot:/home/nonroot:/sbin/nologin\n"
	group := "root:x:0:\nnobody:x:65534:\nnonroot:x:65532:\n"
	if err := filetree.WriteFile(tree, "etc/passwd", []byte(passwd), 0o644); err != nil {
		return err
	}
	if err := filetree.WriteFile(tree, "etc/group", []byte(group), 0o644); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(tree, "tmp"), 0o777); err != nil {
		return err
	}
	return os.Chmod(filepath.Join(tree, "tmp"), 0o777|fs.ModeSticky)
}
