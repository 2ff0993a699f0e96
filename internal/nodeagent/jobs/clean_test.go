// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"testing"
)

func TestCleanEmptiesTheDiskOfEtcd(t *testing.T) {
	for disk, folder := range map[string]string{"/var/lib/etcd": "manifests", "/mnt/fast": "manifests", "/mnt/other": "fenced"} {
		h := newTestHost(t)
		h.write(map[string]string{disk + "/lost+found/1": "", "/proc/self/mountinfo": h.tree.Text("/proc/self/mountinfo") + mountLine(disk)})
		before := h.state()
		h.must(h.Install())
		h.write(map[string]string{"/etc/kubernetes/" + folder + "/etcd.yaml": "    - etcd\n    - --data-dir=" + disk + "\n", disk + "/member/snap/db": "secrets"})
		h.write(map[string]string{disk + "/member.before-rebuild-1/snap/db": "secrets"})
		h.must(h.Clean())
		h.expectState(before, "with etcd in "+disk)
	}
}
