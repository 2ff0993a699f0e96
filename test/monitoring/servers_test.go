// SPDX-License-Identifier: Apache-2.0

package monitoring

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/programs"
)

const shipped = "../../deploy/monitoring/"

func requirePrometheus(t *testing.T) {
	t.Helper()
	if os.Getenv("SLIPWAY_TEST_PROMETHEUS") == "" {
		t.Skip("set SLIPWAY_TEST_PROMETHEUS to 1, with prometheus and promtool in PATH")
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	check(t, err)
	return string(text)
}

// servers are slipway up, without a container engine, and Prometheus.
type servers struct {
	*testing.T
	folder, metrics, prometheus string
	programs                    map[string]string
}

func startSlipway(t *testing.T) *servers {
	t.Helper()
	binaries := programs.BinariesWithoutFsync(t)
	s := &servers{T: t, folder: t.TempDir(), metrics: freeAddress(t)}
	program, err := programs.Slipway(s.folder)
	check(t, err)
	s.programs = map[string]string{"slipway": program, "kubectl": filepath.Join(binaries, "kubectl")}
	t.Cleanup(func() { s.run("slipway down") })
	s.run("slipway up --detach --metrics-bind-address", s.metrics, "--binaries", binaries)
	return s
}

func freeAddress(t *testing.T) string { return fmt.Sprint("127.0.0.1:", ports.Free(t)) }

// run splits the line at blanks, and passes further arguments unchanged.
func (s *servers) run(line string, arguments ...string) string {
	s.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit) // also in a cleanup
	defer cancel()
	words, home := strings.Fields(line), filepath.Join(s.folder, "home")
	command := exec.CommandContext(ctx, s.programs[words[0]], append(words[1:], arguments...)...)
	command.Env = append(os.Environ(), "SLIPWAY_HOME="+home, "KUBECONFIG="+filepath.Join(home, "kubeconfig"),
		"KUBECACHEDIR="+filepath.Join(s.folder, "kubectl"), "DOCKER_HOST=unix://"+filepath.Join(s.folder, "none.sock"))
	output, err := command.CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", command, err, output)
	}
	return string(output)
}

func (s *servers) write(name, text string) (path string) {
	s.Helper()
	path = filepath.Join(s.folder, name)
	check(s.T, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// startPrometheus uses the shipped files with short intervals, and with alerts that fire at once.
func (s *servers) startPrometheus() {
	s.Helper()
	s.write("alerts.yaml", regexp.MustCompile(`(?m)^ +for: .*$`).ReplaceAllString(read(s.T, shipped+"alerts.yaml"), ""))
	config := s.write("prometheus.yaml", strings.NewReplacer("127.0.0.1:8080", s.metrics, "30s", "2s").Replace(read(s.T, shipped+"prometheus.yaml")))
	s.prometheus = freeAddress(s.T)
	command := exec.CommandContext(s.Context(), "prometheus", "--config.file", config, "--web.listen-address", s.prometheus,
		"--storage.tsdb.path", filepath.Join(s.folder, "data"), "--log.level=warn")
	command.Stderr = s.Output()
	check(s.T, command.Start())
	s.Cleanup(func() { _ = command.Wait() }) // the context has ended it
}

// get reads the data of an answer of Prometheus.
func (s *servers) get(path string, parameters url.Values, data any) error {
	response, err := (&http.Client{Timeout: time.Minute}).Get("http://" + s.prometheus + "/api/v1/" + path + "?" + parameters.Encode())
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer := struct {
		Data  any
		Error string
	}{Data: data}
	err = json.NewDecoder(response.Body).Decode(&answer)
	if answer.Error != "" {
		s.Fatalf("%s %v: %s", path, parameters, answer.Error)
	}
	return err
}

func (s *servers) waitFor(state string, problem func() error) {
	s.Helper()
	began := time.Now()
	eventually.NoError(s, state, problem)
	s.Logf("%s after %s", state, time.Since(began).Round(100*time.Millisecond))
}
