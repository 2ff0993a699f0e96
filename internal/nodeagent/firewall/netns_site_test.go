// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// inOwnNetwork is true in a process that has a network namespace for this test alone. Otherwise it runs such a process.
func inOwnNetwork(t *testing.T) bool {
	switch os.Getenv("SLIPWAY_TEST_NETNS") {
	case "inside":
		return true
	case "":
		t.Skip("SLIPWAY_TEST_NETNS=1 is not set: the test creates network namespaces and needs root")
	}
	inner := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	inner.Env, inner.SysProcAttr = append(os.Environ(), "SLIPWAY_TEST_NETNS=inside"), &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET}
	output, err := inner.CombinedOutput()
	if t.Logf("%s", output); err != nil {
		t.Fatal(err)
	}
	return false
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func shell(script string) string {
	output, err := exec.Command("sh", "-ec", script).CombinedOutput()
	if err != nil {
		panic(fmt.Sprintf("%s: %v: %s", script, err, output))
	}
	return string(output)
}

// neighbor runs functions in another network namespace.
type neighbor chan func()

// newNeighbor connects its link eth0 to a link of the test's namespace.
func newNeighbor(link, setup string) neighbor {
	calls, thread := make(neighbor), 0
	go func() {
		runtime.LockOSThread()
		must(0, unix.Unshare(unix.CLONE_NEWNET))
		for call := range calls {
			call()
		}
	}()
	calls.do(func() { thread = unix.Gettid() })
	shell(fmt.Sprintf("ip link add %s up type veth peer name eth0 netns %d", link, thread))
	calls.do(func() { shell("ip link set eth0 up; " + setup) })
	return calls
}

func (n neighbor) do(call func()) {
	done := make(chan struct{})
	n <- func() { defer close(done); call() }
	<-done
}

// echo answers on port 7 of TCP and UDP, and on further ports of TCP.
func echo(ports ...string) {
	for _, port := range append(ports, ":7") {
		listener := must(net.Listen("tcp", port))
		go func() {
			for {
				conn := must(listener.Accept())
				_, _ = conn.Write([]byte{1})
				_ = conn.Close()
			}
		}()
	}
	packets := must(net.ListenPacket("udp", ":7"))
	go func() {
		for buffer := make([]byte, 1); ; {
			_, from, _ := packets.ReadFrom(buffer)
			_, _ = packets.WriteTo(buffer, from)
		}
	}()
}

// reaches takes a local address with a port, which may be 0.
func (n neighbor) reaches(network, from, to string, patience time.Duration) (answered bool) {
	n.do(func() {
		dialer := net.Dialer{Timeout: patience, LocalAddr: must(net.ResolveTCPAddr("tcp", from))}
		if network == "udp" {
			dialer.LocalAddr = must(net.ResolveUDPAddr("udp", from))
		}
		conn, err := dialer.Dial(network, to)
		if err != nil {
			return
		}
		defer conn.Close()
		if network == "udp" {
			must(conn.Write([]byte{1}))
		}
		must(0, conn.SetDeadline(time.Now().Add(patience)))
		_, err = conn.Read(make([]byte, 1))
		answered = err == nil
	})
	return answered
}

// servicesAPI lists no Service, and then sends events.
type servicesAPI struct {
	events chan string
	down   atomic.Bool
}

func (a *servicesAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch query := r.URL.Query(); {
	case a.down.Load() || query.Get("fieldSelector") != "spec.type=LoadBalancer":
		w.WriteHeader(http.StatusServiceUnavailable)
	case query.Get("resourceVersion") != "5":
		fmt.Fprint(w, `{"metadata": {"resourceVersion": "5"}, "items": []}`)
	default:
		for event := range a.events {
			fmt.Fprintln(w, event)
			w.(http.Flusher).Flush()
		}
	}
}

// newKubelet returns a node whose kubelet has this API.
func newKubelet(t *testing.T, api *servicesAPI) *node.Node {
	n, server := &node.Node{Tree: undo.Tree{Root: t.TempDir()}, System: node.Linux{}}, httptest.NewTLSServer(api)
	pair := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	pair = append(pair, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey))})...)
	must(0, cmp.Or(n.Tree.Write("/pair", string(pair)), os.Symlink("/proc", n.Tree.At("/proc")), n.Tree.Write(kubeapi.KubeletConfig,
		"clusters: [{cluster: {server: '"+server.URL+"', certificate-authority: /pair}}]\nusers: [{user: {client-certificate: /pair, client-key: /pair}}]")))
	return n
}
