// SPDX-License-Identifier: Apache-2.0

// Package workloadtest runs a real kube-apiserver with its own etcd for tests, as a workload cluster, a
// management cluster, or both. Both processes and their files are removed with the test.
package workloadtest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	mathrand "math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// BinariesEnv is the environment variable with the directory of kube-apiserver and etcd. Tests that need them
// are skipped without it.
const BinariesEnv = "SLIPWAY_TEST_BINARIES"

// Server is a kube-apiserver with its own etcd.
type Server struct {
	t              *testing.T
	dir            string
	etcdPort, port int
	apiserver      *exec.Cmd
}

// Start starts etcd and the server, which answers some seconds later, and stops both with the test. It skips
// the test without binaries.
func Start(t *testing.T, etcdFlags ...string) *Server {
	t.Helper()
	if os.Getenv(BinariesEnv) == "" {
		t.Skipf("set %s to a folder with kube-apiserver and etcd", BinariesEnv)
	}
	s := &Server{t: t, dir: t.TempDir(), etcdPort: FreePort(t), port: FreePort(t)}
	s.write("tokens.csv", []byte("secret-token,admin,admin,system:masters\n"))
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	s.write("sa.key", pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
	s.run("etcd", append(etcdFlags, "--data-dir", filepath.Join(s.dir, "etcd"), "--unsafe-no-fsync",
		"--listen-client-urls", fmt.Sprintf("http://127.0.0.1:%d", s.etcdPort), "--advertise-client-urls", fmt.Sprintf("http://127.0.0.1:%d", s.etcdPort),
		"--listen-peer-urls", fmt.Sprintf("http://127.0.0.1:%d", FreePort(t)))...)
	s.Restart()
	return s
}

func (s *Server) write(name string, content []byte) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), content, 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s *Server) run(name string, arguments ...string) *exec.Cmd {
	s.t.Helper()
	command := exec.Command(filepath.Join(os.Getenv(BinariesEnv), name), arguments...)
	log, err := os.Create(filepath.Join(s.dir, name+".log"))
	if err != nil {
		s.t.Fatal(err)
	}
	command.Stdout, command.Stderr = log, log
	if err := command.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
		_ = log.Close()
		if text, err := os.ReadFile(log.Name()); err == nil && s.t.Failed() {
			s.t.Logf("last output of %s:\n%s", name, text[max(len(text)-2000, 0):])
		}
	})
	return command
}

// Restart starts the server again after Stop, with the same port and data.
func (s *Server) Restart() {
	s.t.Helper()
	s.apiserver = s.run("kube-apiserver",
		"--etcd-servers", fmt.Sprintf("http://127.0.0.1:%d", s.etcdPort), "--bind-address", "127.0.0.1", "--secure-port", fmt.Sprint(s.port),
		"--cert-dir", filepath.Join(s.dir, "certificates"), "--token-auth-file", filepath.Join(s.dir, "tokens.csv"), "--authorization-mode", "RBAC",
		"--service-cluster-ip-range", "10.0.0.0/24", "--service-account-issuer", "https://test",
		"--service-account-key-file", filepath.Join(s.dir, "sa.key"), "--service-account-signing-key-file", filepath.Join(s.dir, "sa.key"))
}

// Stop kills the server; etcd keeps running.
func (s *Server) Stop() {
	s.t.Helper()
	if err := s.apiserver.Process.Kill(); err != nil {
		s.t.Fatal(err)
	}
	_ = s.apiserver.Wait()
}

// Address returns host and port of the server.
func (s *Server) Address() string { return fmt.Sprintf("127.0.0.1:%d", s.port) }

// Kubeconfig returns an administrator's kubeconfig.
func (s *Server) Kubeconfig() []byte { return s.KubeconfigFor(s.Address()) }

// KubeconfigFor returns an administrator's kubeconfig for another address of the server.
func (s *Server) KubeconfigFor(address string) []byte {
	s.t.Helper()
	config := clientcmdapi.NewConfig()
	config.Clusters["c"] = &clientcmdapi.Cluster{Server: "https://" + address, InsecureSkipTLSVerify: true}
	config.AuthInfos["u"] = &clientcmdapi.AuthInfo{Token: "secret-token"}
	config.Contexts["x"] = &clientcmdapi.Context{Cluster: "c", AuthInfo: "u"}
	config.CurrentContext = "x"
	text, err := clientcmd.Write(*config)
	if err != nil {
		s.t.Fatal(err)
	}
	return text
}

// givenPorts are the results of FreePort, whose servers may not listen yet.
var givenPorts sync.Map

// FreePort returns a currently unused TCP port. It is below the ports that the kernel assigns, so that no connection takes it
// before the server starts.
func FreePort(t *testing.T) int {
	t.Helper()
	for range 100 {
		port := 10000 + mathrand.IntN(10000)
		if _, given := givenPorts.LoadOrStore(port, true); given {
			continue
		}
		if listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			_ = listener.Close()
			return port
		}
	}
	t.Fatal("found no free port")
	return 0
}
