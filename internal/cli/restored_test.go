// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/inplace"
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

// slowWorkloads connect at the third request, except for the cluster "down".
type slowWorkloads struct {
	engine.Workloads
	nodes client.Reader
	asked map[engine.Key]int
}

func (w slowWorkloads) Reader(_ context.Context, cluster engine.Key) (client.Reader, error) {
	if w.asked[cluster]++; w.asked[cluster] < 3 || cluster.Name == "down" {
		return nil, engine.ErrNotConnected
	}
	return w.nodes, nil
}

// The clock is simulated, because the comparison waits for the cluster that is down.
func TestRestoreFindsUpdatesInPlace(t *testing.T) { synctest.Test(t, testRestoreFindsUpdatesInPlace) }

func testRestoreFindsUpdatesInPlace(t *testing.T) {
	var machines []*unstructured.Unstructured
	for name, version := range map[string]string{"down": "v1.36.0", "same": "v1.37.0", "upgraded": "v1.36.0", "updating": "v1.37.0"} {
		machine := newObject("cluster.x-k8s.io/v1beta2", "Machine", "default", name+"-a", nil)
		machine.Object["spec"] = map[string]any{"clusterName": name}
		machine.Object["status"] = map[string]any{"nodeRef": map[string]any{"name": "a"}, "nodeInfo": map[string]any{"kubeletVersion": version}}
		if machines = append(machines, machine); name == "updating" {
			machine.SetAnnotations(map[string]string{inplace.RecordAnnotation: `{"id":"a","change":"b","step":"Updating"}`})
		}
	}
	node := newObject("v1", "Node", "", "a", nil)
	node.Object["status"] = map[string]any{"nodeInfo": map[string]any{"kubeletVersion": "v1.37.0"}}
	restored := &tool{}
	restored.wiring.ConnectWorkloads = func(context.Context, client.Reader) engine.Workloads {
		return slowWorkloads{nodes: newStore(t, node), asked: map[engine.Key]int{}}
	}
	changed, err := restored.compareWithBackup(t.Context(), &managementCluster{client: newStore(t, machines...)}, containers.Options{})
	if err != nil || len(changed) != 2 || !strings.Contains(changed[0].text(), "backup: updating-a;") || changed[1].cluster.Name != "upgraded" {
		t.Errorf("got %v, %v", changed, err)
	}
}
