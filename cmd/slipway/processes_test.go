// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/internal/charts/helmchild"
	"github.com/slipway-project/slipway/internal/engine/shards"
	"github.com/slipway-project/slipway/internal/management/standalone"
)

const (
	// argumentsVariable makes the test binary run slipway with these arguments.
	argumentsVariable = "SLIPWAY_TEST_AS_SLIPWAY"
	// programVariable makes it run slipway with its own arguments, also in the background process of slipway up.
	programVariable = "SLIPWAY_TEST_IS_SLIPWAY"
)

// TestMain can run slipway itself, for tests that need other processes.
func TestMain(m *testing.M) {
	helmchild.RunIfChild()
	if os.Getenv(programVariable) != "" {
		main()
	}
	if arguments := os.Getenv(argumentsVariable); arguments != "" {
		os.Args = append([]string{"slipway"}, strings.Fields(arguments)...)
		addDefect()
		main()
		return
	}
	log.SetLogger(logr.Discard())
	os.Exit(sharedServer.Run(m, 4))
}

// controllerProcess runs the controllers with --share.
type controllerProcess struct {
	command *exec.Cmd
	// output is the path of its log.
	output     string
	credential string
}

func (m *controllerProcess) readOutput() string {
	text, err := os.ReadFile(m.output)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// sharingProcesses share the clusters of one management cluster.
type sharingProcesses struct {
	*testing.T
	server  *standalone.ManagementCluster
	client  client.Client
	running []*controllerProcess
	// credentials has all processes, including stopped ones.
	credentials map[string]bool
	events      []processEvent
}

// newProcesses has no running process yet.
func newProcesses(t *testing.T, server *standalone.ManagementCluster) *sharingProcesses {
	t.Helper()
	return &sharingProcesses{T: t, server: server, client: newTestClient(t, server.AdminConfig()), credentials: map[string]bool{}}
}

func (p *sharingProcesses) inNamespace(namespace string) *testManagement {
	return &testManagement{T: p.T, client: p.client, namespace: namespace}
}

// newToken creates a token for a service account, and returns its id in the audit log.
func (p *sharingProcesses) newToken(account string) (token, credential string) {
	p.Helper()
	request := &authenticationv1.TokenRequest{}
	of := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: account}}
	if err := p.client.SubResource("token").Create(p.Context(), of, request); err != nil {
		p.Fatal(err)
	}
	token = request.Status.Token
	parts := strings.Split(token, ".")
	claims, err := base64.RawURLEncoding.DecodeString(parts[min(1, len(parts)-1)])
	if err != nil {
		p.Fatal(err)
	}
	var id struct{ JTI string }
	if err := json.Unmarshal(claims, &id); err != nil || id.JTI == "" {
		p.Fatalf("the token has no id: %v", err)
	}
	return token, "JTI=" + id.JTI
}

// start runs another process that shares the clusters, with additional arguments.
func (p *sharingProcesses) start(arguments ...string) *controllerProcess {
	p.Helper()
	return p.startController("controllers --share --in-memory-clusters", arguments...)
}

// startController runs a command with the token of the controllers.
func (p *sharingProcesses) startController(command string, arguments ...string) *controllerProcess {
	p.Helper()
	token, credential := p.newToken(roleName)
	folder := p.TempDir()
	kubeconfig := filepath.Join(folder, "kubeconfig")
	if err := clientcmd.WriteToFile(clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{"c": {Server: p.server.AdminConfig().Host, CertificateAuthority: p.server.AdminConfig().CAFile}},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{"c": {Token: token}},
		Contexts:       map[string]*clientcmdapi.Context{"c": {Cluster: "c", AuthInfo: "c"}},
		CurrentContext: "c",
	}, kubeconfig); err != nil {
		p.Fatal(err)
	}
	m := &controllerProcess{command: exec.Command(os.Args[0]), output: filepath.Join(folder, "output"), credential: credential}
	output, err := os.Create(m.output)
	if err != nil {
		p.Fatal(err)
	}
	defer output.Close()
	arguments = append([]string{command, "--kubeconfig", kubeconfig}, arguments...)
	m.command.Env = append(os.Environ(), argumentsVariable+"="+strings.Join(arguments, " "),
		"SLIPWAY_HOME="+filepath.Join(folder, "home"), "DOCKER_HOST=unix://"+filepath.Join(folder, "none.sock"))
	m.command.Stdout, m.command.Stderr = output, output
	if err := m.command.Start(); err != nil {
		p.Fatal(err)
	}
	p.Cleanup(func() {
		m.kill()
		if p.Failed() {
			log := m.readOutput()
			p.Logf("last output of %s:\n%s", m.credential, log[max(len(log)-4000, 0):])
		}
	})
	p.running = append(p.running, m)
	p.credentials[credential] = true
	return m
}

