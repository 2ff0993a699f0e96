// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const kubeletConfiguration = "---\napiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\nfailCgroupV1: false\nfailSwapOn: false\n" + disk

const disk = "imageGCHighThresholdPercent: 100\nevictionHard: {memory.available: 100Mi, nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}\n"

func TestAdaptToContainers(t *testing.T) {
	config := "apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n"
	own := config + "---\nkind: KubeProxyConfiguration\nmode: nftables\n"
	given := []Step{
		WriteFile{Path: "/run/kubeadm/kubeadm.yaml", Content: []byte(config)},
		WriteFile{Path: "/run/kubeadm/own.yaml", Content: []byte(own)},
		WriteFile{Path: "/etc/other", Content: []byte("nothing to do with it")},
	}
	want := []Step{
		WriteFile{Path: "/run/kubeadm/kubeadm.yaml", Content: []byte(config + proxyConfiguration + kubeletConfiguration)},
		WriteFile{Path: "/run/kubeadm/own.yaml", Content: []byte(own + kubeletConfiguration)},
		WriteFile{Path: "/etc/other", Content: []byte("nothing to do with it")},
	}
	if diff := cmp.Diff(want, AdaptToContainers(given)); diff != "" {
		t.Errorf("steps (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]byte(config), given[0].(WriteFile).Content); diff != "" {
		t.Errorf("the input was changed (-want +got):\n%s", diff)
	}
}

// The user's kubelet settings are kept, whatever surrounds them.
func TestKubeletSettings(t *testing.T) {
	const cluster, proxy = "kind: ClusterConfiguration\n---\nkind: KubeProxyConfiguration\n", "---\nkind: KubeProxyConfiguration\nfailSwapOn: x\n"
	for _, test := range []struct{ name, given, want string }{
		{"none", cluster, cluster + kubeletConfiguration},
		{"others", cluster + "---\nkind: KubeletConfiguration\nmaxPods: 7\n",
			cluster + "---\nkind: KubeletConfiguration\nfailCgroupV1: false\nfailSwapOn: false\n" + disk + "maxPods: 7\n"},
		{"one", cluster + "---\nfailSwapOn: true\nkind: \"KubeletConfiguration\" # mine\n",
			cluster + "---\nfailSwapOn: true\nkind: \"KubeletConfiguration\" # mine\nfailCgroupV1: false\n" + disk},
		{"both, last", "kind: ClusterConfiguration\n" + proxy + "---\nkind: KubeletConfiguration\nfailCgroupV1: true\nfailSwapOn: true\n",
			"kind: ClusterConfiguration\n" + proxy + "---\nkind: KubeletConfiguration\n" + disk + "failCgroupV1: true\nfailSwapOn: true\n"},
		{"first", "kind: KubeletConfiguration\n" + proxy + "---\nkind: ClusterConfiguration\n",
			"kind: KubeletConfiguration\nfailCgroupV1: false\nfailSwapOn: false\n" + disk + proxy + "---\nkind: ClusterConfiguration\n"},
		{"own limits", cluster + "---\nevictionHard: {}\nimageGCHighThresholdPercent: 90\nkind: KubeletConfiguration\n",
			cluster + "---\nevictionHard: {}\nimageGCHighThresholdPercent: 90\nkind: KubeletConfiguration\nfailCgroupV1: false\nfailSwapOn: false\n"},
		{"no line break at the end", strings.TrimSpace(cluster), cluster + kubeletConfiguration},
	} {
		fitted := AdaptToContainers([]Step{WriteFile{Content: []byte(test.given)}})
		if diff := cmp.Diff(test.want, string(fitted[0].(WriteFile).Content)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", test.name, diff)
		}
	}
}

func TestKubeadmCommands(t *testing.T) {
	const flag = "--ignore-preflight-errors=Swap,SystemVerification,FileContent--proc-sys-net-bridge-bridge-nf-call-iptables"
	for given, want := range map[string]string{
		"kubeadm init --config x && echo success":         "kubeadm init " + flag + " --config x && echo success",
		"kubeadm  join x":                                 "kubeadm  join " + flag + " x",
		"a; kubeadm init phase certs all; kubeadm join x": "a; kubeadm init phase certs all; kubeadm join " + flag + " x",
		"kubeadm join phase preflight":                    "kubeadm join phase preflight",
		"kubeadm init\tphase kubeconfig":                  "kubeadm init\tphase kubeconfig",
		"echo kubeadm; kubeadm reset; kubeadm config":     "echo kubeadm; kubeadm reset; kubeadm config",
	} {
		if got := AdaptToContainers([]Step{Command{Shell: given}})[0].(Command).Shell; got != want {
			t.Errorf("%q becomes %q, want %q", given, got, want)
		}
	}
	for given, changed := range map[string]bool{
		"kubeadm join --config x": true, "/usr/bin/kubeadm init": true, "kubeadm init phase certs all": false, "kubeadm join phase preflight": false,
		"kubeadm version": false, "kubeadm": false, "echo kubeadm init": false,
	} {
		argv := strings.Fields(given)
		want := argv
		if changed {
			want = append(slices.Clone(argv), flag)
		}
		if diff := cmp.Diff(want, AdaptToContainers([]Step{Command{Argv: argv}})[0].(Command).Argv); diff != "" {
			t.Errorf("%q (-want +got):\n%s", given, diff)
		}
	}
}
