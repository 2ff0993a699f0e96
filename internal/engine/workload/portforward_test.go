// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/cri-streaming/pkg/streaming/portforward"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/eventually"
)

// fakeKubelet forwards ports with the library that container runtimes use.
type fakeKubelet struct {
	*httptest.Server
	// ports maps ports of Pods, such as "etcd-a:2379", to addresses.
	ports map[string]string
	// noWebSocket refuses WebSockets like an old proxy.
	noWebSocket bool

	mu      sync.Mutex
	methods []string // methods of all requests
	open    []net.Conn
}

func startFakeKubelet(t *testing.T, ports map[string]string) *fakeKubelet {
	t.Helper()
	k := &fakeKubelet{ports: ports}
	k.Server = httptest.NewUnstartedServer(http.HandlerFunc(k.serve))
	k.Config.ConnState = func(conn net.Conn, state http.ConnState) {
		if state == http.StateHijacked {
			k.mu.Lock()
			defer k.mu.Unlock()
			k.open = append(k.open, conn)
		}
	}
	k.StartTLS()
	t.Cleanup(func() {
		k.closeConnections()
		k.Close()
	})
	return k
}

// closeConnections closes all sessions.
func (k *fakeKubelet) closeConnections() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, conn := range k.open {
		_ = conn.Close()
	}
}

// checkMethods compares the methods of all requests so far.
func (k *fakeKubelet) checkMethods(t *testing.T, want string) {
	t.Helper()
	k.mu.Lock()
	defer k.mu.Unlock()
	if got := strings.Join(k.methods, " "); got != want {
		t.Errorf("request methods: %s; want %s", got, want)
	}
}

func (k *fakeKubelet) serve(w http.ResponseWriter, r *http.Request) {
	k.mu.Lock()
	k.methods = append(k.methods, r.Method)
	k.mu.Unlock()
	// The path is "/portForward/kube-system/etcd-a" for a kubelet and ".../pods/etcd-a/portforward" for an API
	// server.
	pod := strings.TrimPrefix(strings.TrimSuffix(r.URL.Path, "/portforward"), "/portForward/kube-system/")
	pod = pod[strings.LastIndex(pod, "/")+1:]
	known := false
	for port := range k.ports {
		known = known || strings.HasPrefix(port, pod+":")
	}
	switch {
	case k.noWebSocket && r.Header.Get("Upgrade") == "websocket":
		http.Error(w, "unable to upgrade: no such protocol", http.StatusBadRequest)
		return
	case !known:
		http.Error(w, "pod does not exist", http.StatusNotFound)
		return
	}
	// The parameter is "port" for a kubelet and "ports" for an API server.
	if r.URL.Query().Has("ports") {
		r.URL.RawQuery = "port=" + r.URL.Query().Get("ports")
	}
	options, err := portforward.NewV4Options(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	portforward.ServePortForward(w, r, k, pod, "", options, time.Minute, time.Minute, portforward.SupportedProtocols)
}

// PortForward connects the stream to the address of the port.
func (k *fakeKubelet) PortForward(_ context.Context, pod, _ string, port int32, stream io.ReadWriteCloser) error {
	behind, err := net.Dial("tcp", k.ports[fmt.Sprintf("%s:%d", pod, port)])
	if err != nil {
		return err
	}
	defer func() { _ = behind.Close() }()
	go func() {
		_, _ = io.Copy(behind, stream)
		_ = behind.Close()
	}()
	_, _ = io.Copy(stream, behind)
	return nil
}

func (k *fakeKubelet) config() *rest.Config {
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: k.Certificate().Raw})
	return &rest.Config{Host: k.URL, BearerToken: "secret-token", TLSClientConfig: rest.TLSClientConfig{CAData: authority}}
}

// startEchoServer returns the address of a server that returns its input.
func startEchoServer(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				_, _ = io.Copy(conn, conn)
			}()
		}
	}()
	return listener.Addr().String()
}

// checkEcho sends more data than fits into one frame and compares the response.
func checkEcho(t *testing.T, conn net.Conn) {
	t.Helper()
	sent := strings.Repeat("slipway ", 20000)
	go func() { _, _ = io.WriteString(conn, sent) }()
	back := make([]byte, len(sent))
	if _, err := io.ReadFull(conn, back); err != nil || string(back) != sent {
		t.Errorf("the response differs: %v", err)
	}
}

func contextWithTimeout(t *testing.T, limit time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}

