// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"context"
	"errors"
	"flag"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// childVariable is set in the process that runs a spec. Ginkgo runs only one suite in a process.
const childVariable = "SLIPWAY_TEST_SPEC_PROCESS"

var (
	rehearse = flag.Bool("rehearse", false, "use machines in memory instead of containers")
	keep     = flag.Bool("keep", false, "leave the management cluster of a failed or interrupted test running")

	program     = os.Getenv("SLIPWAY_TEST_PROGRAM")
	kubectl     = filepath.Join(os.Getenv("SLIPWAY_TEST_BINARIES"), "kubectl")
	version     = os.Getenv("SLIPWAY_E2E_VERSION")
	fromVersion = os.Getenv("SLIPWAY_E2E_FROM_VERSION")
	// moduleDir is the folder of the module sigs.k8s.io/cluster-api/test.
	moduleDir = os.Getenv("SLIPWAY_TEST_SPECS_MODULE")

	// interruption ends with a signal, after which the tests remove their clusters.
	interruption context.Context
)

func TestMain(m *testing.M) {
	var stop func()
	interruption, stop = signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	m.Run()
}

// needs describes the surroundings of a spec.
type needs struct {
	containers bool
	// extension installs Cluster API's test extension. Specs create their own ExtensionConfig.
	extension bool
	// likeClusterAPI adds ClusterSettings with that behavior to each template.
	likeClusterAPI bool
	// variables replace the values in Cluster API's config/docker.yaml.
	variables map[string]string
	// up has further flags of slipway up.
	up []string
	// timeout limits each wait whose length a spec lets us choose.
	timeout time.Duration
	// edit changes an object of a template or class, before variables are expanded. The file's name has no extension.
	edit func(file string, object *unstructured.Unstructured)
}

// run starts a management cluster, and repeats the calling test in a child process. There, describe declares the spec.
func run(t *testing.T, n needs, describe func(*suite)) {
	if moduleDir == "" {
		t.Skip("runs a spec of Cluster API: run make e2e-upstream")
	}
	m := newManagement(t, n)
	if os.Getenv(childVariable) != "" {
		runSpec(t, m, n, describe)
		return
	}
	t.Parallel()
	must(t, interruption.Err())
	m.start(t, n)

	log, err := os.Create(filepath.Join(m.artifacts, "spec.log"))
	must(t, err)
	defer log.Close()
	t.Logf("follow it in %s", log.Name())
	child := exec.CommandContext(interruption, "/proc/self/exe", "-test.run=^"+t.Name()+"$", "-ginkgo.v", "-ginkgo.no-color")
	if *rehearse {
		child.Args = append(child.Args, "-rehearse")
	}
	// The framework leaves kubeconfigs in TMPDIR, and calls kubectl.
	child.Env = append(m.environment(), childVariable+"=1", "TMPDIR="+t.TempDir(), "PATH="+filepath.Dir(kubectl)+":"+os.Getenv("PATH"))
	child.Stdout, child.Stderr = log, log
	child.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	if err := child.Run(); err != nil {
		t.Errorf("%v\n%s", err, lastLines(log.Name(), 50))
	}
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func lastLines(path string, count int) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-count):], "\n")
}
