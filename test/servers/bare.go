// SPDX-License-Identifier: Apache-2.0

package servers

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/go-logr/logr"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/programs"
)

const adminToken = "secret-token"

// Bare is a kube-apiserver with its own etcd and default settings, as in a workload cluster. No garbage collector runs.
type Bare struct {
	binaries, dir, etcdURL string
	port                   int
	apis, flags            []string
	// processes are by the name of their program.
	processes map[string]*exec.Cmd
}

// StartBare returns when the server is ready, and stops it with the test.
func StartBare(t testing.TB, etcdFlags ...string) *Bare {
	t.Helper()
	return StartBareWith(t, nil, etcdFlags...)
}

// StartBareWith also serves group versions that are off by default.
func StartBareWith(t testing.TB, apis []string, etcdFlags ...string) *Bare {
	t.Helper()
	ctrllog.SetLogger(logr.Discard()) // without a logger, clients print a stack trace after 30 seconds
	url := func() string { return fmt.Sprint("http://127.0.0.1:", ports.Free(t)) }
	s := &Bare{binaries: programs.Binaries(t), dir: t.TempDir(), etcdURL: url(), port: ports.Free(t), processes: map[string]*exec.Cmd{}}
	s.apis = apis
	s.writeCredentials(t)
	t.Cleanup(func() {
		for name, process := range s.processes {
			_ = process.Process.Kill() // it may have ended
			_ = process.Wait()
			if text, err := os.ReadFile(s.path(name + ".log")); err == nil && t.Failed() {
				t.Logf("last output of %s:\n%s", name, text[max(len(text)-2000, 0):])
			}
		}
	})
	s.run(t, "etcd", append(etcdFlags, "--data-dir", s.path("etcd"), "--unsafe-no-fsync",
		"--listen-client-urls", s.etcdURL, "--advertise-client-urls", s.etcdURL, "--listen-peer-urls", url())...)
	s.Restart(t)
	return s
}

func (s *Bare) path(name string) string { return filepath.Join(s.dir, name) }

func (s *Bare) writeCredentials(t testing.TB) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := x509.MarshalECPrivateKey(key)
	err = errors.Join(err, os.WriteFile(s.path("sa.key"), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: raw}), 0o600),
		os.WriteFile(s.path("tokens.csv"), []byte(adminToken+",admin,admin,system:masters\n"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
}

func (s *Bare) run(t testing.TB, name string, arguments ...string) {
	t.Helper()
	log, err := os.Create(s.path(name + ".log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	command := exec.Command(filepath.Join(s.binaries, name), arguments...)
	command.Stdout, command.Stderr = log, log
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // a panic or a timeout of the tests skips the cleanups
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	s.processes[name] = command
}

// Launch is Restart for a server that may never become ready.
func (s *Bare) Launch(t testing.TB) {
	t.Helper()
	s.run(t, "kube-apiserver", append([]string{"--etcd-servers", s.etcdURL, "--bind-address", "127.0.0.1", "--secure-port", fmt.Sprint(s.port),
		"--cert-dir", s.path("certificates"), "--token-auth-file", s.path("tokens.csv"), "--authorization-mode", "RBAC",
		"--service-cluster-ip-range", "10.0.0.0/24", "--service-account-issuer", "https://test", "--runtime-config", strings.Join(s.apis, ","),
		"--service-account-key-file", s.path("sa.key"), "--service-account-signing-key-file", s.path("sa.key")}, s.flags...)...)
}

// RestartWith starts the server again with further flags.
func (s *Bare) RestartWith(t testing.TB, flags ...string) {
	t.Helper()
	s.Stop(t)
	s.flags = flags
	s.Restart(t)
}

// EtcdURL is the address of its etcd, which needs no credentials.
func (s *Bare) EtcdURL() string { return s.etcdURL }

// Restart starts the server again after Stop, with the same port and data, and returns when it is ready.
func (s *Bare) Restart(t testing.TB) {
	t.Helper()
	s.Launch(t)
	c, err := kubernetes.NewForConfig(s.Config())
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"/readyz", "/api/v1/namespaces/default"} {
		eventually.NoError(t, "kube-apiserver serves "+path, func() error { return c.RESTClient().Get().AbsPath(path).Do(t.Context()).Error() })
	}
}

// Stop kills the server; etcd keeps running.
func (s *Bare) Stop(t testing.TB) {
	t.Helper()
	server := s.processes["kube-apiserver"]
	if err := server.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = server.Wait() // it reports the signal
}

// Install applies objects, and returns when the CRDs among them are served.
func (s *Bare) Install(t testing.TB, objects ...client.Object) {
	t.Helper()
	if err := install.Objects(t.Context(), s.Config(), objects); err != nil {
		t.Fatal(err)
	}
	c, err := client.New(s.Config(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range objects {
		if crd, ok := object.(*apiextensionsv1.CustomResourceDefinition); ok {
			eventually.NoError(t, "discovery lists "+crd.Name, func() error {
				_, err := c.RESTMapper().RESTMapping(schema.GroupKind{Group: crd.Spec.Group, Kind: crd.Spec.Names.Kind})
				return err
			})
		}
	}
}

// Address returns host and port of the server.
func (s *Bare) Address() string { return fmt.Sprint("127.0.0.1:", s.port) }

// Config connects as an administrator, without a limit on the rate of requests.
func (s *Bare) Config() *rest.Config {
	return &rest.Config{Host: "https://" + s.Address(), BearerToken: adminToken, QPS: -1, TLSClientConfig: rest.TLSClientConfig{Insecure: true}}
}

// Kubeconfig returns an administrator's kubeconfig for an address that leads to the server.
func (s *Bare) Kubeconfig(t testing.TB, address string) []byte {
	t.Helper()
	text, err := clientcmd.Write(clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{"c": {Server: "https://" + address, InsecureSkipTLSVerify: true}},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{"u": {Token: adminToken}},
		Contexts:       map[string]*clientcmdapi.Context{"x": {Cluster: "c", AuthInfo: "u"}},
		CurrentContext: "x",
	})
	if err != nil {
		t.Fatal(err)
	}
	return text
}
