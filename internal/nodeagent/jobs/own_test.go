// SPDX-License-Identifier: Apache-2.0

package jobs

import "testing"

func TestCleanRemovesOwnedPaths(t *testing.T) {
	const path = "/run/systemd/system/kubelet.service.d/later.conf"
	h := newTestHost(t)
	before := h.state()
	h.must(h.Install())
	h.must(h.Own(path))
	h.write(map[string]string{path: "a"})
	h.must(h.Own(path))
	h.must(h.Clean())
	h.expectState(before, "clean")
}
