// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

var startingSince = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func treeWithScheduler(t *testing.T, summary, reason string) clustertree.Tree {
	t.Helper()
	const text = `
- apiVersion: cluster.x-k8s.io/v1beta2
  kind: Cluster
  metadata: {name: demo}
  spec: {controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: demo}}
- apiVersion: controlplane.cluster.x-k8s.io/v1beta2
  kind: KubeadmControlPlane
  metadata: {name: demo}
  spec: {version: v1.36.3}
  status: {conditions: [{type: ControlPlaneComponentsHealthy, status: %q}]}
- apiVersion: cluster.x-k8s.io/v1beta2
  kind: Machine
  metadata: {name: a, labels: {cluster.x-k8s.io/cluster-name: demo, cluster.x-k8s.io/control-plane: ""}}
  spec: {clusterName: demo, version: v1.36.3}
  status: {conditions: [{type: SchedulerPodHealthy, reason: %s, lastTransitionTime: %q}]}`
	var objects []*unstructured.Unstructured
	if err := yaml.Unmarshal(fmt.Appendf(nil, text, summary, reason, startingSince.Format(time.RFC3339)), &objects); err != nil {
		t.Fatal(err)
	}
	tree, err := clustertree.New(objects, "demo")
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

func TestUpgradeAwaitsStartingPods(t *testing.T) {
	for _, test := range []struct {
		summary, reason, to string
		age                 time.Duration
		waits               bool
	}{
		{"False", "Provisioning", "v1.37.1", time.Second, true},
		{"False", "DoesNotExist", "v1.37.1", time.Second, true},
		{"False", "Running", "v1.37.1", time.Second, true},
		{"True", "Running", "v1.37.1", time.Second, false},
		{"False", "Failed", "v1.37.1", time.Second, false},
		{"False", "Provisioning", "v1.37.1", time.Hour, false},
		{"False", "Provisioning", "v1.36.3", time.Second, false},
	} {
		tree, waited := treeWithScheduler(t, test.summary, test.reason), false
		u := Upgrader{
			Now:      func() time.Time { return startingSince.Add(test.age) },
			ReadTree: func(context.Context) (clustertree.Tree, error) { return tree, nil },
			Wait: func(_ context.Context, phase Phase) error {
				waited = !phase.Steps(tree)[0].Done && phase.Steps(treeWithScheduler(t, "True", "Running"))[0].Done
				return errors.New("timed out") // Plan then names the cause
			},
		}
		if _, err := u.Stages(t.Context(), Request{Version: test.to}, nil, false); err != nil || waited != test.waits {
			t.Errorf("%+v: waited is %t, with error %v", test, waited, err)
		}
	}
}
