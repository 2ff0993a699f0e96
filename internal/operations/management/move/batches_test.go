// SPDX-License-Identifier: Apache-2.0

package move

import (
	"fmt"
	"testing"
)

// Cluster d connects the waves of two policies, and the third has no pending patch version.
func TestWavesOfPoliciesShareABatch(t *testing.T) {
	var jobs []*job
	for _, u := range graphOf(t, `
		Cluster a {metadata: {labels: {one: x}}}
		Cluster b
		Cluster c {metadata: {labels: {two: x}}}
		Cluster d {metadata: {labels: {one: x, two: x}}}
		Cluster e {metadata: {labels: {two: x}}}
		MaintenancePolicy one {spec: {clusterSelector: {matchLabels: {one: x}}}, status: {patches: [{cluster: a}]}}
		MaintenancePolicy two {spec: {clusterSelector: {matchLabels: {two: x}}}, status: {patches: [{cluster: c}]}}
		MaintenancePolicy all`).units {
		jobs = append(jobs, &job{unit: u})
	}
	batches := inBatches(jobs, 1)
	if len(batches) != 2 || len(batches[0]) != 4 || batches[1][0].root.GetName() != "b" || len(batches[1][0].shared) != 1 {
		t.Errorf("got %v, want a, c, d and e together, and then b with the policy for all", batches)
	}
}

func TestStoppedPatchVersionKeepsItsClustersTogether(t *testing.T) {
	const source = `Cluster two {metadata: {labels: {name: one}}}
		MaintenancePolicy p {spec: {clusterSelector: {matchLabels: {name: one}}}, status: {patches: [{reason: %s}, {}]}}`
	for reason, refused := range map[string]bool{"ClusterNotHealthy": true, "ManagedByGitOps": false} {
		m := &mover{Options: Options{Source: willingSide{}}, source: graphOf(t, "Cluster one {metadata: {labels: {name: one}}}\n"+fmt.Sprintf(source, reason))}
		j := &job{unit: m.source.units[0]}
		if m.keepWavesTogether([]*job{j}); (j.problem != nil) != refused {
			t.Errorf("%s: got %v", reason, j.problem)
		}
	}
}
