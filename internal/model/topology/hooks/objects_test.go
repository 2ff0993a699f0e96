// SPDX-License-Identifier: Apache-2.0

package hooks

import (
	"reflect"
	"testing"

	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestClusterInRequests(t *testing.T) {
	const (
		identity = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, spec: {paused: true}, metadata: {namespace: team, name: a-1, uid: u, generation: 2,
  labels: {a: b}, deletionTimestamp: "2026-01-02T00:00:00Z"`
		stored = identity + `, generateName: a-, resourceVersion: "7", creationTimestamp: "2026-01-01T00:00:00Z", deletionGracePeriodSeconds: 0,
  finalizers: [example.com/keep], ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: owner, uid: o}]`
	)
	parse := func(text string) (cluster *clusterv1.Cluster) {
		if err := yaml.Unmarshal([]byte(text), &cluster); err != nil {
			t.Fatal(err)
		}
		return cluster
	}
	cluster := parse(stored + ", managedFields: [{manager: m}]}, status: {phase: Deleting}}")
	for want, request := range map[string]any{identity + "}}": ClusterOf(cluster), stored + "}}": StoredClusterOf(cluster)} {
		if sent, err := yaml.Marshal(request); err != nil || !reflect.DeepEqual(parse(string(sent)), parse(want)) {
			t.Errorf("got %s, %v; want %s", sent, err, want)
		}
	}
}
