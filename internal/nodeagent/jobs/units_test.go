// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"archive/tar"
	"fmt"
	"os"
	"os/exec"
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

func TestKubeletGetsAResolverThatExists(t *testing.T) {
	const shared = "kind: KubeletConfiguration\nresolvConf: " + resolvedFile + "\n"
	for name, c := range map[string]struct {
		files    map[string]string
		replaced bool
	}{
		"file of the first node":     {map[string]string{"/var/lib/kubelet/config.yaml": shared}, true},
		"resolved installed since":   {map[string]string{"/var/lib/kubelet/config.yaml": shared, resolvedFile: "", resolverDropIn: "old"}, false},
		"the user's own file is set": {map[string]string{"/var/lib/kubelet/config.yaml": "resolvConf: /etc/pods.conf\n"}, false},
	} {
		h := newTestHost(t)
		h.write(c.files)
		h.write(map[string]string{"/etc/kubernetes/kubelet.conf.d/10-slipway.conf": ""})
		script := strings.NewReplacer(" /etc/k", " ./etc/k", " /var/", " ./var/", "-e /run/", "-e ./run/").Replace(chooseResolver)
		run := exec.CommandContext(t.Context(), "sh", "-c", script)
		run.Dir = h.tree.Root
		h.must(run.Run())
		if got := h.tree.Text(resolverDropIn); strings.HasSuffix(got, "\nresolvConf: /etc/resolv.conf\n") != c.replaced || !c.replaced && got != "" {
			t.Errorf("%s: the drop-in has %q", name, got)
		}
		if file, err := os.Stat(h.tree.At(resolverDropIn)); (err == nil) != c.replaced || err == nil && file.ModTime().Unix() != 0 {
			t.Errorf("%s: the drop-in is empty, or looks like an edit of the user: %v, %v", name, file, err)
		}
	}
}
