// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"slices"
	"strings"
	"testing"
)

func TestKubeletRestartIsForJoiningControlPlanes(t *testing.T) {
	run := Command{Origin: "runcmd[0]", Shell: "kubeadm"}
	for config, want := range map[string]int{"controlPlane: {}\nkind: JoinConfiguration\n": 1, "kind: JoinConfiguration\n": -1, "kind: InitConfiguration\n": -1} {
		steps := WithKubeletRestart([]Step{WriteFile{Content: []byte(config)}, run})
		if at := slices.IndexFunc(steps, func(step Step) bool { _, is := step.(KubeletRestart); return is }); at != want {
			t.Errorf("%q: the restart is step %d, want %d", config, at, want)
		}
	}
}

func TestKubeletRestart(t *testing.T) {
	for _, test := range []struct{ name, refusals, want string }{
		{"ready at once", "0", ""}, {"ready later", "2", "try-restart kubelet.service\n"}, {"not ready until the bootstrap ends", "1000000", ""},
	} {
		node := newLocalNode(t)
		node.write("bootstrap-kubelet.conf", "")
		node.write("bin/sleep", "#!/bin/sh\n")
		node.write("bin/systemctl", "#!/bin/sh\n"+`echo "$@" >> "$ROOT/calls"`)
		node.write("bin/kubectl", "#!/bin/sh\n"+`echo >> "$ROOT/asked"; [ "$(wc -l < "$ROOT/asked")" -gt `+test.refusals+` ]`)
		script, end := strings.ReplaceAll(stepScript(KubeletRestart{}), "/etc/kubernetes", node.root), "wait"
		if test.refusals == "1000000" {
			end = `until [ -e "$ROOT/asked" ]; do :; done`
		}
		// Output returns when the loop has ended too, because that inherits descriptor 3.
		if _, err := node.command(t.Context(), "/bin/sh", "-c", "exec 3>&1\n"+script+"\n"+end).Output(); err != nil {
			t.Fatal(err)
		}
		if got := node.read("calls"); got != test.want || node.read("asked") == "" {
			t.Errorf("%s: systemctl got %q, want %q", test.name, got, test.want)
		}
	}
}
