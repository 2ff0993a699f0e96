// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestFilesInEffect(t *testing.T) {
	sysctls, dropIn := WriteFile{Path: protocol.SysctlFile, Content: []byte("a = $(b)\nEND\n")}, WriteFile{Path: "/etc/containerd/conf.d/a.toml"}
	other, kubeadm := WriteFile{Path: "/etc/sysctl.d/own.conf"}, Command{Origin: "runcmd[0]", Shell: "kubeadm join"}
	marker, marked := WriteFile{Path: protocol.MarkerFile}, "write "+protocol.MarkerFile+"; "
	install := Command{Origin: "runcmd[0]", Shell: "install"}
	const writeOther, join = "write /etc/sysctl.d/own.conf; ", "runcmd[0]: kubeadm join; "
	for want, steps := range map[string][]Step{
		writeOther + join: {other, kubeadm},
		writeOther + "apply sysctls and kernel modules; write " + sysctls.Path + "; " + join: {sysctls, other, kubeadm},
		"write " + dropIn.Path + "; " + join:                                                 {dropIn, kubeadm},
		marked + "write " + dropIn.Path + "; restart containerd with its files; " + join:     {marker, dropIn, kubeadm},
		marked + "write " + dropIn.Path + "; runcmd[0]: install; " + join:                    {marker, dropIn, install, kubeadm},
	} {
		var got string
		for _, step := range WithFilesInEffect(steps) {
			got += step.Title() + "; "
		}
		if got != want || NeedsAgent(steps) != strings.Contains(want, "apply") {
			t.Errorf("got %q; want %q", got, want)
		}
	}
	if got := WithFilesInEffect([]Step{sysctls})[0].(Setup).Script; !strings.HasSuffix(got, `<<'END'`+"\n"+`{"`+sysctls.Path+`":"a = $(b)\nEND\n"}`+"\nEND") {
		t.Errorf("the text does not stay text:\n%s", got)
	}
}
