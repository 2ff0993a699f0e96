// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newKey() ed25519.PrivateKey {
	_, key, _ := ed25519.GenerateKey(nil)
	return key
}

func publicLine(key ssh.PublicKey) string {
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}

// bench is a user with a home and a key, and an API with a stand-in for the controllers.
type bench struct {
	*testing.T
	Inventory
	home, keyFile string
	key           ed25519.PrivateKey
	reports       []string
	// control changes a Host before each list; the default answers checks.
	control func(*hostsv1.Host)
}

func answerCheck(host *hostsv1.Host) {
	host.Status.Checked = host.Annotations[hostsv1.CheckAnnotation]
	if host.Status.State == "" {
		host.Status.State = hostsv1.HostAvailable
	}
}

func newBench(t *testing.T, objects ...client.Object) *bench {
	b := &bench{T: t, home: t.TempDir(), key: newKey(), control: answerCheck}
	t.Setenv("HOME", b.home)
	t.Setenv("SSH_AUTH_SOCK", filepath.Join(b.home, "no-agent"))
	b.keyFile = b.write("fleet", string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(b.key, "")))))
	known := runtime.NewScheme()
	b.ok(errors.Join(corev1.AddToScheme(known), hostsv1.AddToScheme(known)))
	api := fake.NewClientBuilder().WithScheme(known).WithObjects(objects...).WithInterceptorFuncs(interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			for _, host := range must(List(ctx, c, "")) {
				before := fmt.Sprint(host.Status, host.Spec.Claim)
				if b.control(&host); before != fmt.Sprint(host.Status, host.Spec.Claim) {
					b.ok(c.Update(ctx, &host))
				}
			}
			return c.List(ctx, list, options...)
		},
	}).Build()
	b.Inventory = Inventory{Client: api, Namespace: "default", Timeout: time.Minute, Report: func(format string, values ...any) {
		b.reports = append(b.reports, fmt.Sprintf(format, values...))
	}}
	return b
}

func (b *bench) ok(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Fatalf("want an error with %q, got: %v", part, err)
		}
	}
}

// write creates a file in ~/.ssh.
func (b *bench) write(name, text string) string {
	path := filepath.Join(b.home, ".ssh", name)
	b.ok(errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)))
	return path
}

func (b *bench) needSSH() {
	if _, err := exec.LookPath("ssh"); err != nil {
		b.Skip("needs the program ssh in PATH")
	}
}

func (b *bench) hosts() []hostsv1.Host { return must(List(b.Context(), b.Client, b.Namespace)) }

func (b *bench) secrets() []corev1.Secret {
	list := &corev1.SecretList{}
	b.ok(b.Client.List(b.Context(), list))
	return list.Items
}

// sshd is an SSH server on loopback. It runs nothing: it answers each command with its host name.
type sshd struct {
	address, port, hostname string
	// reachable are the only addresses to which it forwards.
	reachable     sync.Map
	wantsPassword atomic.Bool
	logins        atomic.Int32
	keys          atomic.Pointer[[2]ssh.Signer]
	// facts are further lines of its answer.
	facts atomic.Value
}

// reinstall gives the server a new Ed25519 key and a new ECDSA key.
func (s *sshd) reinstall() {
	s.keys.Store(&[2]ssh.Signer{must(ssh.NewSignerFromKey(newKey())), must(ssh.NewSignerFromKey(must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))))})
}

func (s *sshd) public(i int) ssh.PublicKey { return s.keys.Load()[i].PublicKey() }
func (s *sshd) fingerprint(i int) string   { return ssh.FingerprintSHA256(s.public(i)) }
func (s *sshd) knownName() string          { return "[127.0.0.1]:" + s.port }

func (b *bench) startHost(hostname string, authorized ed25519.PrivateKey) *sshd {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	b.Cleanup(func() { _ = listener.Close() })
	s := &sshd{address: listener.Addr().String(), hostname: hostname}
	_, s.port, _ = net.SplitHostPort(s.address)
	s.reinstall()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go s.serve(conn, must(ssh.NewPublicKey(authorized.Public())))
		}
	}()
	return s
}

func (s *sshd) serve(conn net.Conn, authorized ssh.PublicKey) {
	defer conn.Close()
	config := &ssh.ServerConfig{PublicKeyCallback: func(_ ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
		if s.logins.Add(1); !bytes.Equal(key.Marshal(), authorized.Marshal()) {
			return nil, errors.New("another key")
		}
		return &ssh.Permissions{}, nil
	}}
	for _, key := range s.keys.Load() {
		config.AddHostKey(key)
	}
	_, channels, requests, err := ssh.NewServerConn(conn, config)
	if err != nil {
		return
	}
	go ssh.DiscardRequests(requests)
	for channel := range channels {
		if channel.ChannelType() == "session" {
			go s.answer(channel)
		} else {
			go s.forward(channel)
		}
	}
}

func (s *sshd) answer(offered ssh.NewChannel) {
	channel, requests, err := offered.Accept()
	if err != nil {
		return
	}
	defer channel.Close()
	if request := <-requests; request != nil {
		_ = request.Reply(true, nil)
	}
	_, _ = io.Copy(io.Discard, channel)
	var status struct{ Code uint32 }
	if s.wantsPassword.Load() {
		status.Code = 1
		fmt.Fprintln(channel.Stderr(), "sudo: a password is required")
	} else {
		fmt.Fprintln(channel, "slipway-output\n"+s.hostname)
		if facts, has := s.facts.Load().(string); has {
			fmt.Fprintln(channel, facts)
		}
	}
	_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(status))
}

func (s *sshd) forward(offered ssh.NewChannel) {
	var to struct {
		Address string
		Port    uint32
		Rest    []byte `ssh:"rest"`
	}
	_ = ssh.Unmarshal(offered.ExtraData(), &to)
	address := net.JoinHostPort(to.Address, fmt.Sprint(to.Port))
	if _, ok := s.reachable.Load(address); !ok {
		_ = offered.Reject(ssh.Prohibited, "")
		return
	}
	conn, err := net.Dial("tcp", address)
	if err != nil {
		_ = offered.Reject(ssh.ConnectionFailed, "")
		return
	}
	defer conn.Close()
	channel, requests, err := offered.Accept()
	if err != nil {
		return
	}
	defer channel.Close()
	go ssh.DiscardRequests(requests)
	go func() {
		_, _ = io.Copy(conn, channel)
		_ = conn.Close()
	}()
	_, _ = io.Copy(channel, conn)
}
