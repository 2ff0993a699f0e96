// SPDX-License-Identifier: Apache-2.0

package vm_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// management is a management cluster on this host.
type management struct {
	t      *testing.T
	folder string
	env    []string
}

// startManagement runs slipway up, and builds the bundle for hosts if necessary.
func startManagement(t *testing.T, program, version string) *management {
	t.Helper()
	m := &management{t: t, folder: t.TempDir()}
	checkout, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	m.env = append(os.Environ(), "SLIPWAY_HOME="+filepath.Join(m.folder, "home"), "SLIPWAY_SOURCE="+checkout, "KUBECONFIG=",
		"PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"))
	m.run("ln -s \"$(slipway image binaries --kubernetes-version " + version + ")/kubectl\" kubectl")
	m.run("slipway image build --hosts --architecture amd64 --kubernetes-version " + version)
	t.Cleanup(func() { m.run("slipway down") })
	m.run("slipway up --detach --kubernetes-version " + version)
	return m
}

// try returns the output of a shell command, which includes its standard error.
func (m *management) try(command string) (string, error) {
	shell := exec.Command("sh", "-c", command)
	shell.Dir, shell.Env = m.folder, m.env
	output, err := shell.CombinedOutput()
	return strings.TrimSpace(string(output)), err
}

// run is try for a command that must succeed.
func (m *management) run(command string) string {
	m.t.Helper()
	return m.waitFor(0, command, nil)
}

// waitFor is run for a command that may fail until a timeout expires. It calls meanwhile after each failure.
func (m *management) waitFor(timeout time.Duration, command string, meanwhile func()) string {
	m.t.Helper()
	for began := time.Now(); ; time.Sleep(5 * time.Second) {
		output, err := m.try(command)
		if err != nil && time.Since(began) < timeout {
			meanwhile()
			continue
		}
		m.t.Logf("# %s (%s)\n%s", command, time.Since(began).Round(time.Second), output)
		if err != nil {
			m.t.Fatal(err)
		}
		return output
	}
}

func (m *management) write(name, content string) {
	m.t.Helper()
	if err := os.WriteFile(filepath.Join(m.folder, name), []byte(content), 0o600); err != nil {
		m.t.Fatal(err)
	}
}
