// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	extensionNamespace = "test-extension-system"
	extensionService   = "test-extension-webhook-service"
)

// management is the slipway up of one test.
type management struct {
	home, artifacts string
	inMemory        bool
}

func newManagement(t *testing.T, n needs) management {
	cache, err := filepath.Abs("../../../.cache")
	must(t, err)
	name := t.Name()
	if *rehearse {
		name += "-rehearsal"
	}
	// After a kill, make clean and the next run of the test find the containers by this folder.
	home := filepath.Join(cmp.Or(os.Getenv("SLIPWAY_E2E_HOMES"), filepath.Join(cache, "homes")), name)
	return management{home: home, artifacts: filepath.Join(cache, "specs", name), inMemory: !n.containers || *rehearse}
}

func (m management) kubeconfig() string { return filepath.Join(m.home, "kubeconfig") }

func (m management) environment() []string {
	return append(os.Environ(), "SLIPWAY_HOME="+m.home, "KUBECONFIG="+m.kubeconfig(), "SLIPWAY_DOCKER_ISOLATED=true")
}

// command returns the standard output.
func (m management) command(name string, arguments ...string) (string, error) {
	var stderr strings.Builder
	command := exec.Command(name, arguments...)
	command.Env, command.Stderr = m.environment(), &stderr
	output, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", command, err, &stderr)
	}
	return string(output), err
}

func (m management) succeed(t *testing.T, name string, arguments ...string) string {
	t.Helper()
	output, err := m.command(name, arguments...)
	must(t, err)
	return output
}

func (m management) start(t *testing.T, n needs) {
	m.remove(t)
	must(t, os.RemoveAll(m.artifacts), os.MkdirAll(m.artifacts, 0o700), os.MkdirAll(m.home, 0o700))
	t.Cleanup(func() {
		if t.Failed() {
			m.explain(t)
		}
		if t.Failed() && *keep {
			t.Logf("kept until you run: slipway reset --home %s", m.home)
			return
		}
		m.remove(t)
	})
	up := []string{"up", "--detach", "--kubernetes-version", version, "--audit-policy", "none"}
	if m.inMemory {
		up = append(up, "--disable", "docker")
	}
	m.succeed(t, program, append(up, n.up...)...)
	if n.extension {
		components := filepath.Join(m.artifacts, "extension.yaml")
		must(t, os.WriteFile(components, []byte(m.kustomize(t, filepath.Join(moduleDir, "extension/config/default"))), 0o600))
		m.succeed(t, program, "provider", "install", components, "--version", moduleVersion(), "--program", os.Getenv("SLIPWAY_TEST_EXTENSION"))
	}
}

func (m management) remove(t *testing.T) {
	if _, err := os.Stat(filepath.Join(m.home, "settings.json")); err == nil {
		m.succeed(t, program, "reset", "--yes", "--orphan")
	}
	must(t, os.RemoveAll(m.home))
}

// explain prints the state of the clusters, and saves objects and logs.
func (m management) explain(t *testing.T) {
	try := func(name string, arguments ...string) string {
		output, err := m.command(name, arguments...)
		if err != nil {
			t.Log(err)
		}
		return output
	}
	for _, cluster := range strings.Fields(try(kubectl, "get", "clusters", "-A", "-o", "jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.name} {end}")) {
		namespace, name, _ := strings.Cut(cluster, "/")
		t.Logf("\n%s\n%s", try(program, "describe", "cluster", name, "-n", namespace), try(program, "why", "cluster/"+name, "-n", namespace))
	}
	objects := try(kubectl, "get", "cluster-api", "-A", "-o", "yaml", "--show-managed-fields")
	if err := os.WriteFile(filepath.Join(m.artifacts, "objects.yaml"), []byte(objects), 0o600); err != nil {
		t.Log(err)
	}
	try("cp", "-r", filepath.Join(m.home, "logs"), m.artifacts)
	t.Logf("objects and logs are in %s", m.artifacts)
}
