// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"archive/tar"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestStage(t *testing.T) {
	h := newTestHost(t)
	h.write(map[string]string{"/etc/original": "original"})
	before := h.state()
	h.must(h.Install())
	h.record(`{"paths": ["/etc/original", "/etc/added"]}`)
	h.write(map[string]string{"/etc/original": "user", "/etc/added": "user", "/etc/containerd/config.toml": "user"})
	h.setArchive(append(slices.Clone(nodeArchive), tar.Header{Name: "opt/slipway-host/bin/next", Mode: 0o755}), `"container": false`)
	const request = `{"agent": %q, "archive": %q, "originals": ["/etc/original", "/etc/added", "/etc/containerd/config.toml"]}`
	h.must(h.Stage(strings.NewReader(fmt.Sprintf(request, h.upload([]byte("agent")), h.archive))))
	for path, want := range map[string]string{
		"/image" + programFolder + "/slipway-host": "agent", "/image" + binFolder + "/next": "next", "/image" + unitFolder + "/" + kubeletUnit: "ExecStart",
		"/originals/etc/original": "original", "/originals/etc/containerd/config.toml": "sandbox",
	} {
		if got := h.tree.Text(stageFolder + path); !strings.Contains(got, want) {
			t.Errorf("%s has %q; want %q in it", path, got, want)
		}
	}
	if h.tree.Exists(stageFolder+"/originals/etc/added") || h.tree.Exists(binFolder+"/next") || h.tree.Text("/etc/containerd/config.toml") != "user" {
		t.Error("an added file has no original, and the node must stay as it is")
	}
	h.must(h.tree.Link("/usr/local/bin/next", binFolder+"/next"))
	h.must(h.Clean())
	h.expectState(before, "clean after an update")
}
