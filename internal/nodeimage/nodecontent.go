// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
)

// containerdRoot is containerd's directory on a node, relative to the root.
const containerdRoot = "var/lib/containerd"

// networkEntrypoint is the entry point of the agent's image.
var networkEntrypoint = []string{"/usr/local/bin/" + parts.NetworkProgram}

// nodeContent is what node images and bundles for hosts have in common: the programs of a node, and the images
// that are made of them.
type nodeContent struct {
	source       string
	release      catalog.Release
	architecture string
	// Directories with the programs of the node's architecture.
	runtime, network, addons, kubernetes, netfilter, busybox string
	// Programs that run during the build, and so have the architecture of this machine.
	kubeadm, imageStore string
}

// locate sets the paths of the programs. native is target unless the node has another architecture than this machine.
func (c *nodeContent) locate(target, native *parts.Acquisition, runtime, network, kubernetes parts.Set) {
	c.architecture, c.addons = target.Architecture, target.Dir(parts.AddonsSet(c.source))
	c.runtime, c.network, c.kubernetes = target.Dir(runtime), target.Dir(network), target.Dir(kubernetes)
	c.kubeadm, c.imageStore = filepath.Join(native.Dir(kubernetes), "kubeadm"), filepath.Join(native.Dir(runtime), parts.ImageStoreProgram)
}

// storedImages returns the images that a node has from its start, and writes their layers under work.
func (c *nodeContent) storedImages(ctx context.Context, work string) ([]storedImage, error) {
	references, err := parts.KubeadmImages(ctx, c.kubeadm, c.release.Version)
	if err != nil {
		return nil, err
	}
	layers, err := c.writeImageLayers(work)
	if err != nil {
		return nil, err
	}
	return c.planImages(references, layers)
}

// kubeadmDate returns the build date of kubeadm, which depends on its version only. It returns an error if
// kubeadm has another version, for example because a mirror serves the wrong files.
func (c *nodeContent) kubeadmDate(ctx context.Context) (time.Time, error) {
	output, err := gobuild.Command{Program: c.kubeadm, Args: []string{"version", "-o", "json"}}.Run(ctx)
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
	if version := reported.ClientVersion.GitVersion; version != c.release.Version {
		return time.Time{}, fmt.Errorf("the binaries in %s have the version %.40q instead of %s; replace them with: "+
			"slipway image binaries --kubernetes-version %[3]s --from release|source", filepath.Dir(c.kubeadm), version, c.release.Version)
	}
	return reported.ClientVersion.BuildDate, nil
}

// imageNamed returns the reference of the image whose repository ends in name, or "".
func imageNamed(images []storedImage, name string) string {
	for _, image := range images {
		repository, _, _ := strings.Cut(path.Base(image.Name), ":")
		if repository == name {
			return image.Name
		}
	}
	return ""
}

// storedImage is an image in the input of ImageStoreProgram.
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
		if err := filetree.Link(filepath.Join(from, target), filepath.Join(to, target)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return filetree.CopyLinked(filepath.Join(from, name), filepath.Join(to, name))
}

func (c *nodeContent) placeEtcdTools(dir string) error {
	for _, name := range parts.EtcdTools {
		if err := placeProgram(c.kubernetes, name, dir); err != nil {
			return err
		}
	}
	return nil
}

// writeImageLayers writes the layers of the preloaded images under work and returns their directories by
// the name of the image. Compiled components of Kubernetes are one binary and share a layer.
func (c *nodeContent) writeImageLayers(work string) (map[string]string, error) {
	layers, err := c.writeAddonLayers(work)
	if err != nil {
		return nil, err
	}
	layers["netfilter"] = c.netfilter
	for _, program := range []struct{ layer, dir, name string }{
		{"kube-apiserver", c.kubernetes, "kube-apiserver"}, {"kube-controller-manager", c.kubernetes, "kube-controller-manager"},
		{"kube-scheduler", c.kubernetes, "kube-scheduler"}, {"kube-proxy", c.kubernetes, "kube-proxy"},
		{"etcd", c.kubernetes, "etcd"}, {"coredns", c.kubernetes, "coredns"}, {"pause", c.runtime, "pause"},
	} {
		layers[program.layer] = filepath.Join(work, program.layer)
		if shared, err := os.Readlink(filepath.Join(program.dir, program.name)); err == nil {
			layers[program.layer] = filepath.Join(work, shared)
		}
		if err := placeProgram(program.dir, program.name, filepath.Join(layers[program.layer], "usr/local/bin")); err != nil {
			return nil, err
		}
	}
	if err := c.placeEtcdTools(filepath.Join(layers["etcd"], "usr/local/bin")); err != nil {
		return nil, err
	}
	// The usual images of these programs have them at these paths.
	for _, name := range []string{"coredns", "pause"} {
		if err := os.Symlink("usr/local/bin/"+name, filepath.Join(layers[name], name)); err != nil {
			return nil, err
		}
	}
	return layers, nil
}

