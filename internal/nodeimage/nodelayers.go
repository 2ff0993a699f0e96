// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// imageStoreProgram writes containerd's image store during the build. It is not part of node
	// images.
	imageStoreProgram = "imagestore"
	// networkProgram is the binary of the pod network's agent.
	networkProgram = "slipway-network"
	// snapshotsPath is the directory on a node with the unpacked files of its preloaded images. It must
	// not be under /var, because /var is a volume that the engine copies for every node.
	snapshotsPath = "/usr/lib/slipway/snapshots"
)

// networkEntrypoint is the entry point of the agent's image.
var networkEntrypoint = []string{"/usr/local/bin/" + networkProgram}

// networkPlugins are the CNI plugins in /opt/cni/bin.
var networkPlugins = []string{"bridge", "host-local", "loopback", "portmap", "ptp"}

// writeRuntimeTree writes the layer that does not depend on the Kubernetes version.
func (b *nodeBuild) writeRuntimeTree(tree string) error {
	for _, name := range []string{"containerd", "containerd-shim-runc-v2", "ctr"} {
		if err := linkFile(filepath.Join(b.runtime, name), filepath.Join(tree, "usr/local/bin", name)); err != nil {
			return err
		}
	}
	// It precedes Debian's runc in the PATH of containerd.
	if err := linkFile(filepath.Join(b.runtime, "runc"), filepath.Join(tree, "usr/local/sbin/runc")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, name := range networkPlugins {
		if err := linkFile(filepath.Join(b.runtime, name), filepath.Join(tree, "opt/cni/bin", name)); err != nil {
			return err
		}
	}
	for _, file := range []struct {
		path, embedded string
		mode           os.FileMode
	}{
		{"usr/local/bin/entrypoint", "entrypoint", 0o755},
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
	return symlinkAll(tree, map[string]string{
		"etc/systemd/system/multi-user.target.wants/containerd.service": "/etc/systemd/system/containerd.service",
		"etc/systemd/system/multi-user.target.wants/kubelet.service":    "/etc/systemd/system/kubelet.service",
		"etc/systemd/system/default.target":                             "/lib/systemd/system/multi-user.target",
	})
}

// writeVersionTree writes the layer of one Kubernetes version: its binaries and, in containerd's store,
// the images that kubeadm uses. work is a directory for the images' layers on the same file system.
func (b *nodeBuild) writeVersionTree(ctx context.Context, tree, work string) error {
	for _, name := range []string{"kubelet", "kubeadm", "kubectl"} {
		if err := placeProgram(b.kubernetes, name, filepath.Join(tree, "usr/bin")); err != nil {
			return err
		}
	}
	if err := writeFile(tree, "kind/version", []byte(b.release.version), 0o644); err != nil {
		return err
	}
	references, err := b.kubeadmImages(ctx)
	if err != nil {
		return err
	}
	layers, err := b.writeImageLayers(work)
	if err != nil {
		return err
	}
	images, err := b.planImages(references, layers)
	if err != nil {
		return err
	}
	config, err := files.ReadFile("files/containerd.toml")
	if err != nil {
		return err
	}
	config = bytes.ReplaceAll(config, []byte("@PAUSE@"), []byte(imageNamed(references, "pause")))
	if err := writeFile(tree, "etc/containerd/config.toml", config, 0o644); err != nil {
		return err
	}
	return b.writeImageStore(ctx, tree, images)
}

// kubeadmImages returns the images that the built kubeadm uses.
func (b *nodeBuild) kubeadmImages(ctx context.Context) ([]string, error) {
	output, err := command{
		program: filepath.Join(b.kubernetes, "kubeadm"),
		args:    []string{"config", "images", "list", "--kubernetes-version", b.release.version},
	}.run(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the images of kubeadm: %w", err)
	}
	return strings.Fields(output), nil
}

// kubeadmDate returns the build date of kubeadm, which depends on its version only. It returns an error if
// kubeadm has another version, for example because a mirror serves the wrong files.
func (b *nodeBuild) kubeadmDate(ctx context.Context) (time.Time, error) {
	output, err := command{program: filepath.Join(b.kubernetes, "kubeadm"), args: []string{"version", "-o", "json"}}.run(ctx)
	if err != nil {
		return time.Time{}, fmt.Errorf("read the version of kubeadm: %w", err)
	}
	var reported struct {
		ClientVersion struct {
			GitVersion string    `json:"gitVersion"`
			BuildDate  time.Time `json:"buildDate"`
		} `json:"clientVersion"`
	}
	if err := json.Unmarshal([]byte(output), &reported); err != nil {
		return time.Time{}, fmt.Errorf("read the version of kubeadm: %w", err)
	}
	if version := reported.ClientVersion.GitVersion; version != b.release.version {
		return time.Time{}, fmt.Errorf("the programs in %s have the version %.40q instead of %s; replace them with: slipway image binaries --kubernetes-version %[3]s --from release|source", b.kubernetes, version, b.release.version)
	}
	return reported.ClientVersion.BuildDate, nil
}

// imageNamed returns the reference whose repository ends in name, or "".
func imageNamed(references []string, name string) string {
	for _, reference := range references {
		repository, _, _ := strings.Cut(path.Base(reference), ":")
		if repository == name {
			return reference
		}
	}
	return ""
}

// storedImage is an image in the input of imageStoreProgram.
type storedImage struct {
	Name       string   `json:"name"`
	Layers     []string `json:"layers"`
	Entrypoint []string `json:"entrypoint"`
	User       string   `json:"user,omitempty"`
}

// placeProgram links a program of a directory into another one. Compiled programs of Kubernetes are
// symbolic links to one binary, which is placed with them once.
func placeProgram(from, name, to string) error {
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	if target, err := os.Readlink(filepath.Join(from, name)); err == nil {
		if err := linkFile(filepath.Join(from, target), filepath.Join(to, target)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return copyLinked(filepath.Join(from, name), filepath.Join(to, name))
}

// writeImageLayers writes the layers of the preloaded images under work and returns their directories by
// the name of the image. Compiled components of Kubernetes are one binary and share a layer.
func (b *nodeBuild) writeImageLayers(work string) (map[string]string, error) {
	layers := map[string]string{"netfilter": b.base.netfilter(), "users": filepath.Join(work, "users")}
	if err := writeUsers(layers["users"]); err != nil {
		return nil, err
	}
	for _, program := range []struct{ layer, dir, name string }{
		{"kube-apiserver", b.kubernetes, "kube-apiserver"}, {"kube-controller-manager", b.kubernetes, "kube-controller-manager"},
		{"kube-scheduler", b.kubernetes, "kube-scheduler"}, {"kube-proxy", b.kubernetes, "kube-proxy"},
		{"etcd", b.kubernetes, "etcd"}, {"coredns", b.kubernetes, "coredns"}, {"pause", b.runtime, "pause"}, {"network", b.network, networkProgram},
	} {
		layers[program.layer] = filepath.Join(work, program.layer)
		if shared, err := os.Readlink(filepath.Join(program.dir, program.name)); err == nil {
			layers[program.layer] = filepath.Join(work, shared)
		}
		if err := placeProgram(program.dir, program.name, filepath.Join(layers[program.layer], "usr/local/bin")); err != nil {
			return nil, err
		}
	}
	// The usual images of these programs have them at these paths.
	for _, name := range []string{"coredns", "pause"} {
		if err := os.Symlink("usr/local/bin/"+name, filepath.Join(layers[name], name)); err != nil {
			return nil, err
		}
	}
	return layers, nil
}

// planImages returns the images to preload: the images of kubeadm and the pod network's agent.
func (b *nodeBuild) planImages(kubeadmImages []string, layers map[string]string) ([]storedImage, error) {
	version, series, err := networkTags(b.source)
	if err != nil {
		return nil, err
	}
	var images []storedImage
	for _, reference := range append(slices.Clone(kubeadmImages), NetworkRepository+":"+version, NetworkRepository+":"+series) {
		image, err := b.planImage(reference)
		if err != nil {
			return nil, err
		}
		for i, name := range image.Layers {
			image.Layers[i] = layers[name]
		}
		images = append(images, image)
	}
	return images, nil
}

// planImage returns the definition of an image that kubeadm uses, with the names of its layers.
func (b *nodeBuild) planImage(reference string) (storedImage, error) {
	name, tag, _ := strings.Cut(path.Base(reference), ":")
	image := storedImage{Name: reference, Entrypoint: []string{name}}
	switch name {
	case "kube-apiserver", "kube-controller-manager", "kube-scheduler":
		image.Layers = []string{"users", name}
		return image, b.checkPin(reference, tag, b.release.version, "go.mod")
	case "kube-proxy":
		image.Layers = []string{"users", name, "netfilter"}
		return image, b.checkPin(reference, tag, b.release.version, "go.mod")
	case "etcd":
		// kubeadm's tag consists of the etcd version and the revision of the image: 3.7.0-0.
		version, _, _ := strings.Cut(tag, "-")
		image.Layers = []string{"users", "etcd"}
		if isLaterPatch("v"+version, b.release.etcd) {
			return image, nil
		}
		return image, b.checkPin(reference, "v"+version, b.release.etcd, "etcd/go.mod")
	case "coredns":
		image.Layers, image.Entrypoint, image.User = []string{"users", "coredns"}, []string{"/coredns"}, "65532:65532"
		return image, b.checkPin(reference, tag, b.release.coreDNS, "coredns/go.mod")
	case "pause":
		image.Layers, image.Entrypoint, image.User = []string{"pause"}, []string{"/pause"}, "65535:65535"
		return image, nil
	case path.Base(NetworkRepository):
		image.Layers, image.Entrypoint = []string{"users", "network"}, networkEntrypoint
		return image, nil
	}
	return storedImage{}, fmt.Errorf("kubeadm %s uses image %s, which this package cannot build; see docs/checklists/add-a-kubernetes-version.md", b.release.version, reference)
}

// checkPin returns an error if kubeadm uses another version of an image than the checkout pins.
func (b *nodeBuild) checkPin(reference, asked, pinned, file string) error {
	if asked == pinned {
		return nil
	}
	if b.release.version != b.release.pinned {
		return fmt.Errorf("kubeadm %s uses %s, but this slipway provides %s; use a later slipway, or Kubernetes %s", b.release.version, reference, pinned, b.release.pinned)
	}
	return fmt.Errorf("kubeadm %s uses %s, but internal/nodeimage/%s/%s pins %s; pin the version that kubeadm uses and run go mod tidy there", b.release.version, reference, filepath.Base(b.release.dir), file, pinned)
}

// isLaterPatch reports whether a version is a later patch release than another one of the same minor
// version. Patch releases of etcd use the same data and the same protocol.
func isLaterPatch(old, later string) bool {
	return minorOf(old) == minorOf(later) && compareVersions(later, old) > 0
}

// writeImageStore runs imageStoreProgram, which writes containerd's root directory.
func (b *nodeBuild) writeImageStore(ctx context.Context, tree string, images []storedImage) error {
	spec, err := json.Marshal(struct {
		Root          string        `json:"root"`
		SnapshotsDir  string        `json:"snapshotsDir"`
		SnapshotsPath string        `json:"snapshotsPath"`
		Images        []storedImage `json:"images"`
	}{filepath.Join(tree, "var/lib/containerd"), filepath.Join(tree, snapshotsPath), snapshotsPath, images})
	if err != nil {
		return fmt.Errorf("encode image store: %w", err)
	}
	if _, err := (command{program: filepath.Join(b.runtime, imageStoreProgram), stdin: bytes.NewReader(spec)}).run(ctx); err != nil {
		return fmt.Errorf("write image store: %w", err)
	}
	return nil
}
