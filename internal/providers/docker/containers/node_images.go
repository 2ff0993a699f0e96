// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/distribution/reference"

	"github.com/slipway-project/slipway/internal/system/ctr"
)

// FullImageName returns the name of a loaded image in a node's containerd: "busybox" becomes
// "docker.io/library/busybox:latest". Invalid names are an error, and so are digests: the engine exports such an
// image without a name, so the node could not find it.
func FullImageName(name string) (string, error) {
	named, err := reference.ParseNormalizedNamed(name)
	if err != nil {
		return "", fmt.Errorf("image %q is not a valid image name (%w): correct it", name, err)
	}
	if _, byDigest := named.(reference.Digested); byDigest {
		return "", fmt.Errorf("image %q has a digest, which does not work in a node: tag the image on the container engine's host (docker tag) and use the tag", name)
	}
	return reference.TagNameOnly(named).String(), nil
}

// NodeImages lists the full names of the images in a node's containerd, sorted.
func (c *Client) NodeImages(ctx context.Context, machine Key) ([]string, error) {
	names, err := outputOf(c.execWithTimeout(ctx, c.timeouts.read, machine, []string{"ctr", "--namespace=k8s.io", "images", "list", "--quiet"}))
	if err != nil {
		return nil, fmt.Errorf("list images in machine %s: %w", machine, err)
	}
	return slices.Sorted(strings.FieldsSeq(names)), nil
}

// LoadImages copies missing images from the engine's host into a node's containerd. Images that are not on the host
// are pulled first. It returns *MissingImageError or *NotRunningError.
func (c *Client) LoadImages(ctx context.Context, machine Key, images []string) error {
	present, err := c.NodeImages(ctx, machine)
	if err != nil {
		return err
	}
	for _, image := range images {
		full, err := FullImageName(image)
		if err == nil && !slices.Contains(present, full) {
			err = c.loadImage(ctx, machine, image)
		}
		if err != nil {
			return fmt.Errorf("load image %s into machine %s: %w", image, machine, err)
		}
	}
	return nil
}

// importFlags lack --local, which the ctr of older node images does not know.
const importFlags = "--digests --snapshotter=overlayfs"

// loadImage streams one image from the engine into containerd without a copy on disk. Engines differ in what the size includes, so it counts once.
func (c *Client) loadImage(ctx context.Context, machine Key, name string) error {
	image, err := c.EnsureImage(ctx, name)
	if err != nil {
		return err
	}
	return withHint(c.callEngine(ctx, c.timeouts.load, func(ctx context.Context) error {
		archive, err := c.api.ImageSave(ctx, []string{name})
		if err != nil {
			return fmt.Errorf("save: %w", err)
		}
		defer archive.Close()
		const script = ctr.Prologue + `trap 'cat >/dev/null' EXIT; (import_image "$1" ` + importFlags + `)` // a reset for unread input would hide the message
		_, err = outputOf(c.Exec(ctx, machine, []string{"/bin/sh", "-c", script, "sh", fmt.Sprint(image.size)}, archive))
		return err
	}))
}

// pauseScript gives the pause image of kind's node images the version that kubeadm uses. They contain only the version in
// containerd's configuration, and kubeadm would download the other one, which fails without a registry.
const pauseScript = `[ -d /kind/manifests ] || exit 0
names=$(ctr --namespace=k8s.io images list --quiet | grep '/pause:[^@]*$')
wanted=$(kubeadm config images list --kubernetes-version "$(kubeadm version --output short)" | grep '/pause:')
[ -n "$names" ] && [ -n "$wanted" ] || exit 0
echo "$names" | grep -qxF "$wanted" || ctr --namespace=k8s.io images tag "$(echo "$names" | head -n 1)" "$wanted"`

// TagPauseImage names the pause image of a booted node as kubeadm does. Without the image kubeadm downloads it, so a failure
// in the node is no error.
func (c *Client) TagPauseImage(ctx context.Context, machine Key) error {
	result, err := c.execWithTimeout(ctx, c.timeouts.read, machine, []string{"/bin/sh", "-c", pauseScript})
	if err != nil {
		return fmt.Errorf("name the pause image: %w", err)
	}
	if result.ExitCode != 0 {
		c.log.Info("The pause image of a node has another version than kubeadm uses, and could not be named; kubeadm downloads it", "machine", machine.String(), "cause", lastLines(string(result.Stderr), 1))
	}
	return nil
}
