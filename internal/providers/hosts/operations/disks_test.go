// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"strings"
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// diskFindings inspects a node whose disks have 1000 blocks of 1 MiB and 1000 inodes. Each of root and volumes has the free ones of both.
func diskFindings(t *testing.T, host *hostsv1.Host, root, volumes string, settings files) string {
	h := newHost(t)
	for _, path := range []string{"/var/lib/slipway/host/done/install", "/var/lib/kubelet/config.yaml", "/var/lib/containerd/a", protocol.VolumeFolder + "/a"} {
		h.write(h.root+path, "")
	}
	for path, content := range settings {
		h.write(h.root+path, content)
	}
	h.preamble = fmt.Sprintf(`stat() { case "$*" in *volumes/) set -- "$1" 2 %s ;; *) set -- "$1" 1 %s ;; esac
  if [ "$1" = -f ]; then echo 1048576 1000 $3 $3 1000 $4; else echo $2; fi; }`, volumes, root)
	facts := must(h.client().Inspect(t.Context(), theHost))
	host.Status.Findings = hosts.CheckInUse(host, hosts.Facts{Installed: true, FileSystems: facts.FileSystems})
	return fmt.Sprint(hosts.WarningsOf(host))
}

func TestDiskThatFills(t *testing.T) {
	const config, flags, half = "/var/lib/kubelet/config.yaml", "/var/lib/kubelet/kubeadm-flags.env", "500 500"
	off := files{config: "evictionHard:\n  nodefs.available: 0%\nkind: KubeletConfiguration"}
	for _, c := range []struct {
		root, volumes string
		settings      files
		want          string
	}{
		{"210 500", "110 110", nil, "[]"},
		{"190 500", half, nil, "with /var/lib/kubelet, /var/lib/containerd is running out of space, and the kubelet evicts Pods when less than 15%"},
		{"500 90", half, nil, "out of inodes, and the kubelet evicts Pods when less than 5%"},
		{half, "80 500", nil, "VolumeDiskFills Host : the disk with /var/lib/slipway-volumes is running out of space; move a volume"},
		{"190 500", half, off, "[]"},
		{"80 500", half, off, "running out of space; enlarge"},
		{"190 500", half, files{config: "mergeDefaultEvictionSettings: true\n" + off[config]}, "less than 15%"},
		{"340 500", half, files{"/etc/kubernetes/kubelet.conf.d/50-own.conf": `{"evictionSoft": {"nodefs.available": "30%"}}`}, "less than 30%"},
		{"190 500", half, files{flags: `A="` + strings.Repeat("--x ", 200) + `--eviction-hard=memory.available<1Gi"`}, "[]"},
		{"440 500", half, files{"/etc/default/kubelet": "# --eviction-hard=nodefs.available<90%\nA=--eviction-hard=imagefs.available<400Mi"}, "less than 400Mi"},
	} {
		if got := diskFindings(t, &hostsv1.Host{}, c.root, c.volumes, c.settings); !strings.Contains(got, c.want) {
			t.Errorf("%v: got %s", c, got)
		}
	}
}

func TestDiskAtTheLimitCausesNoWrites(t *testing.T) {
	host := &hostsv1.Host{}
	first := diskFindings(t, host, "199 500", "500 500", nil)
	for _, free := range []string{"205", "160", "201"} {
		if got := diskFindings(t, host, free+" 500", "500 500", nil); got != first || got == "[]" {
			t.Errorf("with %s free, %s becomes %s", free, first, got)
		}
	}
	if got := diskFindings(t, host, "215 500", "500 500", nil); got != "[]" {
		t.Errorf("the warning stays: %s", got)
	}
}

func TestMissingAgentIsFound(t *testing.T) {
	h := newHost(t)
	h.write(h.state("done/install"), "")
	h.write(h.root+protocol.InstalledSettled, "")
	h.write(h.root+protocol.InstalledFolder+"/a.entry", "program 755.1.1 "+protocol.HostAgent+"\n")
	host := &hostsv1.Host{Spec: hostsv1.HostSpec{Claim: &hostsv1.HostClaim{Machine: "m"}}}
	got := hosts.Errors(hosts.CheckInUse(host, must(h.client().Inspect(t.Context(), theHost))))
	if want := "are missing: " + protocol.HostAgent + "; run slipway repair machine m"; !strings.Contains(got, want) {
		t.Errorf("%q lacks %q", got, want)
	}
	if healing.ReplacedFolder != protocol.ReplacedFolder {
		t.Error("the repair names another folder than the agent uses")
	}
}
