// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestChangedPins(t *testing.T) {
	cluster := func(pin string) *unstructured.Unstructured {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: team, name: a},
  spec: {topology: {version: v1.37.3, workers: {machinePools: [{class: a, name: a, version: `+pin+`}]}}}}`), object); err != nil {
			t.Fatal(err)
		}
		return object
	}
	var pool clusterv1.MachinePool
	pool.Labels, pool.Spec.Template.Spec.Version = topology.PoolGroup("a").Labels(), "v1.36.3"
	readTree := func(client.ObjectKey) (clustertree.Tree, error) {
		return clustertree.Tree{MachinePools: []clusterv1.MachinePool{pool}}, nil
	}
	for pin, want := range map[string]string{"v1.36.3": "map[] <nil>", "v1.37.1": "map[team/a:v1.37.1] <nil>", "v1.36.2": "cannot be downgraded"} {
		result := forecast.DryRunResult{Before: cluster("v1.36.3"), After: cluster(pin)}
		if got := fmt.Sprint(upgradeTargets([]forecast.DryRunResult{result}), checkPins(result, readTree)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", pin, got, want)
		}
	}
}
