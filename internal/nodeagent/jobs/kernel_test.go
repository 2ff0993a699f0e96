// SPDX-License-Identifier: Apache-2.0

package jobs

import "testing"

func TestInstallOnlyRaisesTheLimitsOfInotify(t *testing.T) {
	const instances, watches = "/proc/sys/fs/inotify/max_user_instances", "/proc/sys/fs/inotify/max_user_watches"
	h := newTestHost(t)
	h.write(map[string]string{instances: "128\n", watches: "1048576\n"})
	before := h.state()
	h.must(h.Install())
	if got := h.tree.Text(instances) + h.tree.Text(watches) + h.tree.Text(inotifyFile); got != "8192\n1048576\nfs.inotify.max_user_instances = 8192\n" {
		t.Errorf("after the install: %q", got)
	}
	h.must(h.Clean())
	h.expectState(before, "clean")
}