// planImages returns the images to preload: the images of kubeadm, of the Pod network and of the add-ons.
func (c *nodeContent) planImages(kubeadmImages []string, layers map[string]string) ([]storedImage, error) {
	own, err := c.planAddonImages(layers)
	if err != nil {
		return nil, err
	}
	var images []storedImage
	for _, reference := range kubeadmImages {
		image, err := c.planImage(reference)
		if err != nil {
			return nil, err
		}
		for i, name := range image.Layers {
			image.Layers[i] = layers[name]
		}
		images = append(images, image)
	}
	return append(images, own...), nil
}

// planImage returns the definition of an image that kubeadm uses, with the names of its layers.
func (c *nodeContent) planImage(reference string) (storedImage, error) {
	name, tag, _ := strings.Cut(path.Base(reference), ":")
	image := storedImage{Name: reference, Entrypoint: []string{name}}
	switch name {
	case "kube-apiserver", "kube-controller-manager", "kube-scheduler":
		image.Layers = []string{"users", name}
		return image, c.checkPin(reference, tag, c.release.Version, "go.mod")
	case "kube-proxy":
		image.Layers = []string{"users", name, "netfilter"}
		return image, c.checkPin(reference, tag, c.release.Version, "go.mod")
	case "etcd":
		// kubeadm's tag consists of the etcd version and the revision of the image: 3.7.0-0.
		version, _, _ := strings.Cut(strings.TrimPrefix(tag, "v"), "-")
		image.Layers = []string{"users", "etcd"}
		if catalog.IsLaterPatch("v"+version, c.release.Etcd) {
			return image, nil
		}
		return image, c.checkPin(reference, "v"+version, c.release.Etcd, "etcd/go.mod")
	case "coredns":
		image.Layers, image.Entrypoint, image.User = []string{"users", "coredns"}, []string{"/coredns"}, "65532:65532"
		return image, c.checkPin(reference, tag, cmp.Or(c.release.NamedCoreDNS, c.release.CoreDNS), "coredns/go.mod")
	case "pause":
		image.Layers, image.Entrypoint, image.User = []string{"pause"}, []string{"/pause"}, "65535:65535"
		return image, nil
	}
	return storedImage{}, fmt.Errorf("kubeadm %s uses image %s, which this package cannot build; see docs/development/checklists/add-a-kubernetes-version.md",
		c.release.Version, reference)
}

// checkPin returns an error if kubeadm uses another version of an image than the checkout pins.
func (c *nodeContent) checkPin(reference, asked, pinned, file string) error {
	if asked == pinned {
		return nil
	}
	return fmt.Errorf("kubeadm %s uses %s, but internal/nodeimage/%s/%s pins %s; pin the version that kubeadm uses and run go mod tidy there",
		c.release.Version, reference, filepath.Base(c.release.Dir), file, pinned)
}

func (c *nodeContent) checkArchitecture(paths ...string) error {
	if err := parts.CheckArchitecture(c.architecture, paths...); err != nil {
		return fmt.Errorf("%w; check your mirrors, and build again with --no-cache", err)
	}
	return nil
}

// imageExport is a request to ImageStoreProgram for an archive of some images, which containerd can import.
type imageExport struct {
	Path   string   `json:"path"`
	Images []string `json:"images"`
}

// writeImageStore runs ImageStoreProgram, which writes containerd's root directory to a node's tree. snapshots is the
// directory on the node for the large ones. export is optional.
func (c *nodeContent) writeImageStore(ctx context.Context, tree, snapshots string, images []storedImage, export *imageExport) error {
	for _, image := range images {
		if err := c.checkArchitecture(image.Layers...); err != nil {
			return fmt.Errorf("image %s: %w", image.Name, err)
		}
	}
	spec, err := json.Marshal(struct {
		Root          string        `json:"root"`
		SnapshotsDir  string        `json:"snapshotsDir"`
		SnapshotsPath string        `json:"snapshotsPath"`
		Architecture  string        `json:"architecture"`
		Images        []storedImage `json:"images"`
		Export        *imageExport  `json:"export,omitempty"`
	}{filepath.Join(tree, containerdRoot), filepath.Join(tree, snapshots), snapshots, c.architecture, images, export})
	if err != nil {
		return fmt.Errorf("encode image store: %w", err)
	}
	if _, err := (gobuild.Command{Program: c.imageStore, Stdin: bytes.NewReader(spec)}).Run(ctx); err != nil {
		return fmt.Errorf("write image store: %w", err)
	}
	return nil
}
