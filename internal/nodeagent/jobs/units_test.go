// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"archive/tar"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// An update brings the configuration to hosts of earlier versions, whose records lack the newer paths.
func TestUpdateBringsToolsAndConfiguration(t *testing.T) {
	h := newTestHost(t)
	before := h.state()
	h.must(h.Install())
	h.write(map[string]string{recordFile: strings.ReplaceAll(h.tree.Text(recordFile), toolsFolder, programFolder+"/other")})
	h.setArchive(append(slices.Clone(nodeArchive), tar.Header{Name: "opt/slipway-host/tools/containerd/nft", Mode: 0o755}), `"container": false`)
	h.must(h.Stage(strings.NewReader(fmt.Sprintf(`{"agent": %q, "archive": %q}`, h.upload([]byte("agent")), h.archive))))
	staged := func(path string) string { return h.tree.Text(stageFolder + "/image" + path) }
	for _, want := range [][2]string{
		{toolsFolder + "/containerd/nft", "nft"},
		{"/opt/cni/bin/ptp", "ptp"},
		{unitFolder + "/" + containerdUnit, ":/bin:/opt/slipway-host/tools/containerd\n"},
		{unitFolder + "/" + containerdUnit, " dbus.service\n"},
		{unitFolder + "/" + kubeletUnit, "PATH=/opt/slipway-host/tools/kubelet:"},
		{unitFolder + "/" + containerdUnit, "\nEnvironment=LC_ALL=C\n"},
		{unitFolder + "/" + kubeletUnit, "\nEnvironment=LC_ALL=C\n"},
		{"/etc/containerd/config.toml", "/etc/containerd/conf.d/*.toml"},
		{"/etc/systemd/networkd.conf.d/10-slipway.conf", "ManageForeignRoutes=no"},
	} {
		if got := staged(want[0]); !strings.Contains(got, want[1]) {
			t.Errorf("%s has %q; want %q in it", want[0], got, want[1])
		}
	}
	if strings.Contains(staged("/etc/kubernetes/kubelet.conf.d/10-slipway.conf"), "makeIPTablesUtilChains") {
		t.Error("the kubelet must create its chains, as it does by default")
	}
	h.write(map[string]string{toolsFolder + "/containerd/nft": ""})
	h.must(h.Clean())
	h.expectState(before, "clean after an update")
}