func (m *controllerProcess) kill() {
	_ = m.command.Process.Kill() // it may have ended
	_ = m.command.Wait()
}

// kill kills a process and starts another one.
func (p *sharingProcesses) kill(which int) {
	p.Helper()
	m := p.running[which]
	p.events = append(p.events, processEvent{time.Now(), m.credential, false})
	m.kill()
	p.running = slices.Delete(p.running, which, which+1)
	p.start()
}

// stop stops a process gracefully, returns the number of shards that it did not release, and starts another one.
func (p *sharingProcesses) stop(which int) (left int) {
	p.Helper()
	m := p.running[which]
	p.signal(m, syscall.SIGTERM)
	_ = m.command.Wait() // the exit code is checked below
	if code := m.command.ProcessState.ExitCode(); code != 0 {
		p.Errorf("a stopped process ended with exit code %d", code)
	}
	names := p.shardNamesOf(m)
	for name, has := range p.shardsByHolder() {
		if slices.Contains(names, name) {
			left += has
		}
	}
	p.events = append(p.events, processEvent{time.Now(), m.credential, false})
	p.running = slices.Delete(p.running, which, which+1)
	p.start()
	return left
}

// pause suspends a process while meanwhile runs. has returns the number of its shards.
func (p *sharingProcesses) pause(which int, meanwhile func(has func() int)) {
	p.Helper()
	m := p.running[which]
	names := p.shardNamesOf(m)
	p.signal(m, syscall.SIGSTOP)
	p.events = append(p.events, processEvent{time.Now(), m.credential, false})
	meanwhile(func() (count int) {
		for name, has := range p.shardsByHolder() {
			if slices.Contains(names, name) {
				count += has
			}
		}
		return count
	})
	p.events = append(p.events, processEvent{time.Now(), m.credential, true})
	p.signal(m, syscall.SIGCONT)
}

func (p *sharingProcesses) signal(m *controllerProcess, signal syscall.Signal) {
	p.Helper()
	if err := m.command.Process.Signal(signal); err != nil {
		p.Fatalf("a process ended by itself: %v\n%s", err, m.readOutput())
	}
}

// shardNamesOf returns the names that a process used in the table of shards, from its log.
func (p *sharingProcesses) shardNamesOf(m *controllerProcess) (names []string) {
	for line := range strings.Lines(m.readOutput()) {
		if _, after, found := strings.Cut(line, " as="); found {
			names = append(names, strings.Fields(after)[0])
		}
	}
	return names
}

// holderOf returns the index of the process that holds a cluster.
func (p *sharingProcesses) holderOf(cluster string) (which int) {
	p.Helper()
	table := newTable()
	if err := p.client.Get(p.Context(), client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: shards.TableName(roleName)}, table); err != nil {
		p.Fatal(err)
	}
	_, holder, _ := strings.Cut(table.Data[strconv.Itoa(shards.ForCluster("default", cluster))], ".")
	return max(0, slices.IndexFunc(p.running, func(m *controllerProcess) bool { return slices.Contains(p.shardNamesOf(m), holder) }))
}

func newTable() *corev1.ConfigMap { return &corev1.ConfigMap{} }

// shardsByHolder counts the shards of each process.
func (p *sharingProcesses) shardsByHolder() map[string]int {
	table, holders := newTable(), map[string]int{}
	if err := p.client.Get(p.Context(), client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: shards.TableName(roleName)}, table); err != nil {
		return nil
	}
	for _, grant := range table.Data {
		_, holder, _ := strings.Cut(grant, ".")
		holders[holder]++
	}
	return holders
}

// sharingProblem returns why the shards are not distributed over exactly the running processes; empty if they are.
func (p *sharingProcesses) sharingProblem() string {
	holders := p.shardsByHolder()
	for _, m := range p.running {
		names := p.shardNamesOf(m)
		if len(names) == 0 || holders[names[len(names)-1]] == 0 {
			return fmt.Sprintf("%v has no shards; holders: %v", names, holders)
		}
	}
	if len(holders) != len(p.running) {
		return fmt.Sprintf("shard holders: %v", holders)
	}
	return ""
}
