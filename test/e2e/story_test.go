// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"testing"
)

// step runs a subtest. The test continues if it fails.
func (m *managementCluster) step(name string, run func(*testing.T)) {
	parent := m.t
	defer func() { m.t = parent }()
	parent.Run(name, func(t *testing.T) {
		m.t = t
		defer func() {
			if t.Failed() {
				m.logDiagnostics() // later steps change the state
			}
		}()
		run(t)
	})
}

// stage is a step that ends the test if it fails, because it may leave the cluster in any state.
func (m *managementCluster) stage(name string, run func(*testing.T)) {
	if m.step(name, run); m.t.Failed() {
		m.t.FailNow()
	}
}

// scaleWorkers gives a cluster with one control-plane machine this number of workers.
func (w *workloadCluster) scaleWorkers(workers int) {
	m := w.management
	m.t.Helper()
	m.mustSlipway("scale", "machinedeployment", w.key.Name+"-workers", "-n", w.key.Namespace, fmt.Sprint("--replicas=", workers))
	m.waitForCluster(w.key, 1, workers)
}

// workers counts the worker Machines, which earlier steps may have added.
func (w *workloadCluster) workers(t *testing.T) int {
	t.Helper()
	return len(w.machineNames(t, false))
}

// lazily returns a function that calls create once, in the first step that needs the result. sync.OnceValue would panic at t.Fatal.
func lazily[T any](create func() *T) func() *T {
	var value *T
	return func() *T {
		if value == nil {
			value = create()
		}
		return value
	}
}
