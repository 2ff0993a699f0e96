// SPDX-License-Identifier: Apache-2.0

package repairs

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/heal"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
	"github.com/slipway-project/slipway/test/programs"
)

const data = "/var/lib/etcd/member"

var manifest = node.Manifest(node.Manifests, node.Etcd)

// server is a control plane in a folder.
type server struct {
	node.Linux
	undo.Tree
	t                  *testing.T
	name, client, peer string
	kubeletStopped     bool
	process            *exec.Cmd
	ended              chan struct{}
	started            time.Time
	// attempts counts the calls of each command, the nth of which is killed at its nth change. It is nil for no kills.
	attempts map[string]int
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// selfSigned returns a certificate and its key, for all purposes.
func selfSigned(t *testing.T) (certificate, key string) {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{
		NotAfter: time.Now().Add(time.Hour), DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(t, err)
	secret, _ := x509.MarshalPKCS8PrivateKey(private)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
}

// install writes the manifests as kubeadm does: each member knows only the members before it.
func (s *server) install(certificate, key string, members []string) {
	const pod = "metadata:\n  name: %[1]s\n  namespace: kube-system\nspec:\n  containers:\n  - name: %[1]s\n    image: x\n    command:\n"
	files := map[string]string{"/crt": certificate, "/key": key, "/proc/net/tcp": "0: 0:280A 0:0 0A "}
	for _, name := range node.Components {
		files[node.Manifest(node.Manifests, name)] = fmt.Sprintf(pod, name)
	}
	flags := []string{
		"name=" + s.name, "data-dir=/var/lib/etcd", "initial-cluster=" + strings.Join(members, ","), "initial-advertise-peer-urls=" + s.peer,
		"listen-peer-urls=" + s.peer, "listen-client-urls=" + s.client, "advertise-client-urls=" + s.client, "client-cert-auth=true",
		"cert-file=/crt", "key-file=/key", "trusted-ca-file=/crt", "peer-cert-file=/crt", "peer-key-file=/key", "peer-trusted-ca-file=/crt",
	}
	if len(members) > 1 {
		flags = append(flags, "initial-cluster-state=existing")
	}
	files[manifest] += "    - --" + strings.Join(flags, "\n    - --") + "\n"
	for path, text := range files {
		must(s.t, s.Write(path, text))
	}
}

func (s *server) runs() bool {
	select {
	case <-s.ended:
		return false
	default:
		return s.process != nil
	}
}

func (s *server) kill() {
	if s.runs() {
		_ = s.process.Process.Kill()
		<-s.ended
	}
}

// kubelet starts etcd again after each crash.
func (s *server) kubelet() {
	if s.runs() || s.kubeletStopped || !s.Exists(manifest) || time.Since(s.started) < 3*time.Second {
		return
	}
	flags := strings.Join((&node.Node{Tree: s.Tree}).Pod(manifest).Main().Command, "\n")
	const path = "/var/log/pods/kube-system_etcd-a/etcd/0.log"
	must(s.t, s.Write(path, ""))
	log, err := os.Create(s.At(path))
	must(s.t, err)
	defer log.Close()
	process := exec.Command(filepath.Join(programs.Binaries(s.t), "etcd"), strings.Split(strings.ReplaceAll(flags, "=/", "="+s.Root+"/"), "\n")...)
	process.Stderr = log
	must(s.t, process.Start())
	ended := make(chan struct{})
	s.process, s.ended, s.started = process, ended, time.Now()
	go func() { _ = process.Wait(); close(ended) }()
}

func (s *server) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	switch line := strings.Join(argv, " "); {
	case strings.Contains(line, "==etcd,"):
		return "etcd", nil
	case strings.HasSuffix(line, "tasks list") && s.runs():
		return "etcd 2 RUNNING", nil
	case line == "systemctl is-active kubelet.service" && s.kubeletStopped:
		return "inactive", nil
	case strings.Contains(line, "start") && strings.Contains(line, "kubelet"):
		s.kubeletStopped = false
	}
	return "", nil
}

func (s *server) Signal(int, syscall.Signal) { s.kill() }
func (s *server) Sleep(time.Duration)        {}

// agent loses the answer to the first complete run of a command, after it has killed the earlier runs.
func (s *server) agent(output io.Writer, args ...string) error {
	n, command, changes := &node.Node{Tree: s.Tree, System: s}, fmt.Sprint(args), 0
	if s.attempts == nil || args[0] == "inspect" || args[0] == "keep" {
		heal.Run(n, args[0], args[1:], output)
		return n.Err
	}
	s.attempts[command]++
	n.Tree.BeforeChange = func() {
		if changes++; changes == s.attempts[command] {
			runtime.Goexit()
		}
	}
	err := errors.New("killed")
	var group sync.WaitGroup
	group.Go(func() {
		heal.Run(n, args[0], args[1:], output)
		if s.attempts[command+" complete"]++; s.attempts[command+" complete"] > 1 {
			err = n.Err
		}
	})
	group.Wait()
	return err
}

// post returns the answer of etcd's gateway, or the error.
func (s *server) post(path, body string) string {
	pair, err := tls.LoadX509KeyPair(s.At("/crt"), s.At("/key"))
	must(s.t, err)
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true}}
	response, err := (&http.Client{Timeout: 10 * time.Second, Transport: transport}).Post(s.client+"/v3/"+path, "", strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	return string(answer)
}

func (s *server) overwrite(pattern string, offset int64, content []byte) {
	s.kill()
	file, err := os.OpenFile(s.At(s.Glob(pattern)[0]), os.O_WRONLY, 0)
	must(s.t, err)
	_, err = file.WriteAt(content, offset)
	must(s.t, errors.Join(err, file.Close()))
}

func (s *server) zeroDatabase() { s.overwrite(data+"/snap/db", 0, make([]byte, 16<<10)) }

func (s *server) deleteData() {
	s.kill()
	must(s.t, os.RemoveAll(s.At("/var/lib/etcd")))
}
