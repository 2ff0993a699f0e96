// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/sshtest"
)

// patient has limits that no test reaches.
var patient = timing{dial: time.Hour, keepalive: time.Hour, silence: time.Hour, idle: time.Hour}

func newPool(t *testing.T, limits timing) *Pool {
	pool := NewPool()
	pool.timing = limits
	t.Cleanup(pool.Close)
	return pool
}

func account(server *sshtest.Server) Server {
	return Server{Address: server.Address, Port: server.Port, User: "admin", HostKey: server.HostKey, PrivateKey: server.UserKey.Private}
}

func start(t *testing.T, options sshtest.Options) (*sshtest.Server, Node) {
	server := sshtest.Start(t, options)
	return server, newPool(t, patient).Node(Target{Server: account(server)})
}

func ping(t *testing.T, node Node) error {
	_, _, _, err := node.Exec(t.Context(), []string{"true"}, nil)
	return err
}

func mustPing(t *testing.T, node Node) {
	t.Helper()
	if err := ping(t, node); err != nil {
		t.Fatal(err)
	}
}

func wantProblem(t *testing.T, err error, reason string, parts ...string) {
	t.Helper()
	var problem *hosts.Problem
	if !errors.As(err, &problem) || problem.Reason != reason || problem.Remedy == "" {
		t.Fatalf("got %#v, want a problem %s with a remedy", err, reason)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q lacks %q", err, part)
		}
	}
	if strings.Contains(err.Error(), "PRIVATE KEY") || strings.Contains(err.Error(), "b3BlbnNzaC1rZXk") {
		t.Errorf("%q quotes a private key", err)
	}
}

// An argument cannot contain the byte 0, so that separates them in the output.
func TestArgumentsArriveUnchanged(t *testing.T) {
	for _, shell := range []string{"sh", "bash", "zsh", "fish", "tcsh"} {
		path, err := exec.LookPath(shell)
		if err != nil {
			continue
		}
		t.Run(shell, func(t *testing.T) {
			server, node := start(t, sshtest.Options{Shell: path, Env: []string{"HOME=" + t.TempDir()}})
			random, trace := rand.New(rand.NewPCG(1, 2)), filepath.Join(t.TempDir(), "interpreted")
			arguments := []string{"", " ", "\n", "a\n\n", ".", "-n", "*", "~", "!!", `\c`, `'`, `"`, "$HOME", "$(touch " + trace + ")", "; touch " + trace, begin + "\n"}
			for _, size := range append(random.Perm(20), 58, 20_000) {
				argument := make([]byte, size)
				for i := range argument {
					argument[i] = byte(1 + random.IntN(255))
				}
				arguments = append(arguments, string(argument))
			}
			stdout, stderr, code, err := node.Exec(t.Context(), append([]string{"printf", `%s\0`}, arguments...), nil)
			if got := strings.Split(string(stdout), "\x00"); err != nil || code != 0 || !slices.Equal(got, append(arguments, "")) {
				t.Errorf("got %.60q with exit code %d, %q, %v", got, code, stderr, err)
			}
			if _, err := os.Stat(trace); err == nil {
				t.Error("a shell ran an argument")
			}
			if got := server.Commands(); !slices.Equal(got, []string{sudo + launcher}) {
				t.Errorf("the command lines are %q", got)
			}
		})
	}
}

func TestInputOutputAndExitCode(t *testing.T) {
	_, node := start(t, sshtest.Options{Noise: "Welcome!\nstdin: is not a tty"})
	input := bytes.Repeat([]byte("\x00\xff\n line"), 50_000)
	stdout, stderr, code, err := node.Exec(t.Context(), []string{"sh", "-c", "cat; echo $SSH_CONNECTION $LC_ALL $PWD >&2; exit 7"}, bytes.NewReader(input))
	if err != nil || code != 7 || !bytes.Equal(stdout, input) || !bytes.HasSuffix(stderr, []byte("127.0.0.1 50000 127.0.0.1 22 C /\n")) {
		t.Errorf("got %d bytes, %q, exit code %d, %v", len(stdout), stderr, code, err)
	}
	// A refused upload reads nothing of its input.
	if _, _, code, err := node.Exec(t.Context(), []string{"sh", "-c", "exit 70"}, bytes.NewReader(make([]byte, 8<<20))); err != nil || code != 70 {
		t.Errorf("got exit code %d, %v", code, err)
	}
}

