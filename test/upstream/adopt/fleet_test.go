// SPDX-License-Identifier: Apache-2.0

package adopt

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

// TestFleet provides upstream's managers for a benchmark. It runs a command of test/bench with the data directory and the managers'
// processes in its environment.
func TestFleet(t *testing.T) {
	var arguments []string
	if err := json.Unmarshal([]byte(os.Getenv("SLIPWAY_TEST_BENCH")), &arguments); err != nil {
		t.Skip("make bench-scale BASE=COMMIT UPSTREAM=1 runs this test")
	}
	s, running := startServer(t), map[string]*process{}
	s.installUpstream()
	t.Cleanup(func() { kill(running) })
	s.must(s.syncDeployments(t.Context(), running)) // only once, because its lists would count as upstream's
	var processes []standalone.Process
	for name, p := range running {
		processes = append(processes, standalone.Process{Name: name, PID: p.command.Process.Pid})
	}
	s.apply(s.parse(s.read("../../../examples/class/memory.yaml"))...) // it succeeds when the webhooks of all managers answer
	encoded, err := json.Marshal(processes)
	s.must(err)
	bench := s.command(arguments[0], arguments[1:]...)
	bench.Env = append(os.Environ(), datadir.HomeVariable+"="+s.home, "SLIPWAY_TEST_PROCESSES="+string(encoded))
	bench.Stdout, bench.Stderr = os.Stdout, os.Stderr
	s.must(bench.Run())
}
