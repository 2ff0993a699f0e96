// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/testimages"
)

// soakExplanation is the output of slipway why, as a script reads it.
type soakExplanation struct {
	RootCause string
	But       *soakExplanation
	Findings  []struct{ Object, Message string }
	Commands  []struct{ Command, Effect string }
}

// why returns the command's error as the cause, as when the management cluster is off.
func (s *soak) why() (e soakExplanation) {
	got := s.slipway("why", "cluster/prod", "-o", "json")
	if got.exitCode != 0 {
		return soakExplanation{RootCause: got.stderr}
	}
	s.must(json.Unmarshal([]byte(got.stdout), &e))
	return e
}

// causes returns only the root cause: the right words further down would not help a person in a hurry.
func (e soakExplanation) causes() string {
	switch {
	case len(e.Findings) > 0:
		return e.Findings[0].Object + ": " + e.Findings[0].Message
	case e.But != nil:
		return e.But.causes()
	}
	return e.RootCause
}

// upToCure returns the first cure after the harmless commands before it; nil without one.
func (e soakExplanation) upToCure() (lines []string) {
	for _, next := range e.Commands {
		switch next.Effect {
		case "look":
			lines = append(lines, next.Command)
		case "cure":
			return append(lines, next.Command)
		}
	}
	return nil
}

func (s *soak) startPrometheus(target string) {
	s.prometheus = fmt.Sprint("127.0.0.1:", ports.Free(s.t))
	configuration := testimages.File(s.t, fmt.Sprintf(`{global: {scrape_interval: 3s, evaluation_interval: 3s}, rule_files: [%q],
  scrape_configs: [{job_name: slipway, static_configs: [{targets: [%q]}]}]}`, filepath.Join(repoRoot, "deploy/monitoring/alerts.yaml"), target))
	server := exec.CommandContext(s.t.Context(), "prometheus", "--config.file", configuration, "--web.listen-address", s.prometheus,
		"--storage.tsdb.path", s.t.TempDir())
	if err := server.Start(); err != nil {
		s.t.Fatalf("%v; run hack/prerequisites prometheus", err)
	}
	s.t.Cleanup(func() { _ = server.Wait() })
}

// alerts names the rules that match now, and that would fire within five minutes.
func (s *soak) alerts() string {
	response, err := http.Get("http://" + s.prometheus + "/api/v1/rules?type=alert")
	s.must(err)
	defer response.Body.Close()
	type rule struct {
		Name, State string
		Duration    float64
	}
	var answer struct {
		Data struct{ Groups []struct{ Rules []rule } }
	}
	s.must(json.NewDecoder(response.Body).Decode(&answer))
	var names []string
	for _, group := range answer.Data.Groups {
		for _, each := range group.Rules {
			if each.State == "firing" || each.State == "pending" && each.Duration <= 300 {
				names = append(names, each.Name)
			}
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}