// SPDY is used if the server refuses WebSockets.
func TestPortForward(t *testing.T) {
	for name, run := range map[string]struct {
		noWebSocket        bool
		first, then, again string
	}{
		"web socket": {first: "GET", then: "GET GET", again: "GET GET GET"},
		"SPDY":       {noWebSocket: true, first: "GET POST", then: "GET POST POST", again: "GET POST POST POST"},
	} {
		t.Run(name, func(t *testing.T) {
			k := startFakeKubelet(t, map[string]string{"etcd-a:2379": startEchoServer(t), "etcd-b:2379": "127.0.0.1:1"})
			k.noWebSocket = run.noWebSocket
			dial, err := newPortForwarder(k.config())
			if err != nil {
				t.Fatal(err)
			}
			conn, err := dial(contextWithTimeout(t, eventually.Limit), "etcd-a", 2379)
			if err != nil {
				t.Fatal(err)
			}
			checkEcho(t, conn)
			if err := conn.Close(); err != nil {
				t.Error(err)
			}
			if _, err := conn.Read(make([]byte, 1)); err == nil {
				t.Error("a closed connection can be read")
			}
			k.checkMethods(t, run.first)
			// The refused protocol is not tried again.
			if conn, err = dial(contextWithTimeout(t, eventually.Limit), "etcd-b", 2379); err == nil {
				_, err = conn.Read(make([]byte, 1))
			}
			if got := portErrorMessage(err, "b", "etcd-b", 2379); got != "nothing listens at port 2379 of Pod kube-system/etcd-b" {
				t.Errorf("got %q", got)
			}
			k.checkMethods(t, run.then)
			// The server closes the connection.
			conn, err = dial(contextWithTimeout(t, eventually.Limit), "etcd-a", 2379)
			if err != nil {
				t.Fatal(err)
			}
			k.checkMethods(t, run.again)
			k.closeConnections()
			_, err = conn.Read(make([]byte, 1))
			if got := portErrorMessage(err, "a", "etcd-a", 2379); got != "the connection to port 2379 of Pod kube-system/etcd-a was closed" {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestPortForwardTimeout(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	f := &portForwarder{config: &rest.Config{Host: "https://" + listener.Addr().String(), TLSClientConfig: rest.TLSClientConfig{Insecure: true}}}
	dial, err := newPortForwarder(f.config)
	if err != nil {
		t.Fatal(err)
	}
	_, dialErr := dial(contextWithTimeout(t, 50*time.Millisecond), "etcd-a", 2379)
	base, _, err := rest.DefaultServerUrlFor(f.config)
	if err != nil {
		t.Fatal(err)
	}
	_, spdyErr := f.dialSPDY(contextWithTimeout(t, 50*time.Millisecond), base, podAddress{"etcd-a", 2379})
	for _, err := range []error{dialErr, spdyErr} {
		if got := portErrorMessage(err, "a", "etcd-a", 2379); err == nil || got != "port 2379 of Pod kube-system/etcd-a does not answer in time" {
			t.Errorf("got %q", got)
		}
	}
}

func TestMemberOnRebootedNodeIsDown(t *testing.T) {
	const words = "Authorization error (user=kube-apiserver-kubelet-client, verb=create, resource=nodes, subresource(s)=[proxy])"
	answer := func(code int, body string) error {
		return upgradeError(&http.Response{StatusCode: code, Status: strconv.Itoa(code), Body: io.NopCloser(strings.NewReader(body))})
	}
	for _, err := range []error{
		answer(500, words), answer(500, "other words"), answer(401, "Unauthorized"), forwardError("network namespace is closed"),
		answer(500, `{"status":"Failure","code":500,"message":"`+words+`"}`), upgradeRefusedError{errors.New(words)},
	} {
		if got := portErrorMessage(err, "a", "etcd-a", 2379); got != "the member in Pod kube-system/etcd-a is down, or Node a does not answer yet" {
			t.Errorf("%v: got %q", err, got)
		}
	}
	if got := portErrorMessage(answer(403, "no upgrades here"), "a", "etcd-a", 2379); !strings.Contains(got, "no upgrades here") {
		t.Errorf("the refusal of a proxy lost its text: %q", got)
	}
}

func TestPortErrorMessage(t *testing.T) {
	for want, err := range map[string]error{
		"the API server cannot reach the kubelet of Node a":                                  errors.New("error dialing backend: dial tcp 10.0.0.2:10250: connect: no route to host"),
		"the kubelet of Node a does not run Pod kube-system/etcd-a":                          upgradeRefusedError{errors.New(`pod not found ("etcd-a_kube-system")`)},
		"the connection to port 2379 of Pod kube-system/etcd-a was closed":                   fmt.Errorf("read: %w", io.EOF),
		"port 2379 of Pod kube-system/etcd-a cannot be reached: connect: network is down":    errors.New("connect: network is down"),
		"port 2379 of Pod kube-system/etcd-a does not answer in time":                        context.DeadlineExceeded,
		"port 2379 of Pod kube-system/etcd-a cannot be reached: x509: certificate is broken": errors.New("x509: certificate is broken"),
	} {
		if got := portErrorMessage(err, "a", "etcd-a", 2379); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A real API server forwards ports over WebSockets to a fake kubelet, with etcd members and the API server
// itself behind the ports.
func TestPortForwardThroughRealServer(t *testing.T) {
	t.Parallel()
	server, store := realServer.Get(t), &secretStore{}
	m := startEtcdMembers(t, "a")
	m.waitForView(m.connect(), "etcd has started", hasHealthyMembers(1), "a")
	store.setPair("demo-etcd", m.ca)
	store.set("demo-kubeconfig", server.Kubeconfig(t, server.Address()))
	times := fastTiming
	times.probeInterval = defaultTiming.probeInterval
	c, events := startConnections(t, store, times)
	awaitEvent(t, events, "connected", isConnected(c))
	k := startFakeKubelet(t, map[string]string{
		"etcd-a:2379":           fmt.Sprintf("127.0.0.1:%d", m.byName["a"].clientPort),
		"kube-apiserver-a:7443": server.Address(),
		"kube-apiserver-b:6443": "127.0.0.1:1",
	})
	createPods(t, directClient(t, server), k, map[string][]string{"etcd-a": nil, "etcd-gone": nil, "kube-apiserver-a": {"kube-apiserver", "--secure-port=7443"}, "kube-apiserver-b": nil})

	ctx := contextWithTimeout(t, eventually.Limit)
	view, err := c.Etcd(ctx, demo, []string{"a", "b", "gone"})
	if err != nil || len(view.HealthyVoters()) != 1 {
		t.Errorf("seen: %+v, %v", view, err)
	}
	if got := view.Statuses["b"].Err; got != "Pod kube-system/etcd-b does not exist" {
		t.Errorf("missing Pod: %s", got)
	}
	if got := view.Statuses["gone"].Err; got != "the kubelet of Node gone does not run Pod kube-system/etcd-gone" {
		t.Errorf("Pod that its kubelet does not have: %s", got)
	}
	start := time.Now()
	if _, err := c.Etcd(ctx, demo, []string{"a"}); err != nil {
		t.Error(err)
	}
	t.Logf("view over open connections: %s", time.Since(start))

	expiry, err := c.CertificateExpiry(ctx, demo, "a")
	if err != nil || time.Until(expiry) < 24*time.Hour {
		t.Errorf("certificate of the API server: %s, %v", expiry, err)
	}
	for node, words := range map[string]string{
		"b": "certificate of the API server on Node b of Cluster default/demo: nothing listens at port 6443 of Pod kube-system/kube-apiserver-b",
		"x": "certificate of the API server on Node x of Cluster default/demo: Pod kube-system/kube-apiserver-x does not exist",
	} {
		if _, err := c.CertificateExpiry(ctx, demo, node); err == nil || err.Error() != words {
			t.Errorf("certificate on %s: %v", node, err)
		}
	}
}

// createPods creates Pods with the given commands on a Node of the given kubelet.
func createPods(t *testing.T, writes client.Client, k *fakeKubelet, commands map[string][]string) {
	t.Helper()
	host, port, err := net.SplitHostPort(k.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	number, err := strconv.Atoi(port)
	if err != nil {
		t.Fatal(err)
	}
	on := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-" + port}, Status: corev1.NodeStatus{
		Addresses:       []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: host}},
		DaemonEndpoints: corev1.NodeDaemonEndpoints{KubeletEndpoint: corev1.DaemonEndpoint{Port: int32(number)}},
	}}
	createUntilCleanup(t, writes, on)
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: "default"}}
	if err := writes.Create(t.Context(), account); client.IgnoreAlreadyExists(err) != nil {
		t.Fatal(err)
	}
	for name, command := range commands {
		createUntilCleanup(t, writes, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: name}, Spec: corev1.PodSpec{
			NodeName: on.Name, Containers: []corev1.Container{{Name: "c", Image: "none", Command: command}},
		}})
	}
}
