// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"slices"
	"testing"

	"github.com/slipway-project/slipway/deploy/network"
)

// testOwnNetwork lets three control planes join without a Pod network. Slipway's manifest then serves as the user's.
func (m *managementCluster) testOwnNetwork(t *testing.T) {
	m.mustSlipway("create", "cluster", "bare", "--kubernetes-version", version, "--network", "none", "--control-plane-machine-count", "3", "--wait")
	w := m.connectWorkload(keyOf("bare"))
	if nodes := w.nodes(t); len(nodes) != 3 || slices.ContainsFunc(nodes, isReady) {
		t.Errorf("want three Nodes that are not Ready: %s", w.kubectl("", "get", "nodes"))
	}
	w.mustKubectl(t, network.Manifest(), "apply", "-f", "-")
	m.waitForCluster(w.key, 3, 0).expectAddonsManaged(t)
	m.mustSlipway("delete", "cluster", "bare", "--wait")
}
