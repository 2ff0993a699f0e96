// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

var oneNode = protocol.Firewall{
	Nodes: []netip.Addr{netip.MustParseAddr("10.0.0.1")}, Pods: []netip.Prefix{netip.MustParsePrefix("10.244.0.0/16")}, API: 6443, Close: true,
}

func TestOnlyEncryptionChangesTheRules(t *testing.T) {
	const earlier = "7fd74ad82a06577d" // of the versions without encryption
	encrypting := oneNode
	if encrypting.Encrypt = true; oneNode.Digest() != earlier || encrypting.Digest() == earlier {
		t.Errorf("the digests are %s and %s", oneNode.Digest(), encrypting.Digest())
	}
	const udp = "allow from 10.0.0.1 to any port 7947,8483,8484,10283 proto udp"
	if rules := ufwRules(encrypting); !slices.Contains(rules, udp) || slices.Contains(ufwRules(oneNode), udp) {
		t.Errorf("got %q", rules)
	}
}

func TestNetnsPodsNeverTakeTheDefaultRoute(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NETNS") != "1" {
		t.Skip("SLIPWAY_TEST_NETNS=1 is not set: the test creates a network namespace and needs root")
	}
	runtime.LockOSThread() // the thread ends with the test, and starts its commands
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	sh := func(script string) string {
		output, _ := exec.Command("sh", "-c", script).CombinedOutput()
		return string(output)
	}
	before := sh("ip link add eth0 up type veth; ip addr add 192.0.2.1/24 dev eth0; ip route add default via 192.0.2.9; ip rule")
	rules, n := oneNode, &node.Node{}
	rules.Encrypt = true
	holdPlainText(n, rules)
	holdPlainText(n, rules)
	sh("ip route add 10.244.1.0/24 via 192.0.2.2")
	for to, want := range map[string]string{"10.244.2.5": "unreachable", "10.244.1.5": "via 192.0.2.2", "10.245.0.1": "via 192.0.2.9"} {
		if got := sh("ip route get " + to); !strings.Contains(got, want) {
			t.Errorf("the route to %s is %s", to, got)
		}
	}
	if holdPlainText(n, oneNode); sh("ip rule") != before || n.Err != nil {
		t.Errorf("got %v, and the rules\n%s", n.Err, sh("ip rule"))
	}
}
