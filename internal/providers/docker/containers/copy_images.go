// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/ctr"
)

// cleanupScript deletes directories that interrupted copies left in a node more than an hour ago. Its errors do not
// prevent a new copy.
const cleanupScript = `find /var/tmp -maxdepth 1 -name '*.slipway-image' -mmin +60 -exec rm -rf {} + || true
`

// exportScript writes an image of a node to a new directory in the format of an image archive and prints the
// directory. Node images do not contain the compressed layers that containerd needs for an export, so the script
// builds the image from its unpacked files, as one layer. It runs at low priority, because the control plane also
// runs an etcd member.
const exportScript = ctr.Prologue + `set -Eo pipefail
renice -n 19 $$ >/dev/null
folder=
trap 'echo "this failed: $BASH_COMMAND" >&2; rm -rf "$folder"' ERR
` + cleanupScript + `folder=$(mktemp -d -p /var/tmp --suffix=.slipway-image)
mounted=$(mktemp -d -p /var/tmp)
trap 'ctr images unmount --rm "$mounted" >/dev/null 2>&1 || true; rmdir "$mounted"' EXIT
ctr images mount "$1" "$mounted" >/dev/null
tar -C "$mounted" -cf "$folder/layer.tar" . || [ $? = 1 ] # the end of an update removes links to the files, which tar reports as a change
layer=$(sha256sum <"$folder/layer.tar" | cut -d' ' -f1)
config=$(ctr images inspect --content "$1" | grep -o 'image\.config\.v1+json @sha256:[0-9a-f]*' | cut -d@ -f2)
ctr content get "$config" | jq -c --arg layer "sha256:$layer" '.rootfs.diff_ids = [$layer] | del(.history)' >"$folder/config.json"
jq -n -c --arg name "$1" '[{Config: "config.json", RepoTags: [$name], Layers: ["layer.tar"]}]' >"$folder/manifest.json"
echo "$folder"`

// importScript loads and deletes the directory written by exportScript. containerd keeps the layer both packed and unpacked.
const importScript = ctr.Prologue + `set -o pipefail
renice -n 19 $$ >/dev/null
trap 'rm -rf "$1"' EXIT
` + cleanupScript + `tar -C "$1" -c manifest.json config.json layer.tar | import_image $((2 * $(stat -c %s "$1/layer.tar"))) ` + importFlags

// CopyImages copies images, given by full name, from one node's containerd into another's. Nodes share their host's
// processors, so only one image is copied at a time. It returns *NotRunningError if one of the nodes does not run.
func (c *Client) CopyImages(ctx context.Context, from, to Key, images []string) error {
	for _, image := range images {
		c.own().copyMu.Lock()
		err := c.callEngine(ctx, c.timeouts.load, func(ctx context.Context) error { return c.copyImage(ctx, from, to, image) })
		c.own().copyMu.Unlock()
		if err != nil {
			return fmt.Errorf("copy image %s from machine %s to machine %s, so pods that need it do not start there: %w; check that both have free disk space, or delete the Machine to replace it",
				image, from, to, withHint(err))
		}
	}
	return nil
}

// copyImage lets the engine transfer the files, which is cheaper than piping one command's output into another's
// input.
func (c *Client) copyImage(ctx context.Context, from, to Key, image string) error {
	source, err := c.bootedContainer(ctx, from)
	if err != nil {
		return err
	}
	target, err := c.bootedContainer(ctx, to)
	if err != nil {
		return err
	}
	output, err := c.runScript(ctx, source, exportScript, image)
	if err != nil {
		return fmt.Errorf("export image: %w", err)
	}
	directory := strings.TrimSpace(output)
	err = c.copyDirectory(ctx, source, target, directory)
	c.removeDirectory(ctx, source, directory)
	if err != nil {
		c.removeDirectory(ctx, target, directory) // it may be partially copied
		return err
	}
	_, err = c.runScript(ctx, target, importScript, directory)
	return err
}

// removeDirectory deletes an image directory in a node. It ignores the caller's cancellation, because the directory
// is large and would stay until the next cleanup.
func (c *Client) removeDirectory(ctx context.Context, id, directory string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.timeouts.read)
	defer cancel()
	if _, err := c.runScript(ctx, id, `rm -rf "$1"`, directory); err != nil {
		c.log.V(1).Info("A temporary copy of an image was not deleted; the first copy after an hour deletes it", "container", id, "folder", directory, "cause", err.Error())
	}
}

// copyDirectory copies a directory to the same path in another container.
func (c *Client) copyDirectory(ctx context.Context, source, target, directory string) error {
	read, err := c.api.CopyFromContainer(ctx, source, client.CopyFromContainerOptions{SourcePath: directory})
	if err != nil {
		return fmt.Errorf("read exported image: %w", err)
	}
	defer read.Content.Close()
	if _, err := c.api.CopyToContainer(ctx, target, client.CopyToContainerOptions{DestinationPath: path.Dir(directory), Content: read.Content}); err != nil {
		return fmt.Errorf("write exported image: %w", err)
	}
	return nil
}

func (c *Client) runScript(ctx context.Context, id, script, argument string) (string, error) {
	return outputOf(c.execContainer(ctx, id, []string{"/bin/bash", "-c", script, "slipway", argument}, nil))
}

// outputOf makes an error of a failed command's last lines.
func outputOf(result ExecResult, err error) (string, error) {
	if result.ExitCode != 0 {
		err = errors.Join(fmt.Errorf("exit code %d: %s", result.ExitCode, lastLines(string(result.Stderr), 3)), err)
	}
	return string(result.Stdout), err
}
