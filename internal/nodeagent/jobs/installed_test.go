// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestEachInstalledFileIsRecorded(t *testing.T) {
	h := newTestHost(t)
	h.write(map[string]string{"/proc/sys/fs/inotify/max_user_watches": "1\n", "/etc/needrestart/conf.d/other": ""})
	before := h.state()
	h.must(h.Install())
	n := h.asNode()
	for path, state := range h.state() {
		isFile := strings.HasPrefix(path, "/") && state[0] != 'd' && !strings.HasPrefix(path, storeFolder) && !strings.HasPrefix(path, layerFolder)
		if isFile && state != before[path] && !installed.Has(n, path) {
			t.Errorf("%s has no entry", path)
		}
	}
	installed.Settle(n)
	n.Remove(protocol.HostAgent, "/sys/module/overlay")
	if damage, _ := installed.Inspect(n); fmt.Sprint(damage) != "{["+protocol.HostAgent+" /sys/module/overlay] [] []}" {
		t.Errorf("the damage is %v (%v)", damage, n.Err)
	}
}

func TestSpareFilesLeaveAnUpdateAlone(t *testing.T) {
	h := newTestHost(t)
	h.must(h.Install())
	h.write(map[string]string{stageFolder + "/image/next": ""})
	h.setArchive(nodeArchive, `"container": true`)
	h.must(h.Stage(strings.NewReader(fmt.Sprintf(`{"spare": true, "agent": %q, "archive": %q}`, h.upload([]byte("agent")), h.archive))))
	for _, path := range []string{stageFolder + "/image/next", protocol.SpareComplete, protocol.SpareFolder + binFolder + "/kubelet"} {
		if !h.tree.Exists(path) {
			t.Errorf("%s is missing", path)
		}
	}
}
