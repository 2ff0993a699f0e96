// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/testhosts"
)

const enableVariable = "SLIPWAY_TEST_E2E"

// Timeouts end a test that hangs. None of them is a claim about speed: benchmarks measure that.
const (
	creationTimeout = 8 * time.Minute
	deletionTimeout = 4 * time.Minute
	// reportTimeout bounds the time until a command or a condition reports a problem.
	reportTimeout = 2 * time.Minute
)

var (
	// repoRoot is the root of the repository.
	repoRoot string
	// slipwayPath is the binary under test.
	slipwayPath string
	// binariesDir contains kubectl of the tested Kubernetes version.
	binariesDir string
	version     = envOr("SLIPWAY_E2E_VERSION", catalog.PinnedVersions()[0])
)

func envOr(name, defaultValue string) string {
	if value := os.Getenv(name); value != "" {
		return value
	}
	return defaultValue
}

func TestMain(m *testing.M) {
	if os.Getenv(enableVariable) == "" {
		os.Exit(m.Run())
	}
	ctrllog.SetLogger(logr.Discard())
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	dir, err := os.MkdirTemp("", "slipway-e2e-")
	if err == nil {
		defer os.RemoveAll(dir)
		err = buildBinaries(dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	cleanUpOnSignal()
	return m.Run()
}

// buildBinaries builds slipway, which then builds or finds the Kubernetes binaries.
func buildBinaries(dir string) (err error) {
	if repoRoot, err = filepath.Abs("../.."); err != nil {
		return err
	}
	if slipwayPath, err = programs.Slipway(dir); err != nil {
		return err
	}
	find := exec.Command(slipwayPath, "image", "binaries", "--kubernetes-version", version)
	find.Env, find.Stderr = commandEnv(""), os.Stderr
	output, err := find.Output()
	if err != nil {
		return fmt.Errorf("find binaries: %w", err)
	}
	binariesDir = strings.TrimSpace(string(output))
	return nil
}

// commandEnv returns the environment of slipway and kubectl.
func commandEnv(home string) []string {
	inherited := slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "KUBECONFIG=") })
	return append(inherited, "SLIPWAY_HOME="+home, "SLIPWAY_SOURCE="+repoRoot, containers.IsolatedVariable+"=true")
}

// managementClusters and hostNetworks belong to the running tests.
var managementClusters, hostNetworks sync.Map

// cleanUpOnSignal removes the clusters of interrupted tests.
func cleanUpOnSignal() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		received := <-signals
		fmt.Fprintf(os.Stderr, "%s: stopping\n", received)
		managementClusters.Range(func(m, _ any) bool {
			if err := m.(*managementCluster).removeResources(); err != nil {
				fmt.Fprintln(os.Stderr, err)
			}
			return true
		})
		hostNetworks.Range(func(network, _ any) bool {
			if err := network.(*testhosts.Network).Remove(); err != nil {
				fmt.Fprintln(os.Stderr, err)
			}
			return true
		})
		os.Exit(1)
	}()
}

func skipUnlessEnabled(t *testing.T) {
	t.Helper()
	if os.Getenv(enableVariable) == "" {
		t.Skip("creates containers: run make e2e")
	}
}

// eventually polls until problem returns an empty string, and otherwise fails with the last problem.
func eventually(t *testing.T, timeout time.Duration, goal string, problem func() string) {
	t.Helper()
	start := time.Now()
	var last string
	for deadline := start.Add(timeout); ; time.Sleep(250 * time.Millisecond) {
		attempt := time.Now()
		if last = problem(); last == "" {
			logf(t, "%s: after %.1f s", goal, time.Since(start).Seconds())
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within %s: %s", goal, timeout, last)
		}
		// Attempts that run kubectl would otherwise take a core from the work that they wait for.
		time.Sleep(min(2*time.Since(attempt), time.Since(start)/10, time.Second))
	}
}

// logf logs for a helper function. The log has the position of this line, by which hack/checks separates it from assertions.
func logf(t *testing.T, format string, arguments ...any) { t.Logf(format, arguments...) }
