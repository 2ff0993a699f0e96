// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"strings"
	"testing"
)

func (m *managementCluster) v1beta1Example() string {
	example, err := os.ReadFile("../../examples/v1beta1.yaml")
	m.must(err)
	return strings.ReplaceAll(string(example), talkTo, version)
}

// createV1Beta1 creates the cluster of examples/v1beta1.yaml, after some mistakes.
func (m *managementCluster) createV1Beta1() *workloadCluster {
	t, manifests := m.t, m.v1beta1Example()
	const warning = "spec.machineTemplate.nodeDrainTimeout is spec.machineTemplate.spec.deletion.nodeDrainTimeoutSeconds in v1beta2"
	if got := m.run(nil, manifests, slipwayPath, "plan", "-f", "-"); !containsAll(strings.Join(strings.Fields(got.stdout), " "), []string{"1 Machine", warning}) {
		t.Errorf("plan: %s", got)
	}
	invalid := strings.Replace(manifests, "clusterName: old\n  selector", "clusterName: old\n  color: red\n  selector", 1)
	m.expectRefusal(m.run(nil, invalid, slipwayPath, "create", "-f", "-"), "spec.color")
	m.expectRefusal(m.kubectl("", "get", "cluster", "old"), "NotFound")
	m.expectRefusal(m.run(nil, strings.ReplaceAll(manifests, "v1beta1", "v1alpha4"), slipwayPath, "create", "-f", "-"), "cluster.x-k8s.io/v1beta1 or cluster.x-k8s.io/v1beta2")

	if got := m.run(nil, manifests, slipwayPath, "create", "-f", "-"); got.exitCode != 0 || !strings.Contains(got.stderr, warning) {
		t.Fatalf("create: %s", got)
	}
	m.mustKubectl("", "wait", "--for=condition=Ready", "clusters.v1beta1.cluster.x-k8s.io/old", "--timeout=5m")
	return m.waitForCluster(keyOf("old"), 1, 0)
}

func (m *managementCluster) testV1Beta1Plan(t *testing.T) {
	changed := strings.Replace(m.v1beta1Example(), "replicas: 1", "replicas: 3", 1)
	if got := m.run(nil, changed, slipwayPath, "plan", "-f", "-"); !strings.Contains(got.stdout, "3/3 Machines available") {
		t.Errorf("plan: %s", got)
	}
}
