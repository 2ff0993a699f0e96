// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	dockerclient "github.com/moby/moby/client"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/testhosts"
)

// managementCluster is the management cluster of one test.
type managementCluster struct {
	// t is the running step, and test the whole test.
	t, test *testing.T
	home    string
	id      string
	// leftovers is the data directory by which slipway reset finds its containers.
	leftovers string
	// env has further variables for commands.
	env []string
	// proxy, if set, leads to the workload clusters.
	proxy string
	// upFlags are further flags for startForeground.
	upFlags []string
	api     client.Client
	// docker finds the containers of machines; engine is the client of the container engine itself.
	docker *containers.Client
	engine *dockerclient.Client
	// process is the slipway up that this test runs in the foreground; nil if there is none.
	process *exec.Cmd
	exited  chan error
	// volumes are all volumes that containers were seen to use.
	volumes nameSet
	// hosts are the machines of its clusters by name; nil if they are on Docker.
	hosts map[string]*testhosts.Host
}

// newManagementCluster prepares a data directory and starts nothing. At its end the test removes everything, and fails if
// the container engine still has resources of the management cluster.
func newManagementCluster(t *testing.T) *managementCluster {
	t.Helper()
	skipUnlessEnabled(t)
	m := &managementCluster{t: t, test: t, home: newHome(t)}
	m.leftovers = m.home
	engine, err := dockerclient.New(dockerclient.FromEnv)
	if err != nil {
		t.Fatal(err)
	}
	m.engine = engine
	managementClusters.Store(m, nil)
	t.Cleanup(m.cleanUp)
	return m
}

// startManagementCluster starts a management cluster in the background.
func startManagementCluster(t *testing.T) *managementCluster {
	t.Helper()
	m := newManagementCluster(t)
	m.mustSlipway("up", "--detach", "--kubernetes-version", version)
	m.connect()
	return m
}

// connect creates the clients once.
func (m *managementCluster) connect() {
	m.t.Helper()
	if m.api != nil {
		return
	}
	state := m.state()
	if !state.Ready || state.ManagementClusterID == "" {
		m.t.Fatalf("the management cluster is not ready: %+v", state)
	}
	m.connectTo(state.Kubeconfig, state.ManagementClusterID)
}

// connectTo creates the clients. If the id is empty, it reads the id from the cluster.
func (m *managementCluster) connectTo(kubeconfig, id string) {
	m.t.Helper()
	m.api = newClient(m.t, kubeconfig)
	if id == "" {
		namespace := &corev1.Namespace{}
		if err := m.api.Get(m.t.Context(), client.ObjectKey{Name: "kube-system"}, namespace); err != nil {
			m.t.Fatal(err)
		}
		id = string(namespace.UID)
		m.leftovers = recordID(m.test, id)
	}
	m.id = id
	docker, err := containers.New(m.t.Context(), containers.Options{ManagementID: m.id, Isolated: true, Logger: logr.Discard()})
	if err != nil {
		m.t.Fatal(err)
	}
	m.docker = docker
}

func newClient(t *testing.T, kubeconfig string) client.Client {
	t.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	config.QPS, config.Timeout = -1, 15*time.Second
	types := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		scheme.AddToScheme, clusterv1.AddToScheme, bootstrapv1.AddToScheme, controlplanev1.AddToScheme, addonsv1.AddToScheme, infrav1.AddToScheme,
		hostsv1.AddToScheme,
		maintenancev1.AddToScheme, configv1.AddToScheme, storagev1.AddToScheme,
	} {
		if err := add(types); err != nil {
			t.Fatal(err)
		}
	}
	c, err := client.New(config, client.Options{Scheme: types})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// result is the result of a command.
type result struct {
	stdout, stderr string
	exitCode       int
}

func (r result) String() string {
	return fmt.Sprintf("exit code %d\n%s%s", r.exitCode, r.stdout, r.stderr)
}

func (m *managementCluster) slipway(arguments ...string) result {
	m.t.Helper()
	return m.run(nil, "", slipwayPath, arguments...)
}

// mustSlipway returns the standard output, and fails the test if the command fails.
func (m *managementCluster) mustSlipway(arguments ...string) string {
	m.t.Helper()
	got := m.slipway(arguments...)
	if got.exitCode != 0 {
		m.t.Fatalf("slipway %s: %s", strings.Join(arguments, " "), got)
	}
	return got.stdout
}

// kubectl runs kubectl on the management cluster.
func (m *managementCluster) kubectl(stdin string, arguments ...string) result {
	m.t.Helper()
	arguments = append([]string{"--kubeconfig", filepath.Join(m.home, "kubeconfig")}, arguments...)
	return m.run(nil, stdin, filepath.Join(binariesDir, "kubectl"), arguments...)
}

