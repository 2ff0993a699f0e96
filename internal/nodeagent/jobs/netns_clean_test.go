// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"net"
	"os/exec"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"

	"github.com/slipway-project/slipway/internal/nodeagent/netstate"
)

func shell(t *testing.T, script string) string {
	t.Helper()
	output, err := exec.Command("sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, output)
	}
	return string(output)
}

// privateNamespaces gives "ip netns" a folder that only this mount namespace has.
const privateNamespaces = "mount -t tmpfs tmpfs /run; ip link set lo up\n"

const (
	hostBefore = privateNamespaces + `ip link add eth0 type veth peer name eth1; ip addr add 192.0.2.1/24 dev eth0; ip link set eth0 up
ip route add 198.51.100.0/24 via 192.0.2.9 proto 83; ip rule add priority 83 to 10.1.0.0/16 lookup 7
iptables-nft -A INPUT -p tcp --dport 22 -j ACCEPT; iptables-nft -N KUBE-MINE; iptables-nft -A INPUT -j KUBE-MINE
nft 'add table inet firewall; add chain inet firewall in { type filter hook input priority 0; }
  add rule inet firewall in tcp dport vmap { 22: accept, 23: drop }'
echo 1 > /proc/sys/net/ipv4/conf/eth1/forwarding; echo 0 > /proc/sys/net/ipv4/conf/all/accept_redirects`

	kubernetesAdds = `echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet
ip netns add cni-1; ip link add veth0123abcd type veth peer name eth0 netns cni-1; ip link set veth0123abcd up; ip route add 10.1.0.2 dev veth0123abcd
ip link add cni0 type bridge; ip link add slipway-vx4 type vxlan id 83 dstport 8483; nft 'add table ip slipway-tunnel; add table inet slipway-policies'
ip rule add priority 83 to 10.1.0.0/16 lookup main suppress_prefixlength 15 protocol 83; nft add table ip slipway-encryption
ip rule add priority 84 to 10.1.0.0/16 unreachable protocol 83; ip -6 rule add priority 84 to fd00::/56 unreachable protocol 83
ip route add 10.1.1.0/24 via 192.0.2.2 proto 83; ip route add unreachable 10.1.0.0/24 proto 83 metric 9; ip route add unreachable fd00::/64 proto 83
iptables-nft -N KUBE-FORWARD; iptables-nft -I FORWARD -m comment --comment kubernetes -j KUBE-FORWARD; iptables-nft -I INPUT -g KUBE-FORWARD
iptables-nft -N cali-FORWARD; iptables-nft -A FORWARD -m comment --comment cali:abc -m mark --mark 1 -j ACCEPT
ip6tables-nft -t mangle -N KUBE-PROXY-CANARY
{ echo '*nat'; echo ':KUBE-SERVICES -'; echo ':CNI-HOSTPORT-DNAT -'; seq -f ':KUBE-SVC-%g -' 1000; seq -f '-A KUBE-SERVICES -j KUBE-SVC-%g' 1000
  echo '-A OUTPUT -j KUBE-SERVICES'; echo '-A PREROUTING -m addrtype --dst-type LOCAL -j CNI-HOSTPORT-DNAT'; echo COMMIT; } | iptables-nft-restore --noflush
nft 'add table ip kube-proxy; add chain ip kube-proxy services; add table ip6 slipway-network'`

	administratorAdds = `iptables-nft -A INPUT -p tcp --dport 80 -j ACCEPT; iptables-nft -N MINE; iptables-nft -t raw -P OUTPUT DROP
nft add table ip mine; ip route add 203.0.113.0/24 via 192.0.2.9
ip netns add lxd; ip link add veth89abcdef address 02:00:00:00:00:01 type veth peer name eth0 netns lxd`

	administratorRemoves = `iptables-nft -D INPUT -p tcp --dport 80 -j ACCEPT; iptables-nft -X MINE; nft delete chain ip raw OUTPUT; nft delete table ip raw
nft delete table ip mine; ip route del 203.0.113.0/24; ip link del veth89abcdef`

	showNetwork = `nft --stateless list ruleset; ip route show table all; ip rule; ip -6 rule; ip -brief address; grep -r . /proc/sys/net/ipv4/conf`
)

func TestNetnsCleanKeepsTheAdministratorsNetwork(t *testing.T) {
	if slices.ContainsFunc([]string{"nft", "iptables-nft"}, func(name string) bool { _, err := exec.LookPath(name); return err != nil }) {
		t.Skip("nft or iptables-nft is not installed")
	}
	if !isolated(t) {
		return
	}
	shell(t, "echo 0 > /proc/sys/net/ipv4/ip_forward\n"+hostBefore)
	before := shell(t, showNetwork)
	shell(t, "nft add table ip slipway-api") // it precedes the installation
	network, err := netstate.Take()
	if err != nil {
		t.Fatal(err)
	}
	// A container's sysctls belong to its network namespace.
	h, r := &Host{system: &testHost{}}, &record{}
	h.recordKernel(r, settings{Container: true})
	shell(t, kubernetesAdds+"\n"+administratorAdds)
	for range 2 {
		if err := inOrder(func() error { return network.Restore([]string{"/run/netns/cni-1"}) }, func() error { return h.restoreKernel(r) }); err != nil {
			t.Fatal(err)
		}
	}
	shell(t, administratorRemoves) // fails if something is gone
	if diff := cmp.Diff(before, shell(t, showNetwork)); diff != "" {
		t.Errorf("(-before +after):\n%s", diff)
	}
}

func TestNetnsCleanAfterCalicoWithBIRD(t *testing.T) {
	if !isolated(t) {
		return
	}
	const pools, show = "cali40all-ipam-pools", "ip -4 route show table all; ip -4 -brief address"
	// With the module ipip, every namespace has tunl0.
	shell(t, privateNamespaces+`ip link add eth0 type veth peer name eth1; ip addr add 192.0.2.1/24 dev eth0; ip link set eth0 up
ip link show tunl0 || ip link add tunl0 type veth peer name other; ip link set tunl0 up; ip addr add 198.51.100.1/32 dev tunl0
ip route add 10.1.9.0/24 via 192.0.2.9 proto bird`)
	h := &testHost{t: t}
	network, err := netstate.Take()
	h.must(err)
	shell(t, "for to in 203.0.113.0/24 10.0.0.0/8 default; do ip route add $to via 192.0.2.9 proto bird; done")
	want := shell(t, show)
	if err := netlink.IpsetCreate(pools, "hash:net", netlink.IpsetCreateOptions{}); err != nil {
		t.Skip("the kernel has no IP sets: ", err)
	}
	h.must(netlink.IpsetAdd(pools, &netlink.IPSetEntry{IP: net.IP{10, 0, 0, 0}, CIDR: 15}))
	shell(t, `ip addr add 10.1.0.1/32 dev tunl0; ip route add blackhole 10.1.0.0/26 proto bird
ip route add 10.1.1.0/26 via 192.0.2.2 dev tunl0 onlink proto bird; ip route add 10.1.2.0/26 via 192.0.2.3 proto bird`)
	for range 2 {
		h.must(network.Restore(nil))
	}
	if diff := cmp.Diff(want, shell(t, show)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
