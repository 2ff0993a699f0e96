// SPDX-License-Identifier: Apache-2.0

package adopt

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sys/unix"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
)

const (
	binariesVariable = "SLIPWAY_TEST_BINARIES"
	programVariable  = "SLIPWAY_TEST_PROGRAM"
	// managersVariable names the folder with upstream's programs, and moduleVariable that of their Go module.
	managersVariable = "SLIPWAY_TEST_MANAGERS"
	moduleVariable   = "SLIPWAY_TEST_MANAGER_MODULE"

	patience = 4 * time.Minute
)

// server is a management cluster without controllers.
type server struct {
	t                        *testing.T
	folder, home, kubeconfig string
	config                   *rest.Config
	client                   client.Client
}

func startServer(t *testing.T) *server {
	t.Helper()
	if os.Getenv(managersVariable) == "" {
		t.Skipf("run make e2e-adopt, which sets %s", managersVariable)
	}
	log.SetLogger(logr.Discard())
	enableLoopback(t)
	s := &server{t: t, folder: t.ArtifactDir(), home: t.TempDir()}
	cluster, err := standalone.Start(t.Context(), standalone.Options{
		Home: s.home, BinariesDir: os.Getenv(binariesVariable), AuditPolicy: auditlog.PolicyNone, NoControllers: true, Log: logr.Discard(),
	})
	s.must(err)
	t.Cleanup(func() { s.must(cluster.Stop(context.Background())) })
	s.serveServices(cluster.ServiceSocket())
	s.must(cluster.MarkReady()) // it records that no controllers run
	s.kubeconfig, s.config = cluster.KubeconfigPath(), rest.CopyConfig(cluster.AdminConfig())
	s.config.QPS, s.config.WarningHandler = -1, rest.NoWarnings{}
	s.client, err = client.New(s.config, client.Options{})
	s.must(err)
	return s
}

// enableLoopback also makes 10.0.0.0/8 local, so that a process that listens on all addresses answers at the addresses of Services.
func enableLoopback(t *testing.T) {
	t.Helper()
	if all, err := net.Interfaces(); err != nil || len(all) == 0 || all[0].Flags&net.FlagUp != 0 {
		t.Fatalf("the test needs a new network namespace (%v); run make e2e-adopt", err)
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(socket)
	up, _ := unix.NewIfreq("lo") // the names are short enough
	alias, _ := unix.NewIfreq("lo:1")
	up.SetUint16(unix.IFF_UP | unix.IFF_LOOPBACK)
	for _, err := range []error{
		unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, up), alias.SetInet4Addr([]byte{10, 0, 0, 1}), unix.IoctlIfreq(socket, unix.SIOCSIFADDR, alias),
	} {
		if err != nil {
			t.Fatalf("configure loopback: %v", err)
		}
	}
}

func (s *server) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// await waits until the check returns no error.
func (s *server) await(check func() error) {
	s.t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(500 * time.Millisecond) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			s.t.Fatal(err)
		}
		if s.t.Failed() { // a process may have ended
			s.t.Fatal("not waiting any longer, because of the failure above")
		}
	}
}

// command returns a process that does not outlive the test.
func (s *server) command(program string, arguments ...string) *exec.Cmd {
	command := exec.Command(program, arguments...)
	command.Env = []string{"GOGC=" + os.Getenv("GOGC"), "KUBECONFIG=" + s.kubeconfig, "SLIPWAY_HOME=" + filepath.Join(s.folder, "home")}
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return command
}

// slipway fails unless the command ends with this exit code, and prints the text.
func (s *server) slipway(code int, want string, arguments ...string) {
	s.t.Helper()
	command := s.command(os.Getenv(programVariable), arguments...)
	output, err := command.CombinedOutput()
	s.t.Logf("slipway %s\n%s", strings.Join(arguments, " "), output)
	if command.ProcessState.ExitCode() != code || !strings.Contains(string(output), want) {
		s.t.Fatalf("got %v, want exit code %d and %q", err, code, want)
	}
}

func (s *server) read(path string) string {
	s.t.Helper()
	text, err := os.ReadFile(path)
	s.must(err)
	return string(text)
}

func (s *server) parse(text string) (objects []*unstructured.Unstructured) {
	s.t.Helper()
	for document := range strings.SplitSeq(text, "\n---\n") {
		object := &unstructured.Unstructured{}
		s.must(yaml.Unmarshal([]byte(document), object))
		objects = append(objects, object)
	}
	return objects
}

// apply repeats each request until the kind is served and its webhook answers.
func (s *server) apply(objects ...*unstructured.Unstructured) {
	s.t.Helper()
	for _, object := range objects {
		s.await(func() error {
			if namespaced, err := s.client.IsObjectNamespaced(object); err == nil && namespaced && object.GetNamespace() == "" {
				object.SetNamespace("default")
			}
			return s.client.Apply(s.t.Context(), client.ApplyConfigurationFromUnstructured(object.DeepCopy()), client.FieldOwner("user"), client.ForceOwnership)
		})
	}
}

func (s *server) list(apiVersion, kind string, options ...client.ListOption) []unstructured.Unstructured {
	s.t.Helper()
	list := &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": apiVersion, "kind": kind + "List"}}
	if err := s.client.List(s.t.Context(), list, options...); err != nil {
		s.t.Fatal(fmt.Errorf("list %s: %w", kind, err))
	}
	return list.Items
}