func (m *managementCluster) mustKubectl(stdin string, arguments ...string) {
	m.t.Helper()
	if got := m.kubectl(stdin, arguments...); got.exitCode != 0 {
		m.t.Fatalf("kubectl %s: %s", strings.Join(arguments, " "), got)
	}
}

func (m *managementCluster) run(extraEnv []string, stdin, program string, arguments ...string) result {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Minute)
	defer cancel()
	command := exec.CommandContext(ctx, program, arguments...)
	var stdout, stderr bytes.Buffer
	command.Env, command.Stdin = slices.Concat(commandEnv(m.home), m.env, extraEnv), strings.NewReader(stdin)
	command.Stdout, command.Stderr = &stdout, &stderr
	err := command.Run()
	if err != nil && command.ProcessState == nil {
		m.t.Fatalf("run %s: %v", program, err)
	}
	return result{stdout: stdout.String(), stderr: stderr.String(), exitCode: command.ProcessState.ExitCode()}
}

func (m *managementCluster) state() standalone.State {
	m.t.Helper()
	state, err := standalone.Status(context.Background(), m.home)
	if err != nil {
		m.t.Fatal(err)
	}
	return state
}

// foregroundLog returns the output of startForeground.
func (m *managementCluster) foregroundLog() string { return m.home + "-e2e.log" }

// startInForeground starts a management cluster whose process the test can kill.
func startInForeground(t *testing.T) *managementCluster {
	t.Helper()
	m := newManagementCluster(t)
	m.startForeground()
	m.waitUntilReady()
	return m
}

// startForeground starts slipway up as a child process, and returns immediately.
func (m *managementCluster) startForeground() {
	m.t.Helper()
	log, err := os.OpenFile(m.foregroundLog(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		m.t.Fatal(err)
	}
	defer log.Close()
	command := exec.Command(slipwayPath, append([]string{"up", "--verbose", "--kubernetes-version", version}, m.upFlags...)...)
	command.Env, command.Stdout, command.Stderr = commandEnv(m.home), log, log
	if err := command.Start(); err != nil {
		m.t.Fatal(err)
	}
	m.process, m.exited = command, make(chan error, 1)
	go func(exited chan<- error) { exited <- command.Wait() }(m.exited)
}

// waitUntilReady waits for the management cluster of startForeground.
func (m *managementCluster) waitUntilReady() {
	m.t.Helper()
	eventually(m.t, creationTimeout, "the management cluster is ready", func() string {
		select {
		case err := <-m.exited:
			m.t.Fatalf("slipway up ended: %v\n%s", err, tail(m.foregroundLog(), 15))
		default:
		}
		state := m.state()
		if state.Ready && state.Healthy && state.PID == m.process.Process.Pid {
			return ""
		}
		return fmt.Sprintf("ready %t, healthy %t, %s", state.Ready, state.Healthy, state.Message)
	})
	m.connect()
}

// kill sends SIGKILL to the process of startForeground.
func (m *managementCluster) kill() {
	m.t.Helper()
	if err := m.process.Process.Signal(syscall.SIGKILL); err != nil && !errors.Is(err, os.ErrProcessDone) {
		m.t.Fatal(err)
	}
	<-m.exited
	m.process = nil
}

// logDiagnostics prints the state after a failure.
func (m *managementCluster) logDiagnostics() {
	if state := m.state(); state.Running {
		m.t.Logf("clusters: %s", m.slipway("get", "clusters", "-A"))
		if m.api != nil {
			list := &clusterv1.ClusterList{}
			_ = m.api.List(context.Background(), list)
			for _, cluster := range list.Items {
				m.t.Logf("describe %s: %s", cluster.Name, m.slipway("describe", "cluster", cluster.Name, "-n", cluster.Namespace))
			}
		}
	} else {
		text, _ := json.Marshal(state)
		m.t.Logf("state: %s", text)
	}
	for _, log := range []string{m.logPath(), m.foregroundLog()} {
		if text := tail(log, 60); text != "" {
			m.t.Logf("end of %s:\n%s", log, text)
		}
	}
}

// logPath returns the log of a management cluster that runs in the background.
func (m *managementCluster) logPath() string { return filepath.Join(m.home, "logs", "slipway.log") }

func tail(path string, lines int) string {
	content, err := os.ReadFile(path)
	if err != nil {
		return ""
	}
	all := strings.Split(strings.TrimRight(string(content), "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}
