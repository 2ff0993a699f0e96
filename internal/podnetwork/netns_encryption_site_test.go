// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// runEncryptingAgent runs an agent whose API server is the folder API, with a list of Nodes and a file for each publication.
func runEncryptingAgent() {
	o, dir, trigger := orPanic(parseOptions(os.Args[1:], os.Getenv, os.Stderr)), os.Getenv("API"), newWakeup()
	read := func() (nodes []node, _ []string) {
		content, _ := os.ReadFile(dir + "/nodes")
		_ = json.Unmarshal(content, &nodes)
		for i := range nodes {
			content, _ := os.ReadFile(dir + "/" + nodes[i].UID)
			_ = json.Unmarshal(content, &nodes[i].WireGuard)
		}
		return nodes, nil
	}
	known := make(chan struct{})
	go func() {
		for last, answer := "[] []", sync.OnceFunc(func() { close(known) }); ; time.Sleep(100 * time.Millisecond) {
			if _, err := os.Stat(dir + "/silent-for-" + o.nodeName); err != nil && fmt.Sprint(read()) != last {
				last = fmt.Sprint(read())
				answer()
				trigger.send()
			}
		}
	}()
	a := &agent{self: o.nodeName, confDir: o.confDir, log: slog.Default(), health: newHealth(time.Now), nodes: read,
		encryption: encryptor{encryptionOptions: o.encryption, runDir: o.runDir, sizes: sizeProber{changed: trigger.send}}}
	go func() { _ = http.ListenAndServe(o.healthAddress, a.health.handler()) }()
	err := a.startEncryption(context.Background(), known)
	if err == nil {
		<-known
		a.encryption.publish = func(self node, value publication) { _ = writePrivate(dir, self.UID, orPanic(json.Marshal(value))) }
		err = a.run(context.Background(), trigger)
	}
	fmt.Println(err)
	os.Exit(1)
}

// encryptedSite is a site whose router looks at each packet.
type encryptedSite struct {
	*site
	kernel  bool // has WireGuard
	devices map[int]*exec.Cmd

	mu    sync.Mutex
	plain []string
}

const marker = "a secret between two Pods"

func newEncryptedSite(t *testing.T) *encryptedSite {
	s := &encryptedSite{site: newSite(t), devices: map[int]*exec.Cmd{}}
	s.kernel = s.sh("router", "if ip link add trial type wireguard 2>/dev/null; then ip link del trial; echo yes; fi") != ""
	if _, err := exec.LookPath("wireguard-go"); err != nil && !s.kernel {
		t.Skip("the kernel has no WireGuard, and wireguard-go is missing: run hack/prerequisites tests")
	}
	t.Logf("WireGuard in the kernel: %t", s.kernel)
	s.write("api/nodes", "")
	s.inside("router", func() error {
		const all = 0x0300 // ETH_P_ALL in the network's byte order
		fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, all)
		if err != nil {
			return err
		}
		capture := os.NewFile(uintptr(fd), "capture")
		t.Cleanup(func() { capture.Close() })
		go s.watch(capture)
		return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 64<<20)
	})
	return s
}

// watch records the packets with the marker, and those for the address of a Pod.
func (s *encryptedSite) watch(capture io.Reader) {
	for packet := make([]byte, 1<<16); ; {
		size, err := capture.Read(packet)
		if err != nil {
			return
		}
		var to netip.Addr
		switch packet[0] >> 4 {
		case 4:
			to = netip.AddrFrom4([4]byte(packet[16:]))
		case 6:
			to = netip.AddrFrom16([16]byte(packet[24:]))
		}
		if marked := bytes.Contains(packet[:size], []byte(marker)); marked || strings.HasPrefix(to.String(), "10.244.") || strings.HasPrefix(to.String(), "fd10:") {
			s.mu.Lock()
			s.plain = append(s.plain, fmt.Sprintf("to %s, with marker: %t", to, marked))
			s.mu.Unlock()
		}
	}
}

// seen returns the plain packets since its last call.
func (s *encryptedSite) seen() (plain []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	plain, s.plain = s.plain, nil
	return plain
}

// step fails if the router sees plain text during it.
func (s *encryptedSite) step(name string, do func()) {
	s.t.Helper()
	began := time.Now()
	do()
	if plain := s.seen(); len(plain) > 0 {
		s.t.Fatalf("%s: the router has seen %d plain packets, such as one %s", name, len(plain), plain[0])
	}
	s.t.Logf("%s: %s", name, time.Since(began).Round(time.Millisecond))
}

