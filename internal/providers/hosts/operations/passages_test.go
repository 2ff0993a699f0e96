// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// joinSite has a new host and a node behind a router. The kernel holds the node's UDP port, and both hosts drop all input.
const joinSite = `for name in router 1 2; do ip netns add $0-$name; done
ip netns exec $0-router sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
for n in 1 2; do
  ip -n $0-$n link add eth0 up type veth peer name h$n netns $0-router
  ip -n $0-router link set h$n up; ip -n $0-router address add 192.168.$n.254/24 dev h$n
  ip -n $0-$n address add 192.168.$n.1/24 dev eth0; ip -n $0-$n route add default via 192.168.$n.254
  ip netns exec $0-$n nft 'add table ip own; add chain ip own input { type filter hook input priority 0; policy drop; }'
done
ip -n $0-2 link add tunnel up type vxlan id 83 dstport 8483`

func TestNetnsJoinTrial(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		t.Skip("the test creates network namespaces and needs root; set SLIPWAY_TEST_NETNS=1")
	}
	prefix, program := fmt.Sprint("slj", os.Getpid()), filepath.Join(t.TempDir(), "slipway-host")
	must := func(argv ...string) {
		if output, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", argv, err, output)
		}
	}
	must("go", "build", "-o", program, "../../../nodeagent")
	t.Cleanup(func() { must("sh", "-c", "for name in router 1 2; do ip netns delete $0-$name; done", prefix) })
	must("sh", "-ec", joinSite, prefix)
	agent := access.Agent{Version: "1", Find: func(context.Context, string) (string, error) { return program, nil }}
	on := func(name string) agentRunner {
		root := t.TempDir()
		node := access.Node{Stream: func(ctx context.Context, argv []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
			return streamIn(ctx, prefix+"-"+name, root, argv, stdin, stdout)
		}}
		return func(ctx context.Context, call access.Call) error { return agent.Run(ctx, node, call) }
	}
	own, peer := on("1"), on("2")
	trial := hosts.NewJoinTrial(hosts.PodNetwork{TunnelPort: 8483}, hosts.Side{Host: "new", Address: netip.MustParsePrefix("192.168.1.1/24")},
		hosts.Side{Host: "old", Address: netip.MustParsePrefix("192.168.2.1/24"), APIPort: 6443})
	for _, c := range [][2]string{
		{"accept", "[]"},
		{"oifname h1 meta l4proto udp drop", "[{udp 8483 true the tunnel}]"},
		{"iifname h1 reject", "[{udp 8483 false the tunnel} {tcp 6443 false the API}]"},
		{"oifname h1 udp dport 8483 numgen inc mod 4 != 3 drop", "[]"},
	} {
		must("ip", "netns", "exec", prefix+"-router", "nft",
			"flush ruleset; add table ip wall; add chain ip wall a { type filter hook forward priority 0; }; add rule ip wall a "+c[0])
		began := time.Now()
		closed, err := tryJoin(t.Context(), own, peer, trial)
		if fmt.Sprint(closed) != c[1] || err != nil {
			t.Errorf("%s: got %v, %v; want %s", c[0], closed, err, c[1])
		}
		t.Logf("%s: %s", c[0], time.Since(began).Round(time.Millisecond))
	}
	// Each host has its own stateful firewall, which admits only UDP packets that mirror one that the host has sent.
	must("ip", "netns", "exec", prefix+"-router", "nft", `flush ruleset; add table ip wall
add set ip wall sent { type ipv4_addr . inet_service . inet_service; flags dynamic; }; add chain ip wall a { type filter hook forward priority 0; }
add rule ip wall a add @sent { ip saddr . udp sport . udp dport }; add rule ip wall a ip daddr . udp dport . udp sport != @sent drop`)
	for want, trial := range map[int]hosts.JoinTrial{0: hosts.NewJoinTrial(hosts.PodNetwork{Encrypts: true}, trial.Own, trial.Peer), 2: trial} {
		if closed, err := tryJoin(t.Context(), own, peer, trial); len(closed) != want || err != nil {
			t.Errorf("behind stateful firewalls: got %v, %v; want %d closed", closed, err, want)
		}
	}
	if _, err := tryJoin(t.Context(), own, func(context.Context, access.Call) error { return errLost }, trial); !errors.Is(err, errLost) {
		t.Errorf("with a node that does not answer: got %v", err)
	}
}

func streamIn(ctx context.Context, namespace, root string, argv []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "ip", append([]string{"netns", "exec", namespace}, argv...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), "SLIPWAY_ROOT="+root), stdout, &stderr
	input, err := cmd.StdinPipe() // with Stdin, Run would wait for the end of the input
	if err != nil {
		return nil, 0, err
	}
	go func() {
		_, _ = io.Copy(input, stdin)
		_ = input.Close()
	}()
	if err := cmd.Run(); cmd.ProcessState == nil {
		return nil, 0, err
	}
	return stderr.Bytes(), cmd.ProcessState.ExitCode(), nil
}
