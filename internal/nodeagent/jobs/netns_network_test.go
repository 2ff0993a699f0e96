// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const virtualIP = "192.0.2.100"

// TestMain runs the programs of a control plane. The tests start the test binary again in its network namespace.
func TestMain(m *testing.M) {
	syscall.Umask(0o022)
	root := os.Getenv("SLIPWAY_TEST_ROOT")
	if root == "" {
		os.Exit(m.Run())
	}
	log.SetFlags(log.Lmicroseconds | log.Lmsgprefix)
	log.SetPrefix(os.Getenv("SLIPWAY_TEST_NAME") + ": ")
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	isInPodOfNode = func(process) bool { return true }
	h := &Host{tree: undo.Tree{Root: root}, system: withoutSystemd{root: root}}
	err := map[string]func() error{
		"endpoint": func() error { return h.Endpoint(ctx) }, "handover": h.Handover, "kube-apiserver": func() error { return serveAPI(ctx) },
	}[os.Args[0]]()
	if cancel(); err != nil {
		log.Fatal(err)
	}
}

// withoutSystemd is the real system, except that it stops the endpoint's agent itself, and that it does not synchronize the disk.
type withoutSystemd struct {
	linux
	root string
}

func (withoutSystemd) syncFileSystem(string) error { return nil }

func (w withoutSystemd) run(io.Reader, string, ...string) error {
	pid, err := strconv.Atoi(undo.Tree{Root: w.root}.Text("/endpoint.pid"))
	for err == nil && (process{pid: pid}).shares("net") {
		w.signal(pid, syscall.SIGTERM)
		time.Sleep(20 * time.Millisecond)
	}
	return err
}

// serveAPI shuts down as an API server does: it closes the listener, sends GOAWAY, and waits for watches.
func serveAPI(ctx context.Context) (err error) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(20 * time.Millisecond)
		fmt.Fprint(w, os.Getenv("SLIPWAY_TEST_NAME"))
		if r.URL.Path == "/watch" {
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		}
	}))
	if server.Listener, err = net.Listen("tcp", ":6443"); err != nil {
		return err
	}
	server.EnableHTTP2 = true
	server.StartTLS()
	<-ctx.Done()
	return server.Config.Shutdown(context.Background())
}

// controlPlane is a network namespace on a bridge. The test itself is the client, in the namespace of the bridge.
type controlPlane struct {
	t          *testing.T
	name       string
	tree       undo.Tree
	api, agent *exec.Cmd
}

func newControlPlanes(t *testing.T, count int) []*controlPlane {
	shell(t, privateNamespaces+"ip link add br0 address 02:00:00:00:00:ff type bridge; ip addr add 192.0.2.200/24 dev br0; ip link set br0 up")
	var all []*controlPlane
	for i := 1; i <= count; i++ {
		c := &controlPlane{t: t, name: fmt.Sprint("cp", i), tree: undo.Tree{Root: fmt.Sprint("/run/cp", i)}}
		shell(t, fmt.Sprintf(`ip netns add %[1]s; ip link add %[1]s type veth peer name eth0 netns %[1]s; ip link set %[1]s master br0 up
			ip -n %[1]s addr add 192.0.2.%[2]d/24 dev eth0; ip -n %[1]s link set eth0 up; ip -n %[1]s link set lo up`, c.name, i))
		settings := fmt.Sprintf(`{"nodeAddress": "192.0.2.%d", "endpoint": {"address": %q, "port": 6443}}`, i, virtualIP)
		c.must(c.tree.Write(settingsFile, settings))
		c.must(c.tree.Write(apiServerManifest, ""))
		c.must(c.tree.Link("/proc", "/proc"))
		c.api = c.start("kube-apiserver")
		c.agent = c.start("endpoint")
		t.Cleanup(func() { t.Log("\n" + c.tree.Text("/log")) })
		all = append(all, c)
	}
	return all
}

func (c *controlPlane) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *controlPlane) start(program string) *exec.Cmd {
	output, err := os.OpenFile(c.tree.At("/log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	c.must(err)
	defer output.Close()
	self, err := os.Executable()
	c.must(err)
	command := exec.Command("ip", "netns", "exec", c.name, "bash", "-c", `exec -a "$0" "$1"`, program, self)
	command.Env = append(os.Environ(), "SLIPWAY_TEST_ROOT="+c.tree.Root, "SLIPWAY_TEST_NAME="+c.name)
	command.Stderr, command.SysProcAttr = output, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	c.must(command.Start())
	c.t.Cleanup(func() { kill(command) })
	c.must(c.tree.Write("/"+program+".pid", strconv.Itoa(command.Process.Pid)))
	return command
}

func kill(command *exec.Cmd) {
	_ = command.Process.Kill()
	_ = command.Wait()
}

func (c *controlPlane) shell(script string) string {
	return shell(c.t, "ip netns exec "+c.name+" "+script)
}

func (c *controlPlane) holds() bool { return strings.Contains(c.shell("ip -4 address"), virtualIP) }

// eventually has a long limit, because the machine may be busy.
func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(5 * time.Minute); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out: %s", what)
		}
	}
}

// holder waits until exactly one of the control planes has the address, and answers the client.
func holder(t *testing.T, all []*controlPlane) (one *controlPlane, others []*controlPlane) {
	t.Helper()
	client := newClient(false, 300*time.Millisecond)
	eventually(t, "one holder answers", func() bool {
		name, _ := ask(client)
		client.Timeout += client.Timeout / 8 // so that it fits any machine
		others = slices.DeleteFunc(slices.Clone(all), func(c *controlPlane) bool { return c.name == name })
		i := slices.IndexFunc(all, func(c *controlPlane) bool { return c.name == name })
		if i >= 0 {
			one = all[i]
		}
		return i >= 0 && !slices.ContainsFunc(others, (*controlPlane).holds)
	})
	return one, others
}
