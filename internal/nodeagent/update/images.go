// SPDX-License-Identifier: Apache-2.0

package update

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	stagedImages = attempt + "/images"
	imageArchive = attempt + "/images.tar"
	// importedImages have been imported before the drain. addedImages are those of the control plane that the node lacked.
	importedImages = attempt + "/imported"
	addedImages    = attempt + "/added"
	pinnedLabel    = "io.cri-containerd.pinned"
)

type image struct{ name, mediaType, digest string }

var imageLine = regexp.MustCompile(`(?m)^([^\s@]+/[^\s@]+) +(\S+) +(sha256:[0-9a-f]+)`)

// parseImages reads the images with tags in the list of ctr.
func parseImages(list string) (images []image) {
	for _, found := range imageLine.FindAllStringSubmatch(list, -1) {
		images = append(images, image{found[1], found[2], found[3]})
	}
	return images
}

// digestOf allows a name without its registry.
func digestOf(list, name string) string {
	if _, digest, pinned := strings.Cut(name, "@"); pinned && strings.Contains(list, digest) {
		return digest
	}
	for _, one := range parseImages(list) {
		if one.name == name || one.name == "docker.io/"+name {
			return one.digest
		}
	}
	return ""
}

// writeArchive writes staged images in the OCI layout. It needs no layers: containerd does not read one whose snapshot exists.
func (u *update) writeArchive(images []image) {
	var content bytes.Buffer
	archive := tar.NewWriter(&content)
	add := func(name, text string) {
		u.Fail(archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(text)), Mode: 0o444}))
		_, err := io.WriteString(archive, text)
		u.Fail(err)
	}
	for _, blob := range u.Entries(stagedBlobs + "/sha256") {
		if u.Size(blob) <= 1<<16 {
			add("blobs/sha256/"+filepath.Base(blob), u.Tree.Text(blob))
		}
	}
	var manifests []any
	for _, one := range images {
		size := u.Size(stagedBlob(one.digest))
		if size == 0 {
			u.Failf("the manifest of the image %.200q is missing; run slipway image build again", one.name)
		}
		manifests = append(manifests, map[string]any{
			"mediaType": one.mediaType, "digest": one.digest, "size": size, "annotations": map[string]string{"io.containerd.image.name": one.name},
		})
	}
	index, _ := json.Marshal(map[string]any{"schemaVersion": 2, "manifests": manifests}) // plain values
	add("index.json", string(index))
	add("oci-layout", `{"imageLayoutVersion":"1.0.0"}`)
	u.Fail(archive.Close())
	u.Do(func() error { return u.Tree.Commit(imageArchive, &content) })
}

// pendingImages returns the staged images that an import has yet to bring to the list of the node.
func (u *update) pendingImages(list string) []image {
	return slices.DeleteFunc(parseImages(u.Get(stagedImages)), func(one image) bool {
		return u.Listed(importedImages, one.name) && digestOf(list, one.name) == one.digest
	})
}

func (u *update) runImport(images []image) {
	if len(images) > 0 {
		u.writeArchive(images)
		u.Ctr("images", "import", "--local", "--label="+pinnedLabel+"=pinned", "--label=io.cri-containerd.image=managed", imageArchive)
	}
}

// importHarmless imports the images that give no name another content, so no Pod can notice them. That shortens the time without Pods.
func (u *update) importHarmless() {
	list, added, imported := u.Ctr("images", "list"), u.Lines(addedImages), u.Lines(importedImages)
	var harmless []image
	for _, one := range u.pendingImages(list) {
		present := digestOf(list, one.name)
		if present == "" && controlPlaneImage.MatchString(one.name) {
			added = append(added, one.name)
		}
		if present == "" || present == one.digest {
			harmless, imported = append(harmless, one), append(imported, one.name)
		}
	}
	u.Store(addedImages, strings.Join(added, "\n"))
	u.runImport(harmless)
	u.Store(importedImages, strings.Join(imported, "\n"))
}

var controlPlaneImage = regexp.MustCompile(`/(etcd|kube-apiserver|kube-controller-manager|kube-scheduler):`)

// removeUnusedImages undoes importHarmless for an attempt that has not changed the node, because the kubelet collects no pinned image.
// Those of add-ons stay: kube-proxy and CoreDNS follow the control plane, and may use them already.
func (u *update) removeUnusedImages() {
	if added := u.Lines(addedImages); len(added) > 0 {
		u.Aside().Ctr(append([]string{"images", "remove"}, added...)...)
	}
}

// importImages keeps an image whose name gets another content under a second name, for a rollback.
func (u *update) importImages() {
	list := u.Ctr("images", "list")
	for _, one := range parseImages(list) {
		if next := digestOf(u.Get(stagedImages), one.name); next != "" && next != one.digest && !u.Listed(savedImages, one.name) {
			u.Ctr("images", "tag", "--local", "--force", one.name, secondName(one.name))
			u.Add(savedImages, one.name)
		}
	}
	u.runImport(u.pendingImages(list))
}

// slipway.dev/before-update is the repository in which a node keeps the images that an update in place replaces.

// secondName hashes a line, as earlier versions did.
func secondName(name string) string {
	return fmt.Sprintf("slipway.dev/before-update:%.8x", sha256.Sum256([]byte(name+"\n")))
}

func (u *update) restoreImages() {
	for _, name := range u.Lines(savedImages) {
		u.Ctr("images", "tag", "--local", "--force", secondName(name), name)
	}
}

func (u *update) ensureImage(name string) {
	if !strings.Contains(u.Ctr("images", "list", "--quiet"), name) {
		u.runKubeadm("config images pull")
	}
}

var kubernetesImage = regexp.MustCompile(`\S+/kube-(?:apiserver|controller-manager|scheduler|proxy):(v\S+)`)

// unpinBefore allows the kubelet to collect the images of Kubernetes that are older than a version.
func (u *update) unpinBefore(version string) {
	numbers := func(version string) []int {
		parts := make([]int, 3)
		_, _ = fmt.Sscanf(version, "v%d.%d.%d", &parts[0], &parts[1], &parts[2])
		return parts
	}
	for _, found := range kubernetesImage.FindAllStringSubmatch(u.Aside().Ctr("images", "list", "--quiet"), -1) {
		if slices.Compare(numbers(found[1]), numbers(version)) < 0 {
			u.Aside().Ctr("images", "label", found[0], pinnedLabel+"=")
		}
	}
}
