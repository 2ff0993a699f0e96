// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/system/phrase"
)

func TestWhyStatesALostConnectionOnce(t *testing.T) {
	recorded, err := os.ReadFile("testdata/chains/unreachable.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const cause = "the certificate has expired; renew it"
	const lost = "workload cluster is not connected: " + cause
	const five = "Machine a: APIServerPodHealthy: " + lost + "; Machine a: SchedulerPodHealthy: " + lost + `\n* Machine a: EtcdMemberHealthy: ` + lost
	for _, ofMachine := range []string{"no connection to Cluster demo (none since Slipway started): " + cause, five} {
		text := strings.NewReplacer("RemoteConnectionProbe: no answer for 6m", `* InfrastructureReady: another problem\n* ControlPlaneAvailable: `+five,
			"the workload cluster does not answer", five, "Remote connection down since 2026-11-26T11:54:00Z", ofMachine).Replace(string(recorded))
		path := filepath.Join(t.TempDir(), "objects.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		tree, now := readRecordedTree(t, path)
		if got := phrase.OneLine(explainObjects(t, tree, now, "Cluster/demo")); strings.Count(got, "has expired") != 1 || !strings.Contains(got, "another problem") {
			t.Errorf("want each cause once in: %s", got)
		}
	}
}
