// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netns"
)

// runAgentWithoutAPI runs an agent whose Nodes are in the environment.
func runAgentWithoutAPI() {
	var nodes []node
	err := json.Unmarshal([]byte(os.Getenv("NODES")), &nodes)
	if err == nil {
		a := &agent{self: os.Getenv("NODE_NAME"), confDir: os.Getenv("CONF"), log: slog.Default(), health: newHealth(time.Now),
			nodes: func() ([]node, []string) { return nodes, nil }}
		a.resultsDir = os.Getenv("RESULTS")
		slog.SetLogLoggerLevel(slog.LevelDebug)
		go func() { _ = http.ListenAndServe("127.0.0.1:10283", a.health.handler()) }()
		err = a.run(context.Background(), nil)
	}
	fmt.Println(err)
	os.Exit(1)
}

// site has a router with two subnets, which forwards no address of a pod. Node N has the namespace nN, and its pod pN.
type site struct {
	*testNetwork
	nodes   []node
	agents  map[int]*exec.Cmd
	runs    int
	confDir string   // of the last agent
	wrapper []string // a command that starts agents
}

func newSite(t *testing.T) *site {
	if os.Getenv("SLIPWAY_TEST_NETNS") != "1" {
		t.Skip("SLIPWAY_TEST_NETNS=1 is not set: the test creates network namespaces and needs root")
	}
	s := &site{testNetwork: &testNetwork{t: t, dir: t.TempDir()}, agents: map[int]*exec.Cmd{}}
	s.create("router")
	s.sh("router", `for n in 1 2; do
ip link add br$n address 02:00:00:00:00:0$n up type bridge mcast_snooping 0; ip addr add 192.168.$n.254/24 dev br$n; ip addr add fd0$n::254/64 dev br$n; done`)
	return s
}

func (s *site) create(name string) {
	s.namespace("slt-" + name)
	s.sh(name, `cd /proc/sys/net; echo 1 | tee ipv4/conf/all/rp_filter ipv4/ip_forward; echo 0 | tee ipv4/conf/default/rp_filter ipv6/conf/default/accept_dad
case %s in p*) ;; *) echo 1 >ipv6/conf/all/forwarding; esac`, name)
}

func (s *site) sh(name, script string, args ...any) string {
	s.t.Helper()
	return s.must("ip", "netns", "exec", "slt-"+name, "sh", "-ec", fmt.Sprintf(script, args...))
}

func nodeOf(n int) string { return fmt.Sprint("n", n) }
func podOf(n int) string  { return fmt.Sprint("p", n) }

func podAddressesOf(n int) []string {
	return []string{fmt.Sprintf("10.244.%d.5", n), fmt.Sprintf("fd10:%d::5", n)}
}

// add creates a node with a pod that returns each datagram. bits is the length of the node's IPv4 prefix.
func (s *site) add(n, subnet, bits int) {
	s.create(nodeOf(n))
	s.create(podOf(n))
	s.sh(nodeOf(n), `n=%d s=%d
ip link add eth0 up type veth peer name n$n netns slt-router; ip -n slt-router link set n$n master br$s up
ip addr add 192.168.$s.$n/%d dev eth0; ip addr add fd0$s::$n/64 dev eth0
ip route add default via 192.168.$s.254 dev eth0 onlink; ip route add default via fd0$s::254
ip link add veth1 up type veth peer name eth0 netns slt-p$n; ip -n slt-p$n link set eth0 up
for p in 10.244.$n. fd10:$n::; do
	ip addr add ${p}1 dev veth1; ip route add ${p}5 dev veth1
	ip -n slt-p$n addr add ${p}5 dev eth0; ip -n slt-p$n route add default via ${p}1 dev eth0 onlink
done`, n, subnet, bits)
	s.nodes = append(s.nodes, testNode(nodeOf(n), n, fmt.Sprintf("192.168.%d.%d fd0%[1]d::%[2]d", subnet, n), fmt.Sprintf("10.244.%d.0/24 fd10:%[1]d::/64", n)))
	for _, address := range podAddressesOf(n) {
		socket := s.socket(podOf(n), address, 7)
		go func() {
			for packet := make([]byte, 65536); ; {
				size, from, err := socket.ReadFromUDP(packet)
				if err != nil {
					return
				}
				copy(packet, from.IP.String()+" ")
				_, _ = socket.WriteToUDP(packet[:size], from)
			}
		}()
	}
}

