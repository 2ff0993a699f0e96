// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"os"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestCleanUnloadsTheModulesForTheNameOfTheAPI(t *testing.T) {
	h := newTestHost(t)
	h.write(map[string]string{protocol.ModulesBeforeAPI: "/sys/module/overlay\n", "/sys/module/nf_conntrack/refcnt": "2\n"})
	h.active[protocol.APIUnit] = true
	h.must(h.Install())
	h.must(h.Clean())
	if h.active[protocol.APIUnit] || !h.ran("unload nf_conntrack") || h.ran("unload overlay") {
		t.Errorf("ran %q", h.commands)
	}
}

func TestCleanUndoesTheEffectsOfWireGuard(t *testing.T) {
	const redirects = "/proc/sys/net/ipv4/conf/all/send_redirects"
	h := newTestHost(t)
	h.write(map[string]string{redirects: "1\n"})
	before := h.state()
	h.must(h.Install())
	h.write(map[string]string{redirects: "0\n"})
	h.must(os.Mkdir(h.tree.At("/run/wireguard"), 0o755))
	h.must(h.Clean())
	h.expectState(before, "clean")
}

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
