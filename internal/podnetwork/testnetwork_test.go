// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// The tests with a testNetwork simulate several hosts with network namespaces: one for the API server
// and the bridge, one for each node and one for each pod. They require root, the ip command, and the
// binaries etcd and kube-apiserver that node images also use:
//
//	SLIPWAY_TEST_NETNS=1 SLIPWAY_TEST_BINARIES=<folder> go test -run Netns .
//
// They do not change the network namespace of the host.

const (
	apiNamespace   = "slw-api"
	apiAddress     = "192.168.77.1"
	apiAddress6    = "fd77::1"
	defaultTimeout = 5 * time.Minute // ends a test that hangs
	adminToken     = "admin-token"
	agentToken     = "agent-token"
)

// TestMain runs the programs of pods. The tests start the test binary again in a pod's namespace with
// this variable.
func TestMain(m *testing.M) {
	switch part := os.Getenv("SLIPWAY_TEST_PART"); part {
	case "":
		os.Exit(m.Run())
	case "serve":
		runServer(os.Getenv("SLIPWAY_TEST_ADDRESS"))
	case "agent":
		runAgentWithoutAPI()
	case "encrypting agent":
		runEncryptingAgent()
	case "dial":
		runClient(os.Getenv("SLIPWAY_TEST_ADDRESS"))
	default:
		fmt.Fprintln(os.Stderr, "unknown part", part)
		os.Exit(2)
	}
}

// runServer responds to each connection with the address of the client.
func runServer(address string) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	for {
		c, err := l.Accept()
		if err != nil {
			os.Exit(1)
		}
		host, _, _ := net.SplitHostPort(c.RemoteAddr().String())
		fmt.Fprint(c, host)
		c.Close()
	}
}

// runClient prints the response of the server at address.
func runClient(address string) {
	c, err := net.DialTimeout("tcp", address, 2*time.Second)
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	b, _ := io.ReadAll(c)
	fmt.Print(string(b))
}

// testNetwork is the simulated network of one test.
type testNetwork struct {
	t       *testing.T
	dir     string
	agent   string // path of the agent's binary
	bin     string // directory of etcd and kube-apiserver
	client  *http.Client
	api     *exec.Cmd
	apiArgs []string
}

func newTestNetwork(t *testing.T) *testNetwork {
	if os.Getenv("SLIPWAY_TEST_NETNS") != "1" {
		t.Skip("SLIPWAY_TEST_NETNS=1 is not set: the test creates network namespaces and needs root")
	}
	tn := &testNetwork{t: t, dir: t.TempDir(), bin: os.Getenv("SLIPWAY_TEST_BINARIES")}
	for _, name := range []string{"etcd", "kube-apiserver"} {
		if _, err := os.Stat(filepath.Join(tn.bin, name)); err != nil {
			t.Fatalf("SLIPWAY_TEST_BINARIES=%q does not contain %s: %v", tn.bin, name, err)
		}
	}
	tn.agent = filepath.Join(tn.dir, "slipway-network")
	tn.must("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", tn.agent, ".")
	tn.namespace(apiNamespace)
	tn.must("ip", "-n", apiNamespace, "link", "add", "br0", "type", "bridge")
	tn.must("ip", "-n", apiNamespace, "addr", "add", apiAddress+"/24", "dev", "br0")
	tn.must("ip", "-n", apiNamespace, "addr", "add", apiAddress6+"/64", "dev", "br0", "nodad")
	tn.must("ip", "-n", apiNamespace, "link", "set", "br0", "up")
	tn.startAPI()
	return tn
}

// must runs a command and returns its output.
func (tn *testNetwork) must(args ...string) string {
	tn.t.Helper()
	b, err := exec.Command(args[0], args[1:]...).CombinedOutput()
	if err != nil {
		tn.t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, b)
	}
	return string(b)
}

// namespace creates a network namespace and deletes it after the test. It replaces a namespace that a
// killed test left behind.
func (tn *testNetwork) namespace(name string) {
	tn.t.Helper()
	_ = exec.Command("ip", "netns", "del", name).Run()
	tn.must("ip", "netns", "add", name)
	tn.t.Cleanup(func() { _ = exec.Command("ip", "netns", "del", name).Run() })
	tn.must("ip", "-n", name, "link", "set", "lo", "up")
}

