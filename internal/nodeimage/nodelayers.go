// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
)

// snapshotsPath is the directory on a node with the unpacked files of its preloaded images. It must
// not be under /var, because /var is a volume that the engine copies for every node.
const snapshotsPath = "/usr/lib/slipway/snapshots"

var nodePrograms = []string{"kubelet", "kubeadm", "kubectl"}

// writeRuntimeTree writes the layer that does not depend on the Kubernetes version.
func (b *nodeBuild) writeRuntimeTree(tree string) error {
	for _, name := range append([]string{"crictl"}, parts.ContainerdPrograms...) {
		if err := filetree.Link(filepath.Join(b.runtime, name), filepath.Join(tree, "usr/local/bin", name)); err != nil {
			return err
		}
	}
	// It precedes Debian's runc in the PATH of containerd.
	if err := filetree.Link(filepath.Join(b.runtime, "runc"), filepath.Join(tree, "usr/local/sbin/runc")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, name := range parts.NetworkPlugins {
		if err := filetree.Link(filepath.Join(b.runtime, name), filepath.Join(tree, "opt/cni/bin", name)); err != nil {
			return err
		}
	}
	for _, file := range []struct {
		path, embedded string
		mode           os.FileMode
	}{
		{"usr/local/bin/entrypoint", "entrypoint", 0o755},
		{"etc/crictl.yaml", "crictl.yaml", 0o644},
		{"etc/systemd/system/containerd.service", "containerd.service", 0o644},
		{"etc/systemd/system/kubelet.service", "kubelet.service", 0o644},
		{"etc/systemd/system/kubelet.service.d/10-kubeadm.conf", "10-kubeadm.conf", 0o644},
		{"etc/kubernetes/kubelet.conf.d/10-node-container.conf", "kubelet.conf", 0o644},
		{"etc/systemd/journald.conf.d/10-node-container.conf", "journald.conf", 0o644},
	} {
		if err := writeEmbedded(tree, file.path, file.embedded, file.mode); err != nil {
			return err
		}
	}
	for _, dir := range []string{"kind", "etc/cni/net.d", "etc/kubernetes/manifests"} {
		if err := os.MkdirAll(filepath.Join(tree, dir), 0o755); err != nil {
			return err
		}
	}
	return filetree.SymlinkAll(tree, map[string]string{
		"etc/systemd/system/multi-user.target.wants/containerd.service": "/etc/systemd/system/containerd.service",
		"etc/systemd/system/multi-user.target.wants/kubelet.service":    "/etc/systemd/system/kubelet.service",
		"etc/systemd/system/default.target":                             "/lib/systemd/system/multi-user.target",
	})
}

// writeVersionTree writes the layer of one Kubernetes version: its binaries and, in containerd's store,
// the images that kubeadm uses. work is a directory for the images' layers on the same file system.
func (b *nodeBuild) writeVersionTree(ctx context.Context, tree, work string) error {
	for _, name := range nodePrograms {
		if err := placeProgram(b.kubernetes, name, filepath.Join(tree, "usr/bin")); err != nil {
			return err
		}
	}
	if err := b.placeEtcdTools(filepath.Join(tree, "usr/local/bin")); err != nil {
		return err
	}
	if err := filetree.WriteFile(tree, "kind/version", []byte(b.release.Version), 0o644); err != nil {
		return err
	}
	images, err := b.storedImages(ctx, work)
	if err != nil {
		return err
	}
	config, err := files.ReadFile("files/containerd.toml")
	if err != nil {
		return err
	}
	config = bytes.ReplaceAll(config, []byte("@PAUSE@"), []byte(imageNamed(images, "pause")))
	if err := filetree.WriteFile(tree, "etc/containerd/config.toml", config, 0o644); err != nil {
		return err
	}
	return b.writeImageStore(ctx, tree, snapshotsPath, images, nil)
}
