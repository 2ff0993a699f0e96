// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// protectionLines are the lines of examples/production.yaml that protect its cluster.
const protectionLines = "  annotations:\n    " + clusterv1.DeletionProtectionAnnotation + ": \"true\"\n"

// liftProtection also succeeds for a cluster without protection.
func (m *managementCluster) liftProtection(cluster string) {
	m.t.Helper()
	m.mustKubectl("", "annotate", "cluster", cluster, clusterv1.DeletionProtectionAnnotation+"-")
}

// testProtection tries in dry runs to delete each object that the cluster "prod" on all Hosts cannot lose.
func (m *managementCluster) testProtection(t *testing.T) {
	sshKey := m.kubectl("", "get", "hosts", "-o=jsonpath={.items[0].spec.keySecret}").stdout
	objects := strings.Fields(m.kubectl("", "get", "hosts,hostmachines,machines", "-o=name").stdout)
	if len(objects) == 0 {
		t.Error("the cluster has neither Hosts nor Machines")
	}
	for _, object := range append(objects, "secret/"+sshKey, "secret/prod-ca", "secret/prod-sa", "crd/hosts.infrastructure.slipway.dev") {
		if got := m.kubectl("", "delete", object, "--dry-run=server"); got.exitCode == 0 || !strings.Contains(got.stderr, "is protected from deletion") {
			t.Errorf("the deletion of %s: %s", object, got)
		}
	}
}