func TestOutputIsLimited(t *testing.T) {
	_, node := start(t, sshtest.Options{})
	stdout, stderr, code, err := node.Exec(t.Context(), []string{"sh", "-c", "head -c 3000000 /dev/zero; head -c 3000000 /dev/zero >&2"}, nil)
	if err != nil || code != 0 || len(stdout) != maxOutput || len(stderr) != maxOutput {
		t.Errorf("got %d and %d bytes, exit code %d, %v", len(stdout), len(stderr), code, err)
	}
}

func TestRootNeedsNoSudo(t *testing.T) {
	server := sshtest.Start(t, sshtest.Options{SudoError: "sh: 1: /usr/bin/sudo: not found"})
	root := account(server)
	root.User = "root"
	mustPing(t, newPool(t, patient).Node(Target{Server: root}))
}

func TestRefusalsOfSudo(t *testing.T) {
	for refusal, want := range map[string]string{
		"sudo: a password is required":                               "admin ALL=(ALL) NOPASSWD: ALL",
		"sudo-rs: interactive authentication is required":            "NOPASSWD",
		"sudo: I'm sorry admin. I'm afraid I can't do that":          "refuses this user",
		"\x1b[31msudo: Ein Passwort ist notwendig":                   "NOPASSWD",
		"admin is not in the sudoers file.":                          "NOPASSWD",
		"Sorry, user admin is not allowed to execute '/bin/sh' on a": "NOPASSWD",
		"sudo: sorry, you must have a tty to run sudo":               "Defaults:admin !requiretty",
		"sh: 1: /usr/bin/sudo: not found":                            "install sudo, or log in as root",
	} {
		_, node := start(t, sshtest.Options{SudoError: refusal, Noise: "mesg: ttyname failed\n"})
		wantProblem(t, ping(t, node), hostsv1.SudoFailedReason, want)
	}
}

func TestAccountWithoutShell(t *testing.T) {
	_, node := start(t, sshtest.Options{Shell: "/bin/false", Noise: "This account is currently not available.\n"})
	wantProblem(t, ping(t, node), hostsv1.LoginFailedReason, "not available", "check the user's shell")
}

// whileRunning runs a command that never ends, calls fault when it has started, and returns its error.
func whileRunning(ctx context.Context, t *testing.T, node Node, fault func()) error {
	t.Helper()
	input, writer := io.Pipe()
	defer writer.Close()
	started, result := filepath.Join(t.TempDir(), "started"), make(chan error, 1)
	go func() {
		_, _, _, err := node.Exec(ctx, []string{"sh", "-c", `: > "$0"; exec cat`, started}, input)
		result <- err
	}()
	eventually.True(t, "the command starts", func() bool {
		_, err := os.Stat(started)
		return err == nil || len(result) > 0
	})
	fault()
	eventually.True(t, "the command ends", func() bool { return len(result) > 0 })
	return <-result
}

func TestCancellationKeepsTheConnection(t *testing.T) {
	server, node := start(t, sshtest.Options{})
	ctx, cancel := context.WithCancel(t.Context())
	if err := whileRunning(ctx, t, node, cancel); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if mustPing(t, node); server.Logins.Load() != 1 {
		t.Errorf("%d logins", server.Logins.Load())
	}
}

func TestLostCommandIsNotRepeated(t *testing.T) {
	server, node := start(t, sshtest.Options{})
	wantProblem(t, whileRunning(t.Context(), t, node, server.Drop), hostsv1.HostUnreachableReason, "was lost")
	if count := len(server.Commands()); count != 1 {
		t.Errorf("the command was sent %d times", count)
	}
	mustPing(t, node)
}

func TestMaxSessions(t *testing.T) {
	_, node := start(t, sshtest.Options{MaxSessions: new(int32(1))})
	if _, _, err := node.newSession(t.Context()); err != nil {
		t.Fatal(err)
	}
	mustPing(t, node)

	server, node := start(t, sshtest.Options{MaxSessions: new(int32(0))})
	if wantProblem(t, ping(t, node), hostsv1.LoginFailedReason, "MaxSessions"); server.Logins.Load() != 1 {
		t.Errorf("%d logins at a server without sessions", server.Logins.Load())
	}
}
