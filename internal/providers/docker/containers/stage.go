// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
)

// stageScript has the arguments folder, whether to copy the programs, and further paths. One cp keeps the links between programs
// and layers. It drops the owners, which an engine with userns-remap has shifted.
const stageScript = `set -e
to=$1 programs=$2 found=
shift 2
cd /
rm -rf "$to/image" "$to/originals"
mkdir "$to/image" "$to/originals"
for path; do [ ! -f "$path" ] || cp -L --preserve=mode --parents ".$path" "$to/originals"; done
[ "$programs" = true ] || exit 0
for path in usr/bin/kube* usr/local/bin usr/local/sbin opt/cni/bin usr/lib/slipway var/lib/containerd kind/version etc/containerd etc/crictl.yaml \
  etc/kubernetes/kubelet.conf.d etc/systemd/system/containerd.service* etc/systemd/system/kubelet.service* etc/systemd/journald.conf.d; do
  [ ! -e "$path" ] || found="$found $path"
done
cp -a --no-preserve=ownership --parents $found "$to/image"`

// StageSpec describes a copy from a node image to the volume of a machine.
type StageSpec struct {
	Machine, Cluster Key
	// Image must have the kubelet of Version.
	Image, Version string
	// Folder is below /var. It gets the folder image if Programs is set, and the folder originals with Paths.
	Folder   string
	Programs bool
	Paths    []string
}

func (c *Client) stagerName(machine Key) string { return c.MachineName(machine) + ".update" }

// StageImage copies in a container of the image that has only the machine's volume. The engine's own copy takes several times as long.
//
// It returns *policy.NotAllowedError, *policy.UnusableError or *MissingImageError.
func (c *Client) StageImage(ctx context.Context, spec StageSpec) error {
	if err := c.checkPolicy(ctx, spec.Image, nil); err != nil {
		return err
	}
	if _, err := c.EnsureImage(ctx, spec.Image); err != nil {
		return err
	}
	err := c.removeStager(ctx, spec.Machine)
	if err == nil {
		err = c.callEngine(ctx, c.timeouts.load, func(ctx context.Context) error { return c.stage(ctx, spec) })
	}
	if err := errors.Join(err, c.removeStager(context.WithoutCancel(ctx), spec.Machine)); err != nil {
		return fmt.Errorf("copy the binaries of image %s: %w", spec.Image, withHint(err))
	}
	return nil
}

func (c *Client) stage(ctx context.Context, spec StageSpec) error {
	created, err := c.api.ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: c.stagerName(spec.Machine),
		Config: &container.Config{
			Image: spec.Image, Entrypoint: []string{"sleep"}, Cmd: []string{"600"},
			Labels: map[string]string{LabelManagementCluster: c.managementID, LabelCluster: spec.Cluster.String()},
		},
		HostConfig: &container.HostConfig{
			NetworkMode: "none", AutoRemove: true, UsernsMode: c.hostUserNamespace(),
			Mounts: []mount.Mount{{Type: mount.TypeVolume, Source: VolumeName(c.managementID, spec.Machine), Target: "/node/var"}},
		},
	})
	if err != nil {
		return err
	}
	if _, err := c.api.ContainerStart(ctx, created.ID, client.ContainerStartOptions{}); err != nil {
		return err
	}
	found, err := c.runScript(ctx, created.ID, "kubelet --version", "")
	if err != nil {
		return err
	}
	found = strings.TrimPrefix(strings.TrimSpace(found), "Kubernetes ")
	if spec.Programs && withoutBuild(found) != withoutBuild(spec.Version) {
		return fmt.Errorf("it has Kubernetes %.40q; set customImage to an image of %s", found, spec.Version)
	}
	argv := []string{"/bin/sh", "-c", stageScript, "sh", "/node" + spec.Folder, strconv.FormatBool(spec.Programs)}
	_, err = outputOf(c.execContainer(ctx, created.ID, append(argv, spec.Paths...), nil))
	return err
}

// withoutBuild turns v1.37.1+a into 1.37.1.
func withoutBuild(version string) string {
	version, _, _ = strings.Cut(strings.TrimPrefix(version, "v"), "+")
	return version
}

// removeStager removes the container of StageImage, which a killed process leaves behind.
func (c *Client) removeStager(ctx context.Context, machine Key) error {
	return c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error {
		found, err := c.api.ContainerInspect(ctx, c.stagerName(machine), client.ContainerInspectOptions{})
		if isNotFound(err) {
			return nil
		}
		if err != nil || c.toContainer(found.Container).Labels[LabelManagementCluster] != c.managementID {
			return err
		}
		return c.forceRemove(ctx, found.Container.ID)
	})
}
