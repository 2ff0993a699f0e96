// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"strings"
	"testing"
)

func TestMirrorPodCheckIsForControlPlanes(t *testing.T) {
	for config, want := range map[string]int{"controlPlane: {}\nkind: JoinConfiguration\n": 2, "kind: JoinConfiguration\n": 1, "kind: InitConfiguration\n": 2} {
		if steps := WithMirrorPodCheck([]Step{WriteFile{Content: []byte(config)}}); len(steps) != want {
			t.Errorf("%q has %d steps, want %d", config, len(steps), want)
		}
	}
}

func TestMirrorPodCheck(t *testing.T) {
	// etcd is external, so it has no manifest.
	const server, scheduler = `echo '"name":"kube-apiserver-a"'; `, `echo '"name":"kube-scheduler-a"'`
	for name, test := range map[string]struct {
		answer             string
		requests, restarts int
	}{
		"complete":         {server + scheduler, 1, 0},
		"late":             {server + `[ "$(wc -l < asked)" -lt 2 ] || ` + scheduler, 2, 0},
		"aborted creation": {server + `[ ! -e calls ] || ` + scheduler, 3, 1},
		"refused":          {server, 15, 2},
		"no API server":    {"exit 1", 15, 0},
		"released host":    {"rm kubelet.conf", 1, 0},
	} {
		node := newLocalNode(t)
		for _, file := range []string{"kubelet.conf", "manifests/kube-apiserver.yaml", "manifests/kube-scheduler.yaml", "bin/sleep", "bin/systemd-cat"} {
			node.write(file, "#!/bin/sh\n")
		}
		node.write("bin/systemctl", "#!/bin/sh\n"+`echo "$@" >> "$ROOT/calls"`)
		node.write("bin/kubectl", "#!/bin/sh\n"+`cd "$ROOT"; case "$*" in *whoami*) echo system:node:a ;; *nodeName=a) echo >> asked; `+test.answer+" ;; esac")
		// Output returns when the check has ended too.
		if _, err := node.command(t.Context(), "/bin/sh", "-ec", strings.ReplaceAll(MirrorPodCheck().Script, "/etc/kubernetes", node.root)).Output(); err != nil {
			t.Fatal(err)
		}
		if requests, calls := len(node.read("asked")), node.read("calls"); requests != test.requests ||
			calls != strings.Repeat("try-restart kubelet.service\n", test.restarts) {
			t.Errorf("%s: %d requests and the calls %q, want %d and %d restarts", name, requests, calls, test.requests, test.restarts)
		}
	}
}
