// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// pinnedInput has a stable control plane of v1.37.3. Its states are as in TestUpgradeSequence; a pin follows after "=".
func pinnedInput(t *testing.T, target, states string) (Input, []Group) {
	input, groups := readPoolInput(t), []Group{DeploymentGroup("a"), DeploymentGroup("b"), PoolGroup("a")}
	input.Existing = existingObjects(t, mustCompute(t, input))
	input.Existing.ControlPlane.Object["status"] = map[string]any{"initialization": map[string]any{"controlPlaneInitialized": true}}
	input.Cluster.Spec.Topology.Version, input.Class.Spec.KubernetesVersions = "v1."+target+".3", []string{"v1.37.3", "v1.38.3", "v1.39.3", "v1.40.3"}
	workers := input.Cluster.Spec.Topology.Workers
	a, b, pool := &workers.MachineDeployments[0], &workers.MachineDeployments[1], &workers.MachinePools[0]
	for i, text := range strings.Fields(states) {
		state, pin, pinned := strings.Cut(text, "=")
		if pinned {
			*[]*string{&a.Version, &b.Version, &pool.Version}[i] = "1." + pin + ".3"
		}
		if state == "-" {
			delete(input.Existing.Workers, groups[i])
		} else {
			setState(input.Existing.Workers[groups[i]], []*clusterv1.ObjectMeta{&a.Metadata, &b.Metadata, &pool.Metadata}[i], state)
		}
	}
	return input, groups
}

func TestPinnedVersions(t *testing.T) {
	// The result is the next versions, the control plane's first, and whether they are the last; or a part of the error.
	for _, test := range []struct{ name, target, states, want string }{
		{"pinned groups stay", "37", "36=36 36 36=36", "37 36 37 36 true"},
		{"the control plane leaves them behind", "38", "35=35 37=37 37=37", "38 35 37 37 true"},
		{"they need no turn", "37", "37u=37 36 36=37", "37 37 37 37 true"},
		{"a hold concerns only the others", "37", "36h=37 36 36=37", "37 37 36 37 true"},
		{"they wait for the control plane", "38", "37=38 37=37 -=38", "38 37 37 - false"},
		{"a new group that need not wait", "38", "37 37 -=37", "38 37 37 37 false"},
		{"a rollout that kubeadm could not finish later", "38", "36=37 37 37", "37 37 37 37 false"},
		{"the same with old machines", "38", "37 37 37u=37", "37 37 37 37 false"},
		{"too old until its rollout ends", "39", "35=36 37 37", "37 36 37 37 false"},
		{"taken back", "37", "37u=36 37 37", "37 36 37 37 true"},
		{"a downgrade", "37", "37=36 37 37", "cannot be downgraded: set v1.37.3"},
		{"ahead", "37", "37 37 37=38", "MachinePool a to v1.38.3, and workers cannot be newer"},
		{"too old for a later step", "39", "35=35 37 37", "first set the group's version to v1.37.3"},
		{"too old before its own step", "38", "34=38 37 37", "but it has v1.34.3"},
		{"too many steps", "41", "37=37 37 37", "smaller steps"},
	} {
		input, groups := pinnedInput(t, test.target, test.states)
		upgrade, err := NextVersions(input.Cluster, input.Class, input.Existing)
		got := fmt.Sprint(err)
		if err == nil {
			got = upgrade.Versions.ControlPlane[3:5]
			for _, group := range groups {
				if slices.Contains(upgrade.NotCreated, group) {
					got += " -"
				} else {
					got += " " + upgrade.Versions.Workers[group][3:5]
				}
			}
			got += fmt.Sprint(" ", upgrade.Complete())
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}

func TestHooksIgnorePinnedGroups(t *testing.T) {
	input, groups := pinnedInput(t, "37", "35u=37 36 34=34")
	upgrade, err := NextVersions(input.Cluster, input.Class, input.Existing)
	upgrade.Hold(input.Existing, "")
	if err != nil || upgrade.Route.Workers != "v1.36.3" || !upgrade.Route.WorkersStable || !slices.Equal(upgrade.Pending, groups[1:2]) {
		t.Errorf("got %+v, %v", upgrade, err)
	}
}

func TestObjectsOfPinnedGroups(t *testing.T) {
	input, _ := pinnedInput(t, "37", "-=36 - -=35")
	input.Existing, input.Versions.Workers = Existing{}, nil
	objects := mustCompute(t, input)
	expect := func(got any, want string) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("got %v, want %q in it", got, want)
		}
	}
	expect(objects.Workers[0].Infrastructure, ":v1.36.3")
	expect(objects.Workers[1].Infrastructure, ":v1.37.3")
	expect(objects.Workers[2].Object, "version:v1.35.3")
	expect(objects.Warnings, "MachinePool a is pinned to v1.35.3, so it gets no new machines")
	expect(objects.Warnings, "does not list v1.36.3")
	for _, patch := range input.Class.Spec.Patches {
		for _, definition := range patch.Definitions {
			if from := definition.JSONPatches[0].ValueFrom; from != nil {
				from.Template = strings.Replace(from.Template, "machineDeployment.version", "cluster.topology.version", 1)
			}
		}
	}
	expect(mustCompute(t, input).Warnings, "use builtin.machineDeployment.version there")
}
