// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"path/filepath"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/long"
)

// testRestore deletes the data directory while a cluster with one worker runs, and restores it from a backup. The cluster must
// keep its Machines and containers, and be managed again.
func (w *workloadCluster) testRestore(t *testing.T) {
	long.Case(t)
	m, key := w.management, w.key
	dir := t.TempDir()
	secretKey, backup := filepath.Join(dir, "slipway.key"), filepath.Join(dir, "one.age")
	m.mustSlipway("backup", "key", secretKey)
	m.mustSlipway("backup", backup)
	m.mustSlipway("restore", "--check", backup, "--key", secretKey)
	before := m.containersByMachine()
	if len(before) != 2 {
		t.Fatalf("machines: %v", before)
	}

	m.kill()
	if err := os.RemoveAll(m.home); err != nil {
		t.Fatal(err)
	}
	m.mustSlipway("restore", backup, "--key", secretKey)
	m.startForeground()
	m.waitUntilReady() // the clients stay valid: address and certificate authorities are restored
	if id := m.state().ManagementClusterID; id != m.id {
		t.Errorf("the ID of the management cluster is %s; want %s as before", id, m.id)
	}
	m.waitForCluster(key, 1, 1)

	w.scaleWorkers(2)
	after := m.containersByMachine()
	for machine, container := range before {
		if after[machine] != container {
			t.Errorf("Machine %s has container %q; want %s as before", machine, after[machine], container)
		}
	}
	if len(after) != 3 {
		t.Errorf("machines after scaling up: %v; before: %v", after, before)
	}
	if orphans := m.orphans(); len(orphans) > 0 {
		t.Errorf("orphans: %+v", orphans)
	}
}

// containersByMachine returns the ID and start time of each container by the name and UID of its Machine.
func (m *managementCluster) containersByMachine() map[string]string {
	m.t.Helper()
	machines := &clusterv1.MachineList{}
	if err := m.api.List(m.t.Context(), machines); err != nil {
		m.t.Fatal(err)
	}
	found := map[string]string{}
	for _, machine := range machines.Items {
		container, err := m.docker.Machine(m.t.Context(), keyOf(machine.Spec.InfrastructureRef.Name))
		if err != nil {
			m.t.Fatal(err)
		}
		found[machine.Name+" "+string(machine.UID)] = container.ID + " " + container.Started.String()
	}
	return found
}
