// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"strings"
	"testing"
)

func TestPodOf(t *testing.T) {
	ids := strings.NewReplacer("UID", "0b1c2d3e-0000-1111-2222-333344445555", "U_D", "0b1c2d3e_0000_1111_2222_333344445555", "HASH", strings.Repeat("a", 32))
	v1, v2 := mount{kind: "cgroup", root: "/", point: "/v1", writable: true, freezer: true}, mount{kind: "cgroup2", root: "/", point: "/v2", writable: true}
	inDocker := mount{kind: "cgroup", root: "/docker/1", point: "/v1", writable: true, freezer: true}
	for _, c := range []struct {
		own, groups, want string
		mounts            []mount
	}{
		{"", "0::/kubepods.slice/kubepods-podU_D.slice/cri-containerd-1.scope/init", "/v2/kubepods.slice/kubepods-podU_D.slice", []mount{v2}},
		{"", "0::/kubelet.slice/kubelet-kubepods.slice/kubelet-kubepods-podU_D.slice/1", "/v2/kubelet.slice/kubelet-kubepods.slice/kubelet-kubepods-podU_D.slice",
			[]mount{v2}},
		{"", "5:cpu:/other\n4:freezer:/kubepods/burstable/podHASH/1\n0::/kubepods/burstable/podHASH/1\n", "/v1/kubepods/burstable/podHASH", []mount{v1, v2}},
		{"", "4:freezer:/docker/1/kubepods/podUID/1", "/v1/kubepods/podUID", []mount{inDocker}},
		{"", "0::/kubepods/podUID/1/kubepods/podHASH/2", "/v2/kubepods/podUID", []mount{v2}},
		{"0::/kubepods/podUID/1/\n", "0::/kubepods/podUID/1/kubepods/podHASH/2", "/v2/kubepods/podUID/1/kubepods/podHASH", []mount{v2}},
		{"0::/kubepods/podUID/1/\n", "0::/kubepods/podUID/1/system.slice/kubelet.service", "", []mount{v2}},
		{"", "0::/system.slice/containerd.service", "", []mount{v2}},
		{"", "0::/kubepods/burstable", "", []mount{v2}},
	} {
		m := machine{mounts: c.mounts, groups: ids.Replace(c.own)}
		if got, found := m.podOf(ids.Replace(c.groups)); got.folder != ids.Replace(c.want) || found != (c.want != "") || got.v1 != strings.HasPrefix(c.want, "/v1") {
			t.Errorf("%q: got %+v; want %s", c.groups, got, c.want)
		}
	}
}
