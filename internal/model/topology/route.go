// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// Route is the rest of an upgrade, before its next step.
type Route struct {
	// ControlPlane is the version in its spec, and Workers the oldest one in theirs; empty if they do not exist.
	ControlPlane, Workers string
	// ControlPlaneStable and WorkersStable are true if the machines have these versions.
	ControlPlaneStable, WorkersStable bool
	hooks.UpgradePlan
}

// WorkersStopAt reports whether a version is the next one of the workers.
func (r Route) WorkersStopAt(version string) bool {
	return len(r.WorkersUpgrades) > 0 && r.WorkersUpgrades[0].Version == versions.Full(version)
}

func (n nextStep) route(current string, path, stops []string) Route {
	route := Route{ControlPlane: current, Workers: n.oldestWorkers(), ControlPlaneStable: n.busy == ""}
	route.WorkersStable = !slices.ContainsFunc(n.sequence, func(one sequenced) bool {
		workers, exists := n.existing.Workers[one.Group]
		return exists && workers.IsUpgrading()
	})
	workers := route.Workers
	for i, version := range append([]string{n.current}, path...) {
		if i > 0 {
			route.ControlPlaneUpgrades = append(route.ControlPlaneUpgrades, hooks.UpgradeStep{Version: version})
		}
		workersLag := workers != "" && workers != version
		if workersLag && (i == len(path) || tooOld(workers, path[i]) || slices.Contains(stops, version)) {
			workers, route.WorkersUpgrades = version, append(route.WorkersUpgrades, hooks.UpgradeStep{Version: version})
		}
	}
	return route
}

// oldestWorkers prefers any version to that of the control plane, because builds of one release have no order.
func (n nextStep) oldestWorkers() (oldest string) {
	for _, one := range n.sequence {
		if workers, exists := n.existing.Workers[one.Group]; exists {
			if has := workers.MachineSpec().Version; oldest == "" || oldest == n.current || has != n.current && versions.IsOlder(has, oldest) {
				oldest = has
			}
		}
	}
	return oldest
}

// Hold takes the next step back: the control plane and all workers that are not pinned keep their versions.
func (u *Upgrade) Hold(existing Existing, why string) {
	if u.Route.ControlPlane != "" && u.Versions.ControlPlane != u.Route.ControlPlane {
		u.Versions.ControlPlane, u.ControlPlanePending = u.Route.ControlPlane, why
	}
	for _, group := range slices.SortedFunc(maps.Keys(u.Versions.Workers), func(a, b Group) int { return cmp.Compare(a.String(), b.String()) }) {
		pinned := slices.ContainsFunc(u.pins, func(pin Pin) bool { return pin.Group == group })
		if workers, exists := existing.Workers[group]; exists && !pinned && workers.MachineSpec().Version != u.Versions.Workers[group] {
			u.Versions.Workers[group], u.Pending = workers.MachineSpec().Version, append(u.Pending, group)
		}
	}
}

// AskUpgradePlan returns the checked plan of the class's extension; empty without one, and after the last step of the control plane.
func AskUpgradePlan(input Input, ask hooks.Asker) (hooks.UpgradePlan, error) {
	handler, target := input.Class.Spec.Upgrade.External.GenerateUpgradePlanExtension, versions.Full(input.Cluster.Spec.Topology.Version)
	if handler == "" || input.Existing.ControlPlane == nil {
		return hooks.UpgradePlan{}, nil
	}
	current := currentVersion(input.Existing, target)
	if current == "" || current == target || versions.IsOlder(target, current) { // NextVersions refuses a downgrade
		return hooks.UpgradePlan{}, nil
	}
	from := versions.Full(current)
	if correctsControlPlane(input.Existing.ControlPlane, current, target) && mayCorrect(input.Cluster) {
		// Only a plan from the start shows whether the unfinished version is one of its steps, or a user has corrected it.
		from = versions.Full(slices.MinFunc(input.Existing.ControlPlane.RunningVersions(), versions.Compare))
	}
	step := nextStep{current: versions.Full(current), existing: input.Existing, sequence: upgradeSequence(input.Cluster.Spec.Topology.Workers)}
	request := hooks.GenerateUpgradePlanRequest{
		Cluster: hooks.ClusterOf(input.Cluster), ToKubernetesVersion: target,
		FromControlPlaneKubernetesVersion: from, FromWorkersKubernetesVersion: step.oldestWorkers(),
	}
	response, err := hooks.Ask[hooks.GenerateUpgradePlanResponse](ask, hooks.GenerateUpgradePlan, handler, input.Cluster.Namespace, request)
	if err != nil {
		return hooks.UpgradePlan{}, err
	}
	if problem := checkUpgradePlan(response.UpgradePlan, from, target); problem != "" {
		return hooks.UpgradePlan{}, fmt.Errorf("the upgrade plan of extension %s is invalid: %s", handler, hooks.Text(problem))
	}
	return response.UpgradePlan, nil
}

// checkUpgradePlan accepts too few steps for workers, because NextVersions adds the ones that the rules of skew need.
func checkUpgradePlan(planned hooks.UpgradePlan, current, target string) (problem string) {
	const maxSteps, maxVersion = 1000, 256
	path := append([]string{current}, versionsOf(planned.ControlPlaneUpgrades)...)
	if len(path)+len(planned.WorkersUpgrades) > maxSteps {
		return fmt.Sprintf("it has more than %d steps", maxSteps)
	}
	for i, text := range path[1:] {
		from, errFrom := versions.Parse(path[i])
		to, err := versions.Parse(text)
		valid := errFrom == nil && err == nil && text == versions.Full(text) && text == hooks.Text(text) && len(text) <= maxVersion
		if !valid || slices.Contains(path[:i+1], text) || versions.StepBetween(from, to) != versions.Supported {
			return fmt.Sprintf("a control plane with %s cannot get %q next", path[i], text)
		}
	}
	if path[len(path)-1] != target {
		return "it does not end at " + target
	}
	for _, step := range planned.WorkersUpgrades {
		if !slices.Contains(path, step.Version) {
			return fmt.Sprintf("workers get %q, and the control plane does not", step.Version)
		}
	}
	return ""
}

func versionsOf(steps []hooks.UpgradeStep) (all []string) {
	for _, step := range steps {
		all = append(all, step.Version)
	}
	return all
}