// start runs a program in a namespace until the end of the test or until stop.
func (tn *testNetwork) start(namespace, logName string, env []string, args ...string) *exec.Cmd {
	tn.t.Helper()
	log, err := os.Create(filepath.Join(tn.dir, logName))
	if err != nil {
		tn.t.Fatal(err)
	}
	cmd := exec.Command("ip", append([]string{"netns", "exec", namespace}, args...)...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		tn.t.Fatal(err)
	}
	tn.t.Cleanup(func() {
		stop(cmd)
		log.Close()
		if tn.t.Failed() {
			b, _ := os.ReadFile(log.Name())
			tn.t.Logf("%s:\n%s", logName, b[max(0, len(b)-6000):])
		}
	})
	return cmd
}

// stop kills a program, because the tests must not depend on a clean exit.
func stop(cmd *exec.Cmd) {
	if cmd.ProcessState == nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
}

// eventually waits until check returns nil.
func (tn *testNetwork) eventually(what string, check func() error) {
	tn.t.Helper()
	tn.eventuallyWithin(defaultTimeout, what, check)
}

func (tn *testNetwork) eventuallyWithin(timeout time.Duration, what string, check func() error) {
	tn.t.Helper()
	var err error
	for end := time.Now().Add(timeout); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		if err = check(); err == nil {
			return
		}
	}
	tn.t.Fatalf("%s: failed within %s: %v", what, timeout, err)
}

func (tn *testNetwork) path(name string) string { return filepath.Join(tn.dir, name) }

func (tn *testNetwork) write(name, content string) string {
	tn.t.Helper()
	if err := os.MkdirAll(filepath.Dir(tn.path(name)), 0o755); err != nil {
		tn.t.Fatal(err)
	}
	if err := os.WriteFile(tn.path(name), []byte(content), 0o600); err != nil {
		tn.t.Fatal(err)
	}
	return tn.path(name)
}

// testPod is a network namespace that is connected to a node's namespace as the ptp plugin does it.
type testPod struct{ namespace, ip, ip6 string }

// testMachine is a node. Its namespace slw-<name> is connected to the bridge.
type testMachine struct {
	tn        *testNetwork
	name      string
	namespace string
	ip, ip6   string
	agent     *exec.Cmd
	runs      int
}

// addMachine creates a testMachine whose addresses end in number. addNode creates its Node object.
func (tn *testNetwork) addMachine(name string, number int) *testMachine {
	tn.t.Helper()
	m := &testMachine{
		tn: tn, name: name, namespace: "slw-" + name,
		ip: fmt.Sprintf("192.168.77.%d", number), ip6: fmt.Sprintf("fd77::%d", number),
	}
	tn.namespace(m.namespace)
	tn.must("ip", "-n", m.namespace, "link", "add", "eth0", "mtu", "1430", "type", "veth", "peer", "name", "p-"+name, "netns", apiNamespace)
	tn.must("ip", "-n", apiNamespace, "link", "set", "p-"+name, "master", "br0", "up")
	tn.must("ip", "-n", m.namespace, "addr", "add", m.ip+"/24", "dev", "eth0")
	tn.must("ip", "-n", m.namespace, "addr", "add", m.ip6+"/64", "dev", "eth0", "nodad")
	tn.must("ip", "-n", m.namespace, "link", "set", "eth0", "up")
	tn.must("ip", "-n", m.namespace, "route", "add", "default", "via", apiAddress)
	tn.must("ip", "-n", m.namespace, "-6", "route", "add", "default", "via", apiAddress6)
	tn.write(name+"/net.d/.keep", "")
	tn.write(name+"/kubelet.conf", "current-context: a\ncontexts:\n- {name: a, context: {cluster: c}}\nclusters:\n- {name: c, cluster: {server: 'https://"+apiAddress+":6443'}}\n")
	return m
}

