// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"archive/tar"
	"context"
	"io"
	"path/filepath"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/oci"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
)

// hostRoot is the directory on a host with everything but containerd's root, relative to the root.
const hostRoot = "opt/slipway-host"

// writeHostArchives writes the node archive and the add-on archive to a directory, which also receives temporary files.
func (c *nodeContent) writeHostArchives(ctx context.Context, dir string, bundle *bundles.Bundle) error {
	tree := filepath.Join(dir, "tree")
	if err := c.placeHostPrograms(filepath.Join(tree, hostRoot)); err != nil {
		return err
	}
	if err := c.checkArchitecture(tree); err != nil {
		return err
	}
	images, err := c.storedImages(ctx, filepath.Join(dir, "images"))
	if err != nil {
		return err
	}
	if err := filetree.WriteFile(tree, hostRoot+"/pause-image", []byte(imageNamed(images, "pause")+"\n"), 0o644); err != nil {
		return err
	}
	export := imageExport{Path: filepath.Join(dir, "addons.tar"), Images: []string{imageNamed(images, "kube-proxy"), imageNamed(images, "coredns")}}
	if err := c.writeImageStore(ctx, tree, "/"+hostRoot+"/snapshots", images, &export); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		bundle.Parts = nil
		bundle.Node, err = writeBundleFile(filepath.Join(dir, "node"), 0o644,
			compressedInParts(ctx, &bundle.Parts, func(w io.Writer) error { return writeHostTree(w, tree) }))
		return err
	})
	group.Go(func() (err error) {
		bundle.Addons, err = writeBundleFile(filepath.Join(dir, "addons"), 0o644, compressed(ctx, contentOf(export.Path)))
		return err
	})
	return group.Wait()
}

// placeHostPrograms links the programs of a host into a directory.
func (c *nodeContent) placeHostPrograms(root string) error {
	for _, group := range []struct {
		from, to string
		names    []string
	}{
		{c.kubernetes, "bin", nodePrograms}, {c.runtime, "bin", parts.ContainerdPrograms}, {c.runtime, "bin", []string{"runc", "crictl"}},
		{c.runtime, "cni", parts.NetworkPlugins},
	} {
		for _, name := range group.names {
			if err := placeProgram(group.from, name, filepath.Join(root, group.to)); err != nil {
				return err
			}
		}
	}
	return c.placeHostTools(root)
}

// writeHostTree writes the two directories of the node archive. It leaves out their parents, whose modes are the host's own.
// No hard link leads from one to the other, because /opt and /var can be separate file systems.
func writeHostTree(w io.Writer, tree string) error {
	archive := tar.NewWriter(w)
	for _, dir := range []string{hostRoot, containerdRoot} {
		files := oci.LayerWriter{Archive: archive, Dir: tree, Names: map[oci.Inode]string{}}
		if err := filepath.WalkDir(filepath.Join(tree, dir), files.Add); err != nil {
			return err
		}
	}
	return archive.Close()
}

// compressed returns a function that writes the same as write, compressed with zstd. ADR 45 compares the levels.
func compressed(ctx context.Context, write func(io.Writer) error) func(io.Writer) error {
	return func(w io.Writer) error {
		encoder, err := zstd.NewWriter(interruptibleWriter{ctx, w}, zstd.WithEncoderLevel(zstd.SpeedDefault))
		if err != nil {
			return err
		}
		if err := write(encoder); err != nil {
			_ = encoder.Close()
			return err
		}
		return encoder.Close()
	}
}

// interruptibleWriter fails after its context has ended.
type interruptibleWriter struct {
	ctx  context.Context
	next io.Writer
}

func (w interruptibleWriter) Write(p []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	return w.next.Write(p)
}
