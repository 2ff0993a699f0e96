// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/programs"
)

// etcdMembers are real etcd members with certificates from kubeadm, reachable as if they ran in Pods.
type etcdMembers struct {
	t              *testing.T
	ca             credentials.Pair
	byName         map[string]*etcdMember
	initialCluster string
	flags          []string

	mu    sync.Mutex
	dials map[string]int
}

type etcdMember struct {
	name                 string
	dir                  string
	clientPort, peerPort int
	process              *exec.Cmd
}

// startEtcdMembers starts the members of one cluster.
func startEtcdMembers(t *testing.T, names ...string) *etcdMembers {
	t.Helper()
	return startEtcdMembersWith(t, nil, names...)
}

func startEtcdMembersWith(t *testing.T, flags []string, names ...string) *etcdMembers {
	t.Helper()
	programs.Binaries(t)
	m := &etcdMembers{t: t, flags: flags, ca: newEtcdCA(t), byName: map[string]*etcdMember{}, dials: map[string]int{}}
	var initial []string
	for _, name := range names {
		one := &etcdMember{name: name, dir: t.TempDir(), clientPort: ports.Free(t), peerPort: ports.Free(t)}
		m.byName[name] = one
		m.createServingCertificate(one)
		initial = append(initial, fmt.Sprintf("%s=http://127.0.0.1:%d", name, one.peerPort))
	}
	m.initialCluster = strings.Join(initial, ",")
	for _, name := range names {
		m.start(name)
	}
	return m
}

func newEtcdCA(t *testing.T) credentials.Pair {
	t.Helper()
	pair, err := credentials.NewPair(credentials.EtcdCA, credentials.ECDSAP256, 0, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return pair
}

// createServingCertificate uses kubeadm, so that the certificate has the names of a real member's.
func (m *etcdMembers) createServingCertificate(one *etcdMember) {
	m.t.Helper()
	kubeadm := filepath.Join(programs.Binaries(m.t), "kubeadm")
	version, err := exec.Command(kubeadm, "version", "-o", "short").Output()
	if err != nil {
		m.t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(one.dir, "etcd"), 0o700); err != nil {
		m.t.Fatal(err)
	}
	config := "apiVersion: kubeadm.k8s.io/v1beta4\nkind: InitConfiguration\nlocalAPIEndpoint: {advertiseAddress: 192.0.2.1}\nnodeRegistration: {name: " + one.name + ", criSocket: unix:///run/none.sock}\n" +
		"---\napiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\nkubernetesVersion: " + strings.TrimSpace(string(version)) +
		"\ncertificatesDir: " + one.dir + "\nencryptionAlgorithm: ECDSA-P256\n"
	for name, content := range map[string][]byte{"etcd/ca.crt": m.ca.Cert, "etcd/ca.key": m.ca.Key, "kubeadm.yaml": []byte(config)} {
		if err := os.WriteFile(filepath.Join(one.dir, name), content, 0o600); err != nil {
			m.t.Fatal(err)
		}
	}
	if out, err := exec.Command(kubeadm, "init", "phase", "certs", "etcd-server", "--config", filepath.Join(one.dir, "kubeadm.yaml")).CombinedOutput(); err != nil {
		m.t.Fatalf("kubeadm: %v\n%s", err, out)
	}
}

func (m *etcdMembers) start(name string) {
	m.t.Helper()
	one := m.byName[name]
	clients, peers := fmt.Sprintf("https://127.0.0.1:%d", one.clientPort), fmt.Sprintf("http://127.0.0.1:%d", one.peerPort)
	one.process = exec.Command(filepath.Join(programs.Binaries(m.t), "etcd"), "--name", name, "--data-dir", filepath.Join(one.dir, "data"), "--unsafe-no-fsync",
		"--listen-client-urls", clients, "--advertise-client-urls", clients, "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers,
		"--initial-cluster", m.initialCluster, "--client-cert-auth", "--trusted-ca-file", filepath.Join(one.dir, "etcd/ca.crt"),
		"--cert-file", filepath.Join(one.dir, "etcd/server.crt"), "--key-file", filepath.Join(one.dir, "etcd/server.key"))
	one.process.Args = append(one.process.Args, m.flags...)
	if err := one.process.Start(); err != nil {
		m.t.Fatal(err)
	}
	process := one.process
	m.t.Cleanup(func() {
		_ = process.Process.Kill()
		_ = process.Wait()
	})
}

func (m *etcdMembers) kill(name string) {
	m.t.Helper()
	if err := m.byName[name].process.Process.Kill(); err != nil {
		m.t.Fatal(err)
	}
	_ = m.byName[name].process.Wait()
}

// dial replaces the port-forward.
func (m *etcdMembers) dial(ctx context.Context, pod string, port int) (net.Conn, error) {
	name, ok := strings.CutPrefix(pod, "etcd-")
	m.mu.Lock()
	m.dials[name]++
	m.mu.Unlock()
	one := m.byName[name]
	if !ok || one == nil || port != 2379 {
		return nil, apierrors.NewNotFound(corev1.Resource("pods"), pod)
	}
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", one.clientPort))
	if err != nil {
		return nil, forwardError(err.Error())
	}
	return conn, nil
}

func (m *etcdMembers) dialCount(name string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.dials[name]
}

// connectThrough returns Connections that reach Pods with the given dialer.
func connectThrough(t *testing.T, store *secretStore, times timing, dial podDialer) *Connections {
	t.Helper()
	server := newFakeAPIServer(t)
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	times.probeInterval = defaultTiming.probeInterval // frequent probes of this server would only cost time
	c, events := startConnections(t, store, times)
	c.newPodDialer = func(*rest.Config) (podDialer, error) { return dial, nil }
	awaitEvent(t, events, "connected", isConnected(c))
	return c
}

// connect returns Connections to these members' cluster.
func (m *etcdMembers) connect(adjust ...func(*timing)) *Connections {
	m.t.Helper()
	store := &secretStore{}
	store.setPair("demo-etcd", m.ca)
	times := fastTiming
	for _, adjust := range adjust {
		adjust(&times)
	}
	return connectThrough(m.t, store, times, m.dial)
}

// waitForView reads the view until the condition is true.
func (m *etcdMembers) waitForView(c *Connections, what string, holds func(etcd.View, error) bool, nodes ...string) etcd.View {
	m.t.Helper()
	var view etcd.View
	eventually.NoProblem(m.t, what, func() string {
		var err error
		if view, err = c.Etcd(m.t.Context(), demo, nodes); holds(view, err) {
			return ""
		}
		return fmt.Sprintf("last seen: %+v, %v", view, err)
	})
	return view
}

func hasHealthyMembers(n int) func(etcd.View, error) bool {
	return func(view etcd.View, err error) bool {
		_, led := view.Leader()
		return err == nil && led && len(view.HealthyVoters()) == n
	}
}

// startSilentListener accepts connections and never answers.
func startSilentListener(t *testing.T) podDialer {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	return func(ctx context.Context, _ string, _ int) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "tcp", listener.Addr().String())
	}
}
