// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func TestAddressesFollowTheClustersNetworks(t *testing.T) {
	const four, six = "172.18.128.5", "fd51:1b7a:c3e9::ac12:8005"
	for _, test := range []struct{ networks, given, kubelet, advertised string }{
		{"10.96.0.0/16 10.244.0.0/16", "cloud-provider: external", "", ""},
		{"fd00:1::/108 fd00:2::/48", "", " node-ip=" + six, six},
		{"fd00:1::/108 fd00:2::/48", "node-ip: '::'", "", six},
		{"10.96.0.0/16 fd00:2::/48 10.244.0.0/16", "", " node-ip=" + four + "," + six, four},
		{"fd00:1::/108 10.96.0.0/16", "cloud-provider: external", " node-ip=" + six + "," + four + " cloud-provider=", six},
	} {
		machine := containers.Machine{Container: containers.Container{
			Address: netip.MustParseAddr(four), Labels: map[string]string{containers.LabelIPFamilies: containers.IPFamilies(strings.Fields(test.networks))},
		}}
		given := []cloudconfig.Step{cloudconfig.WriteFile{Content: []byte("kind: InitConfiguration\nnodeRegistration: {kubeletExtraArgs: {" + test.given + "}}\n")}}
		for name, steps := range map[string][]cloudconfig.Step{"bootstrap": withIPv6(given, machine), "update": KeepIPv6(given, machine)} {
			var kubelet, advertised string
			for _, step := range steps {
				switch step := step.(type) {
				case cloudconfig.KubeletArgument:
					kubelet += " " + step.Name + "=" + step.Value
				case cloudconfig.WriteFile:
					_, advertised, _ = strings.Cut(strings.TrimSpace(string(step.Content)), "advertiseAddress: ")
				}
			}
			if kubelet != test.kubelet || advertised != test.advertised {
				t.Errorf("%s of %q: the kubelet gets %q, the API server %q", name, test, kubelet, advertised)
			}
		}
	}
}