// addPod creates a pod on the machine with a server on port 80.
func (m *testMachine) addPod(name, ip, ip6 string) testPod {
	tn := m.tn
	tn.t.Helper()
	p := testPod{"slw-" + name, ip, ip6}
	tn.namespace(p.namespace)
	tn.must("ip", "-n", p.namespace, "link", "add", "eth0", "type", "veth", "peer", "name", name, "netns", m.namespace)
	tn.must("ip", "-n", p.namespace, "addr", "add", ip+"/32", "dev", "eth0")
	tn.must("ip", "-n", p.namespace, "addr", "add", ip6+"/128", "dev", "eth0", "nodad")
	tn.must("ip", "-n", p.namespace, "link", "set", "eth0", "up")
	tn.must("ip", "-n", m.namespace, "link", "set", name, "up")
	// The ptp plugin also sets this gateway on the node's end.
	tn.must("ip", "-n", m.namespace, "addr", "add", "169.254.1.1/32", "dev", name)
	tn.must("ip", "-n", m.namespace, "addr", "add", "fd01::1/128", "dev", name, "nodad")
	tn.must("ip", "-n", m.namespace, "route", "add", ip+"/32", "dev", name)
	tn.must("ip", "-n", m.namespace, "route", "add", ip6+"/128", "dev", name)
	tn.must("ip", "-n", p.namespace, "route", "add", "169.254.1.1/32", "dev", "eth0")
	tn.must("ip", "-n", p.namespace, "route", "add", "default", "via", "169.254.1.1")
	tn.must("ip", "-n", p.namespace, "route", "add", "fd01::1/128", "dev", "eth0")
	tn.must("ip", "-n", p.namespace, "route", "add", "default", "via", "fd01::1")
	tn.serve(p.namespace, name, ":80")
	return p
}

// serve runs a server in a namespace that responds with the address of the client.
func (tn *testNetwork) serve(namespace, name, address string) {
	tn.t.Helper()
	self, err := os.Executable()
	if err != nil {
		tn.t.Fatal(err)
	}
	tn.start(namespace, name+"-server.log", []string{"SLIPWAY_TEST_PART=serve", "SLIPWAY_TEST_ADDRESS=" + address}, self)
}

// dial connects to port 80 of host from a namespace and returns the client address that the server saw.
func (tn *testNetwork) dial(namespace, host string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(tn.t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "ip", "netns", "exec", namespace, self)
	cmd.Env = append(os.Environ(), "SLIPWAY_TEST_PART=dial", "SLIPWAY_TEST_ADDRESS="+net.JoinHostPort(host, "80"))
	b, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, b)
	}
	return string(b), nil
}

// reaches waits until from can connect to host and host sees the address seenAs.
func (tn *testNetwork) reaches(from, host, seenAs string) {
	tn.t.Helper()
	tn.eventually(from+" reaches "+host, func() error {
		got, err := tn.dial(from, host)
		if err == nil && netip.MustParseAddr(got).Unmap().String() != seenAs {
			err = fmt.Errorf("%s was seen as %s; want %s", from, got, seenAs)
		}
		return err
	})
}

// run starts the agent, or restarts it after a crash.
func (m *testMachine) run(args ...string) {
	m.tn.t.Helper()
	m.runs++
	m.agent = m.tn.start(m.namespace, fmt.Sprintf("%s-agent-%d.log", m.name, m.runs), []string{"KUBERNETES_SERVICE_HOST=", "NODE_NAME=" + m.name},
		append([]string{m.tn.agent, "--cni-config-dir", m.tn.path(m.name + "/net.d"), "--kubelet-kubeconfig", m.tn.path(m.name + "/kubelet.conf"),
			"--credentials-dir", m.tn.path("credentials")}, args...)...)
}

// routes returns the agent's routes on a machine, sorted, in the format of the ip command.
func (m *testMachine) routes() []string {
	var out []string
	for _, fam := range []string{"-4", "-6"} {
		for line := range strings.Lines(m.tn.must("ip", fam, "-n", m.namespace, "route", "show", "proto", fmt.Sprint(routeProtocol))) {
			f := strings.Fields(line)
			if strings.Contains(line, "/") { // the routes to single addresses are for probes
				out = append(out, strings.Join(f[:min(3, len(f))], " "))
			}
		}
	}
	for i, s := range out {
		if strings.HasPrefix(s, "unreachable") {
			out[i] = strings.Join(strings.Fields(s)[:2], " ")
		}
	}
	slices.Sort(out)
	return out
}

// hasRoutes waits until the agent's routes on a machine are exactly the given ones.
func (m *testMachine) hasRoutes(want ...string) {
	m.tn.t.Helper()
	slices.Sort(want)
	m.tn.eventually("routes of "+m.name, func() error {
		if got := m.routes(); !slices.Equal(got, want) {
			return fmt.Errorf("got %q; want %q", got, want)
		}
		return nil
	})
}

// get sends a request to the agent's health server.
func (m *testMachine) get(path string) (int, string) {
	response, err := m.tn.clientIn(m.namespace).Get("http://127.0.0.1:10283" + path)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	b, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(b)
}
