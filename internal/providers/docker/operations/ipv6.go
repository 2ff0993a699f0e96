// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// ipv6Script takes the address, the length of its prefix, and a gateway. None exists, but kubeadm and Services need a default route.
// A kubelet with --node-ip=:: looks for its address in /etc/hosts.
const ipv6Script = `set -e
if ! echo 0 > /proc/sys/net/ipv6/conf/all/disable_ipv6; then
  echo "the host's kernel has no IPv6: enable it, or create the Cluster with IPv4 networks" >&2
  exit 1
fi
echo 1 > /proc/sys/net/ipv6/conf/all/forwarding
ip -6 address replace %[1]s/%[2]d dev eth0 nodad
ip -6 route replace default via %[3]s dev eth0
grep -q '^%[1]s ' /etc/hosts || echo "%[1]s $(uname -n)" >> /etc/hosts
`

const ipv6ScriptPath = "/etc/slipway-ipv6.sh"

// ipv6Unit repeats the script, because each start of a container has a new interface and a new /etc/hosts.
const ipv6Unit = `[Unit]
Description=IPv6 address of the node
Before=containerd.service kubelet.service

[Service]
Type=oneshot
ExecStart=/bin/sh ` + ipv6ScriptPath + `

[Install]
WantedBy=multi-user.target
`

// withIPv6 gives a machine of a cluster with IPv6 its address, before any command of the user runs.
func withIPv6(steps []cloudconfig.Step, machine containers.Machine) []cloudconfig.Step {
	address, subnet := machine.IPv6Address(), containers.IPv6Subnet
	if !address.IsValid() {
		return steps
	}
	return append([]cloudconfig.Step{
		cloudconfig.WriteFile{Path: ipv6ScriptPath, Mode: 0o644, Content: fmt.Appendf(nil, ipv6Script, address, subnet.Bits(), subnet.Addr().Next())},
		cloudconfig.WriteFile{Path: "/etc/systemd/system/slipway-ipv6.service", Mode: 0o644, Content: []byte(ipv6Unit)},
		cloudconfig.Command{Origin: "IPv6", Shell: "sh " + ipv6ScriptPath + " && systemctl enable --no-reload slipway-ipv6.service"},
	}, withoutCloudProvider(cloudconfig.WithNodeAddress(steps, machine.NodeAddresses()...))...)
}

// KeepIPv6 adapts the steps of an update in place, which may replace the file with the kubelet's arguments.
func KeepIPv6(steps []cloudconfig.Step, machine containers.Machine) []cloudconfig.Step {
	if !machine.IPv6Address().IsValid() {
		return steps
	}
	return withoutCloudProvider(cloudconfig.KeepNodeAddress(steps, machine.NodeAddresses()...))
}

// withoutCloudProvider overrides --cloud-provider=external, by which Cluster API's templates ask its Docker provider for the addresses of
// both families. Our kubelets report them, and nothing would remove the taint of that flag.
func withoutCloudProvider(steps []cloudconfig.Step) []cloudconfig.Step {
	const flag = "cloud-provider"
	if !slices.ContainsFunc(steps, func(step cloudconfig.Step) bool {
		file, _ := step.(cloudconfig.WriteFile)
		return bytes.Contains(file.Content, []byte(flag))
	}) {
		return steps
	}
	return cloudconfig.WithKubeletArgument(steps, cloudconfig.KubeletArgument{Name: flag})
}