// chatter sends a payload from a namespace until the test ends.
func (s *encryptedSite) chatter(name, payload string, addresses ...string) {
	socket := s.socket(name, "", 0)
	go func() {
		for ; s.t.Context().Err() == nil; time.Sleep(20 * time.Millisecond) {
			for _, to := range addresses {
				// The server overwrites the beginning.
				_, _ = socket.WriteToUDP([]byte(strings.Repeat(" ", 40)+payload), &net.UDPAddr{IP: net.ParseIP(to), Port: 7})
			}
		}
	}()
}

func (s *encryptedSite) register(nodes ...node) {
	if err := writePrivate(s.path("api"), "nodes", orPanic(json.Marshal(nodes))); err != nil {
		s.t.Fatal(err)
	}
}

// startDevice does what a host without the kernel's module does.
func (s *encryptedSite) startDevice(n int) {
	if s.runs++; !s.kernel {
		s.write(nodeOf(n)+"/host/.keep", "")
		s.devices[n] = s.start("slt-"+nodeOf(n), fmt.Sprintf("wireguard-%d-%d.log", n, s.runs), nil,
			"sh", "-c", "mount --bind $0 /run && exec wireguard-go --foreground "+wireGuardDevice, s.path(nodeOf(n)+"/host"))
	}
}

func (s *encryptedSite) killDevice(n int) {
	if s.kernel {
		s.sh(nodeOf(n), "ip link del %s", wireGuardDevice)
	} else {
		stop(s.devices[n])
	}
}

// runIn starts or restarts an agent with the only capability of its manifest.
func (s *encryptedSite) runIn(n int, mode string) {
	if s.runs++; s.agents[n] != nil {
		stop(s.agents[n])
	}
	folder := func(name string) string { return filepath.Dir(s.write(nodeOf(n)+"/"+name+"/.keep", "")) }
	s.agents[n] = s.start("slt-"+nodeOf(n), fmt.Sprintf("n%d-%d.log", n, s.runs),
		[]string{"SLIPWAY_TEST_PART=encrypting agent", "NODE_NAME=" + nodeOf(n), "API=" + s.path("api")},
		"setpriv", "--bounding-set=-all,+net_admin", orPanic(os.Executable()), "--encryption="+mode, "--pod-ranges=10.244.0.0/16,fd10::/16",
		"--cni-config-dir", folder("net.d"), "--run-dir", folder("run"), "--state-dir", folder("state"),
		"--wireguard-socket", folder("host")+"/wireguard/"+wireGuardDevice+".sock")
}

// publishes waits for a mode, and for a problem with a beginning, or for none.
func (s *encryptedSite) publishes(n int, mode, problem string) (got publication) {
	s.t.Helper()
	s.eventually(fmt.Sprintf("node %d publishes the mode %q and the problem %q", n, mode, problem), func() error {
		content, err := os.ReadFile(s.path("api/" + s.nodes[n-1].UID))
		if got = (publication{}); json.Unmarshal(content, &got) != nil || got.Mode != mode || !strings.HasPrefix(got.Problem, problem) ||
			problem == "" && got.Problem != "" {
			return fmt.Errorf("it has %s (%w)", content, err)
		}
		return nil
	})
	return got
}

func (s *encryptedSite) peersOf(n int) (config wireGuardConfig) {
	s.inside(nodeOf(n), func() error {
		link, err := findWireGuard()
		if err == nil {
			config, err = driverOf(link, s.path(nodeOf(n)+"/host/wireguard/"+wireGuardDevice+".sock")).read()
		}
		return err
	})
	return config
}

func (s *encryptedSite) encrypted(a, b int) {
	s.t.Helper()
	s.eventually("a route through the device", func() error {
		return exec.Command("ip", "netns", "exec", "slt-"+nodeOf(a), "sh", "-ec", fmt.Sprintf(
			"for to in %s; do ip route get $to | grep %s; done; for to in %s; do ip -n slt-%s route get $to | grep %[2]s; done",
			strings.Join(podAddressesOf(b), " "), wireGuardDevice, strings.Join(podAddressesOf(a), " "), nodeOf(b))).Run()
	})
	s.connected(a, b, wireGuardDevice, wireGuardDevice)
}
