// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"cmp"
	"os"
	"testing"
)

func TestCleanRemovesVolumes(t *testing.T) {
	for _, disk := range []string{"", volumeFolder, "/mnt/data"} {
		h := newTestHost(t)
		h.write(map[string]string{"/var/lib/other": ""})
		if disk != "" {
			h.write(map[string]string{disk + "/lost+found/1": "", "/proc/self/mountinfo": h.tree.Text("/proc/self/mountinfo") + mountLine(disk)})
		}
		if disk == "/mnt/data" {
			h.must(os.Symlink("../../mnt/data", h.tree.At(volumeFolder)))
		}
		before := h.state()
		h.must(h.Install())
		volume := cmp.Or(disk, volumeFolder) + "/pvc-1_shop_data"
		h.write(map[string]string{volume + "/base/1": "rows", cmp.Or(disk, volumeFolder) + "/.backups/copy-1/0/data/base/1": "rows"})
		h.must(os.Symlink(h.tree.At("/var/lib"), h.tree.At(volume+"/link")))
		h.must(h.Clean())
		h.expectState(before, "with "+volume)
	}
}
