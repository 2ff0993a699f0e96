// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/long"
)

// TestDevKinds creates a cluster of containers from a DevCluster and DevMachines, and replaces its control plane, which
// changes the load balancer and the machines together.
func TestDevKinds(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	before := m.mustListObjects()
	manifests := m.mustSlipway("create", "cluster", "dev", "--worker-machine-count", "1", "--kubernetes-version", version, "--dry-run", "-o", "yaml")
	for _, change := range [][2]string{
		{"kind: DockerCluster\nmetadata:\n  name: dev\n  namespace: default\n", "kind: DevCluster\nmetadata:\n  name: dev\n  namespace: default\nspec: {backend: {docker: {}}}\n"},
		{"      customImage: ", "      backend:\n        docker:\n          customImage: "},
		{"kind: DockerCluster\n", "kind: DevCluster\n"},
		{"kind: DockerMachineTemplate\n", "kind: DevMachineTemplate\n"},
	} {
		if !strings.Contains(manifests, change[0]) {
			t.Fatalf("the manifests do not contain %q:\n%s", change[0], manifests)
		}
		manifests = strings.ReplaceAll(manifests, change[0], change[1])
	}
	m.mustKubectl(manifests, "apply", "--server-side", "-f", "-")
	w := m.waitForCluster(keyOf("dev"), 1, 1)
	oldNode := w.nodes(t)[0].Name

	m.mustSlipway("rollout", "restart", "kcp/dev-control-plane")
	eventually(t, creationTimeout, "the control-plane machine is replaced", func() string {
		if problem := w.problem(t.Context(), 1, 1); problem != "" {
			return problem
		}
		if w.nodes(t)[0].Name == oldNode {
			return "its node is still " + oldNode
		}
		return ""
	})
	m.step("settled", w.testSettled)
	if orphans := m.orphans(); len(orphans) > 0 {
		t.Errorf("slipway status lists orphans: %+v", orphans)
	}
	retained := unownedObjects(m.mustListObjects())
	m.mustKubectl("", "delete", "cluster", "dev", "--timeout=2m")
	m.expectNothingLeft(append(before, retained...))
	m.step("own network", m.testOwnNetwork)
}
