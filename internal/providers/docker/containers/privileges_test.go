// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
)

// TestUserNamespaceOfNodes checks the option that engines with userns-remap require of privileged containers.
func TestUserNamespaceOfNodes(t *testing.T) {
	for engine, want := range map[string]container.UsernsMode{"Docker": "host", enginePodman: ""} {
		for _, unprivileged := range []bool{false, true} {
			c, config, host := &Client{engine: Engine{Name: engine}}, &container.Config{}, &container.HostConfig{}
			c.setPrivileges(config, host, Image{}, unprivileged)
			if host.UsernsMode != want || host.Privileged == unprivileged {
				t.Errorf("%s, unprivileged %t: user namespace %q, privileged %t", engine, unprivileged, host.UsernsMode, host.Privileged)
			}
			// mount loses root's rights if its owner is another user, so the setuid bit is removed before its first use.
			if script := strings.Join(config.Entrypoint, "\n"); unprivileged && strings.Index(script, "chmod u-s") > strings.Index(script, "mount -o") {
				t.Errorf("%s: mounts before the owner of mount is checked:\n%s", engine, script)
			}
		}
	}
}
