// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"os"
	"strings"

	"github.com/moby/moby/api/types/container"
)

// Nodes run in privileged containers where possible. Some hosts withhold a capability, and the engine then cannot
// start privileged containers. There the container gets all other capabilities, and each further effect of
// "privileged" is configured separately.

// On engines with userns-remap, nodes run in the host's user namespace: the engine refuses privileged containers in
// others, and nodes could neither mount file systems nor use the host's devices there. The engine still shifts the owners
// of the image's files, and mount with its setuid bit would run without root's rights.

// remountScript mounts /sys and the cgroup file systems writable, as the engine does in privileged containers. It also
// keeps containerd from lowering oom_score_adj, which requires SYS_RESOURCE; kind's node images do so by default. Then it
// runs the image's entry point.
const remountScript = `[ -O /bin/mount ] || chmod u-s /bin/mount
mount -o remount,rw /sys
awk '$5 == "/sys/fs/cgroup" || index($5, "/sys/fs/cgroup/") == 1 { print $5 }' /proc/self/mountinfo |
while read -r point; do mount -o remount,bind,rw "$point"; done
mount --make-rshared /
! grep -qs 'restrict_oom_score_adj = false' /etc/containerd/config.toml ||
sed -i 's/restrict_oom_score_adj = false/restrict_oom_score_adj = true/' /etc/containerd/config.toml 2>/dev/null
exec "$@"`

// setPrivileges configures the security options of a node's container.
func (c *Client) setPrivileges(config *container.Config, host *container.HostConfig, image Image, unprivileged bool) {
	host.CgroupnsMode, host.UsernsMode = container.CgroupnsModePrivate, c.hostUserNamespace()
	host.SecurityOpt = []string{"seccomp=unconfined", "apparmor=unconfined"}
	if !unprivileged {
		host.Privileged = true
		return
	}
	host.CapAdd = []string{"ALL"}
	host.CapDrop = []string{"SYS_RESOURCE"}
	// An empty list, unlike nil, disables the engine's defaults: no path is masked or read-only.
	host.MaskedPaths = []string{}
	host.ReadonlyPaths = []string{}
	host.DeviceCgroupRules = []string{"a *:* rwm"}
	for _, device := range []string{"/dev/kmsg", "/dev/fuse"} {
		if c.isMissingOnHost(device) {
			continue
		}
		host.Devices = append(host.Devices, container.DeviceMapping{PathOnHost: device, PathInContainer: device, CgroupPermissions: "rwm"})
	}
	config.Entrypoint = []string{"/bin/sh", "-c", remountScript, "slipway"}
	config.Cmd = append(append([]string{}, image.entrypoint...), image.command...)
}

// hostUserNamespace returns the mode of containers that need the rights of the host's root. Docker Engine accepts it
// with and without userns-remap; Podman has no such setting for the whole engine.
func (c *Client) hostUserNamespace() container.UsernsMode {
	if c.engine.Name == enginePodman {
		return ""
	}
	return "host"
}

// isMissingOnHost reports whether a file is known to be missing on the engine's host. Nothing is known about remote
// hosts.
func (c *Client) isMissingOnHost(path string) bool {
	if !strings.HasPrefix(c.engine.Host, "unix://") {
		return false
	}
	_, err := os.Stat(path)
	return os.IsNotExist(err)
}
