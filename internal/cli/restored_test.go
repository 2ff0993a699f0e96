// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"path/filepath"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// A start that was killed after it paused a changed cluster reports that cluster again.
func TestFindBackupDifferencesIncludesPausedClusters(t *testing.T) {
	cluster := newObject("cluster.x-k8s.io/v1beta2", "Cluster", "default", "demo", nil)
	cluster.Object["spec"] = map[string]any{"paused": true}
	machine := newObject("infrastructure.cluster.x-k8s.io/v1beta2", "DockerMachine", "default", "demo-a", map[string]string{clusterv1.ClusterNameLabel: "demo"})
	// No engine answers at this address. That counts as a difference, because the containers may have changed.
	engine := containers.Options{ManagementID: "id", Host: "unix://" + filepath.Join(t.TempDir(), "none.sock")}
	changed, err := findBackupDifferences(t.Context(), &managementCluster{client: newStore(t, cluster, machine)}, engine)
	if err != nil || len(changed) != 1 || changed[0].cluster.Name != "demo" {
		t.Errorf("got %v, %v", changed, err)
	}
}
