// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"slices"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// TestUpgradeSequence has a stable control plane of v1.37.3, two MachineDeployments and a MachinePool.
func TestUpgradeSequence(t *testing.T) {
	groups := []Group{DeploymentGroup("a"), DeploymentGroup("b"), PoolGroup("a")}
	for _, test := range []struct {
		name, target, concurrency string
		// states are minor versions with a mark: u is upgrading, d deferred, h holds the sequence; - does not exist.
		states, want string
	}{
		{"pools are last", "v1.37.3", "1", "37 36 36", "37 37 36"},
		{"a pool waits for machines", "v1.37.3", "1", "37 37u 36", "37 37 36"},
		{"a pool follows", "v1.37.3", "1", "37 37 36", "37 37 37"},
		{"both kinds share the concurrency", "v1.37.3", "2", "36 36 37u", "37 36 37"},
		{"all at once", "v1.37.3", "3", "36 36 36", "37 37 37"},
		{"a deferred group is skipped", "v1.37.3", "1", "37 36d 36", "37 36 37"},
		{"a deferred pool", "v1.37.3", "3", "36 36 36d", "37 37 36"},
		{"a hold includes pools", "v1.37.3", "3", "36 36h 36", "37 36 36"},
		{"a hold on an upgraded group", "v1.37.3", "3", "37h 36 36", "37 36 36"},
		{"an old pool precedes the control plane", "v1.38.0", "1", "36 36 34", "36 36 37"},
		{"new groups", "v1.37.3", "1", "36 - -", "37 37 37"},
		{"new groups with a new version", "v1.38.0", "1", "37 - -", "37 - -"},
		{"successors of a group that stops the upgrade", "v1.38.0", "1", "34d - -", "34 37 37"},
	} {
		input := readPoolInput(t)
		existing := existingObjects(t, mustCompute(t, input))
		existing.ControlPlane.Object["status"] = map[string]any{"initialization": map[string]any{"controlPlaneInitialized": true}}
		topology := &input.Cluster.Spec.Topology
		topology.Version, input.Cluster.Annotations = test.target, map[string]string{UpgradeConcurrencyAnnotation: test.concurrency}
		metadata := []*clusterv1.ObjectMeta{&topology.Workers.MachineDeployments[0].Metadata, &topology.Workers.MachineDeployments[1].Metadata, &topology.Workers.MachinePools[0].Metadata}
		for i, state := range strings.Fields(test.states) {
			if state == "-" {
				delete(existing.Workers, groups[i])
				continue
			}
			setState(existing.Workers[groups[i]], metadata[i], state)
		}
		upgrade, err := NextVersions(input.Cluster, input.Class, existing)
		if err != nil {
			t.Fatal(err)
		}
		got := []string{"-", "-", "-"}
		for i, group := range groups {
			if !slices.Contains(upgrade.NotCreated, group) {
				got[i] = strings.Split(upgrade.Versions.Workers[group], ".")[1]
			}
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %v, want %s", test.name, got, test.want)
		}
	}
}

func setState(workers ExistingWorkers, metadata *clusterv1.ObjectMeta, state string) {
	workers.MachineSpec().Version = "v1." + state[:2] + ".3"
	switch mark, old := state[2:], []clusterv1.StatusVersion{{Version: "v1.36.3"}}; {
	case mark == "d":
		metadata.Annotations = map[string]string{DeferUpgradeAnnotation: ""}
	case mark == "h":
		metadata.Annotations = map[string]string{HoldUpgradeSequenceAnnotation: ""}
	case mark == "u" && workers.Pool != nil:
		workers.Pool.Status.Versions = old
	case mark == "u":
		workers.Deployment.Status.Versions = old
	}
}

// Providers shorten versions, add suffixes, and upgrade by themselves. The workers have v1.36.3.
func TestVersionsOfProviders(t *testing.T) {
	for _, test := range []struct{ name, target, spec, status, controlPlane, workers string }{
		{"no v", "v1.37.3", "v1.37.3", "1.37.3", "v1.37.3", "v1.37.3"},
		{"no patch version", "v1.37.0", "v1.37.0", "1.37", "v1.37.0", "v1.37.0"},
		{"a short spec", "v1.37.3", "v1.37", "1.37", "v1.37.3", "v1.37.3"},
		{"an upgrade from a short spec", "v1.38.0", "v1.37", "1.37", "v1.38.0", "v1.36.3"},
		{"a newer status", "v1.37.3", "v1.37.3", "v1.37.5", "v1.37.3", "v1.37.3"},
		{"a suffix", "v1.37.3", "v1.37.3", "v1.37.3+k0s.0", "v1.37.3", "v1.37.3"},
		{"an older status", "v1.37.3", "v1.37.3", "1.36", "v1.37.3", "v1.36.3"},
		{"an older build", "v1.37.3+rke2r2", "v1.37.3+rke2r2", "v1.37.3+rke2r1", "v1.37.3+rke2r2", "v1.36.3"},
	} {
		input := readPoolInput(t)
		existing := existingObjects(t, mustCompute(t, input))
		existing.ControlPlane.Object["spec"] = map[string]any{"version": test.spec, "replicas": int64(1)}
		existing.ControlPlane.Object["status"] = map[string]any{
			"initialization": map[string]any{"controlPlaneInitialized": true}, "version": test.status, "externalManagedControlPlane": true, "readyReplicas": int64(0),
		}
		input.Cluster.Spec.Topology.Version = test.target
		existing.Workers[DeploymentGroup("a")].MachineSpec().Version = "v1.36.3"
		// A managed node group has the patch version that its cloud has chosen.
		existing.Workers[PoolGroup("a")].Pool.Status.Versions = []clusterv1.StatusVersion{{Version: "v1.37.9-eks-5e0fdde"}}
		upgrade, err := NextVersions(input.Cluster, input.Class, existing)
		if got := upgrade.Versions; err != nil || got.ControlPlane != test.controlPlane || got.Workers[DeploymentGroup("a")] != test.workers {
			t.Errorf("%s: got %+v, %v", test.name, upgrade, err)
		}
	}
}

// The control plane is on its way from v1.36.3 to v1.37.0, in place.
func TestPlannedStepIsNoCorrection(t *testing.T) {
	for path, want := range map[string]string{"v1.37.0 v1.37.3": "v1.37.0", "v1.37.3": "v1.37.3"} {
		input := readPoolInput(t)
		input.Existing = existingObjects(t, mustCompute(t, input))
		input.Class.Spec.Upgrade.External.GenerateUpgradePlanExtension = "plan.e"
		controlPlane := input.Existing.ControlPlane
		controlPlane.SetAnnotations(map[string]string{inplace.StrategyAnnotation: string(inplace.Only)})
		controlPlane.Object["spec"], controlPlane.Object["status"] = map[string]any{"version": "v1.37.0"}, map[string]any{"version": "v1.36.3"}
		planned, err := AskUpgradePlan(input, answering(func(request any) any {
			var response hooks.UpgradePlan
			for version := range strings.FieldsSeq(path) {
				if version > request.(hooks.GenerateUpgradePlanRequest).FromControlPlaneKubernetesVersion {
					response.ControlPlaneUpgrades = append(response.ControlPlaneUpgrades, hooks.UpgradeStep{Version: version})
				}
			}
			return response
		}))
		if err != nil {
			t.Fatal(err)
		}
		if upgrade, err := NextVersionsBy(planned, input.Cluster, input.Class, input.Existing); err != nil || upgrade.Versions.ControlPlane != want {
			t.Errorf("plan %s: got %+v, %v", path, upgrade, err)
		}
	}
}