// runAgent starts or restarts an agent with the only capability of its manifest, and returns the CNI configuration of its first pass.
func (s *site) runAgent(n int, env ...string) string {
	s.startAgent(n, env...)
	return s.awaitConfiguration()
}

func (s *site) startAgent(n int, env ...string) {
	if s.runs++; s.agents[n] != nil {
		stop(s.agents[n])
	}
	nodes, _ := json.Marshal(s.nodes)
	self, _ := os.Executable()
	s.confDir = s.t.TempDir()
	s.agents[n] = s.start("slt-"+nodeOf(n), fmt.Sprintf("n%d-%d.log", n, s.runs),
		append(env, "SLIPWAY_TEST_PART=agent", "NODES="+string(nodes), "NODE_NAME="+nodeOf(n), "CONF="+s.confDir),
		append(s.wrapper, "setpriv", "--bounding-set=-all,+net_admin", self)...)
}

func (s *site) awaitConfiguration() (configuration string) {
	s.eventually("the CNI configuration", func() error {
		content, err := os.ReadFile(s.confDir + "/" + conflistName)
		configuration = string(content)
		return err
	})
	return configuration
}

// inside runs a function on a thread in a namespace.
func (s *site) inside(name string, do func() error) {
	s.t.Helper()
	result := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		handle, err := netns.GetFromName("slt-" + name)
		if err == nil {
			defer handle.Close()
			err = netns.Set(handle)
		}
		if err == nil {
			err = do()
		}
		result <- err
	}()
	if err := <-result; err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) socket(name, address string, port int) (socket *net.UDPConn) {
	s.t.Helper()
	s.eventually("listen on "+address, func() (err error) {
		s.inside(name, func() error {
			socket, err = net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(address), Port: port})
			return nil
		})
		return err
	})
	s.t.Cleanup(func() { socket.Close() })
	return socket
}

// exchange returns the source that the pod has seen.
func exchange(socket *net.UDPConn, to string, size int, timeout time.Duration) (string, error) {
	packet := make([]byte, size)
	_ = socket.SetDeadline(time.Now().Add(timeout))
	_, err := socket.WriteToUDP(packet, &net.UDPAddr{IP: net.ParseIP(to), Port: 7})
	if err == nil {
		_, err = socket.Read(packet)
	}
	source, _, _ := strings.Cut(string(packet), " ")
	return source, err
}

func (s *site) echoes(name, from, to, seenAs string, size int) {
	s.t.Helper()
	s.eventually(fmt.Sprintf("%d bytes from %s to %s", size, name, to), func() error {
		source, err := exchange(s.socket(name, from, 0), to, size, 100*time.Millisecond)
		if err == nil && source != seenAs {
			s.t.Fatalf("%s was seen by %s as %s; want %s", name, to, source, seenAs)
		}
		return err
	})
}

// connected waits until the pods of two nodes reach each other through a device, which is given for IPv4 and IPv6.
func (s *site) connected(a, b int, devices ...string) {
	s.t.Helper()
	for i, device := range devices {
		for from, to := range map[int]int{a: b, b: a} {
			s.eventually(fmt.Sprintf("node %d reaches node %d by %s", from, to, device), func() error {
				if got := s.sh(nodeOf(from), "ip route get %s || true", podAddressesOf(to)[i]); !strings.Contains(got, "dev "+device) {
					return fmt.Errorf("its route is %s", got)
				}
				return nil
			})
			s.echoes(podOf(from), "", podAddressesOf(to)[i], podAddressesOf(from)[i], 64)
		}
	}
}
