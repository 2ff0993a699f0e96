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
	// meanwhile is called every few seconds while a command runs or is repeated.
	meanwhile func()
	ticks     <-chan time.Time
}

// startManagement runs slipway up, and builds the bundle for hosts if necessary.
func startManagement(t *testing.T, program, version string) *management {
	t.Helper()
	m := &management{t: t, folder: t.TempDir(), meanwhile: func() {}, ticks: time.Tick(5 * time.Second)}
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
	var output strings.Builder
	shell.Stdout, shell.Stderr = &output, &output
	ended := make(chan error)
	go func() { ended <- shell.Run() }()
	for {
		select {
		case err := <-ended:
			return strings.TrimSpace(output.String()), err
		case <-m.ticks:
			m.meanwhile()
		}
	}
}

// run is try for a command that must succeed.
func (m *management) run(command string) string {
	m.t.Helper()
	return m.waitFor(0, command)
}

// waitFor is run for a command that may fail until a timeout expires.
func (m *management) waitFor(timeout time.Duration, command string) string {
	m.t.Helper()
	for began := time.Now(); ; time.Sleep(5 * time.Second) {
		output, err := m.try(command)
		if err != nil && time.Since(began) < timeout {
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
