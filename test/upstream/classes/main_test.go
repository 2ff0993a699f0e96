// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/go-logr/logr"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
)

const (
	// binariesVariable names the folder with etcd and the Kubernetes binaries.
	binariesVariable = "SLIPWAY_TEST_BINARIES"
	// managerVariable names upstream's program, and moduleVariable the folder of its Go module.
	managerVariable = "SLIPWAY_TEST_MANAGER"
	moduleVariable  = "SLIPWAY_TEST_MANAGER_MODULE"
	// extensionVariable names the program of ../manager.
	extensionVariable = "SLIPWAY_TEST_EXTENSION"
	// isolatedVariable marks the process in the network namespace.
	isolatedVariable = "SLIPWAY_TEST_ISOLATED"
)

// The servers are shared by all tests; nil without the manager.
var (
	theirServer *upstreamServer
	ourServer   *slipwayServer
)

func TestMain(m *testing.M) {
	log.SetLogger(logr.Discard())
	run := runWithServers
	switch {
	case os.Getenv(managerVariable) == "":
		os.Exit(m.Run())
	case os.Getenv(isolatedVariable) == "":
		run = runIsolated
	}
	code, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// runIsolated runs this program again in a new network namespace. The user namespace allows that without root.
func runIsolated(*testing.M) (int, error) {
	runtime.LockOSThread() // the end of the thread sends Pdeathsig
	command := exec.Command("/proc/self/exe", os.Args[1:]...)
	command.Env, command.Stdout, command.Stderr = append(os.Environ(), isolatedVariable+"=1"), os.Stdout, os.Stderr
	command.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}, GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	if err := command.Start(); err != nil {
		return 0, fmt.Errorf("create a network namespace: %w; allow user namespaces, or run as root", err)
	}
	_ = command.Wait() // the process has printed its errors
	return command.ProcessState.ExitCode(), nil
}

func enableLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP | unix.IFF_LOOPBACK)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request)
}

func runWithServers(m *testing.M) (code int, err error) {
	if err := enableLoopback(); err != nil {
		return 0, fmt.Errorf("enable loopback: %w; allow user namespaces, or run as root", err)
	}
	folder, err := os.MkdirTemp("", "slipway-classes-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(folder)
	theirServer, ourServer = &upstreamServer{port: "9443"}, &slipwayServer{}
	defer func() { err = errors.Join(err, theirServer.stop(), ourServer.stop()) }()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var starts errgroup.Group
	starts.Go(func() error { return theirServer.start(ctx, filepath.Join(folder, "upstream")) })
	starts.Go(func() error { return ourServer.start(ctx, filepath.Join(folder, "slipway")) })
	if err := starts.Wait(); err != nil {
		return 0, err
	}
	return m.Run(), nil
}

// apiServer is a kube-apiserver with etcd and the garbage collector.
type apiServer struct {
	cluster *standalone.ManagementCluster
	config  *rest.Config
	client  client.WithWatch
}

// start installs the objects, and the CRDs of the providers' kinds.
func (s *apiServer) start(ctx context.Context, options standalone.Options) (err error) {
	options.BinariesDir, options.AuditPolicy, options.Log = os.Getenv(binariesVariable), auditlog.PolicyNone, logr.Discard()
	options.Objects = append(providerCRDs(), options.Objects...)
	if s.cluster, err = standalone.Start(ctx, options); err != nil {
		return err
	}
	s.config = rest.CopyConfig(s.cluster.AdminConfig())
	s.config.QPS, s.config.WarningHandler, s.config.DisableCompression = -1, rest.NoWarnings{}, true
	s.client, err = client.NewWithWatch(s.config, client.Options{})
	return err
}

func (s *apiServer) stop() error {
	if s.cluster == nil {
		return nil
	}
	return s.cluster.Stop(context.Background())
}

func requireServers(t *testing.T) {
	t.Helper()
	if theirServer == nil {
		t.Skipf("run make compare-classes, which sets %s", managerVariable)
	}
}
