// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
)

// clusterWithPool returns a cluster with a MachinePool whose DockerMachinePool has a problem.
func clusterWithPool(t *testing.T, image string) []*unstructured.Unstructured {
	t.Helper()
	metadata := metav1.ObjectMeta{Namespace: "default", Name: "pool", UID: "pool-uid", Labels: map[string]string{clusterv1.ClusterNameLabel: "demo"}}
	pool, infrastructure := &clusterv1.MachinePool{ObjectMeta: metadata}, &infrav1.DockerMachinePool{ObjectMeta: metadata}
	pool.Spec.ClusterName, pool.Spec.Template.Spec.Version, infrastructure.UID = "demo", "v1.36.3", "infrastructure-uid"
	pool.Spec.Template.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: infrav1.GroupVersion.Group, Kind: infrav1.DockerMachinePoolKind, Name: "pool"}
	pool.Status.Conditions = []metav1.Condition{
		conditions.True(clusterv1.AvailableCondition, clusterv1.AvailableReason, ""), conditions.False(clusterv1.InfrastructureReadyCondition, "NoQuota", "no quota"),
	}
	infrastructure.Spec.Template.CustomImage = image
	infrastructure.Status.Conditions = []metav1.Condition{conditions.False(clusterv1.ReadyCondition, "NoQuota", "no quota")}
	return append(upgradableCluster(t, func(*creation.Request) {}),
		plan.LiveObject(clustertree.MachinePoolKind.WithVersion("v1beta2"), pool), plan.LiveObject(clustertree.DockerMachinePoolKind, infrastructure))
}

func TestUpgradePool(t *testing.T) {
	for old, want := range map[string]string{"": "", "mine/node:v1.36.3": "mine/node:v1.37.1", "mine/node:v1.37.1": ""} {
		u, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1"}, clusterWithPool(t, old))
		if err != nil {
			t.Fatalf("image %q: %v", old, err)
		}
		edit, image := u.Workers[len(u.Workers)-1], ""
		if edit.PoolImage != nil {
			image, _, _ = unstructured.NestedString(edit.PoolImage.Object, "spec", "template", "customImage")
		}
		if got := edit.Summary(); got != "MachinePool default/pool: upgrading from v1.36.3 to v1.37.1." || image != want {
			t.Errorf("image %q: got %q and new image %q, want image %q", old, got, image, want)
		}
	}
	if _, err := planEditsOf(t, upgrade.Request{Version: "v1.37.1"}, clusterWithPool(t, "mine/node:latest")); err == nil || !strings.Contains(err.Error(), "--image") {
		t.Errorf("an image without a version: got %v", err)
	}
}

func TestPoolInTree(t *testing.T) {
	tree, err := clustertree.New(clusterWithPool(t, ""), "demo")
	if err != nil {
		t.Fatal(err)
	}
	parts := outline.New(tree, outline.Options{}).Children
	rows := parts[slices.IndexFunc(parts, func(row outline.Row) bool { return row.Name == "Workers" })].Children
	if row := rows[len(rows)-1]; row.Kind != "MachinePool" || len(row.Children) != 1 || len(tree.Others) > 0 {
		t.Errorf("got row %+v and %d other objects", row, len(tree.Others))
	}
	chain := diagnosis.RootCause(tree, *tree.Find("MachinePool", "pool")).Problems
	if len(chain) != 2 || chain[1].Condition.Reason != "NoQuota" {
		t.Errorf("got causes %v", chain)
	}
	if steps := upgrade.Steps(tree, "v1.36.3"); steps[len(steps)-1].Title != "Workers pool" || steps[len(steps)-1].Done {
		t.Error("a pool without hosts counts as upgraded")
	}
}
