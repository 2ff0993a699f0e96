// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// Annotations with which users control upgrades.
const (
	// UpgradeConcurrencyAnnotation on a Cluster is the number of groups of workers that are upgraded at the same time.
	UpgradeConcurrencyAnnotation = "topology.cluster.x-k8s.io/upgrade-concurrency"
	// DeferUpgradeAnnotation on a group of workers of a topology excludes it from upgrades.
	DeferUpgradeAnnotation = "topology.cluster.x-k8s.io/defer-upgrade"
	// HoldUpgradeSequenceAnnotation on a group of workers of a topology also excludes all that follow it.
	HoldUpgradeSequenceAnnotation = "topology.cluster.x-k8s.io/hold-upgrade-sequence"
)

// Upgrade is the next step of an upgrade.
type Upgrade struct {
	Versions Versions
	// ControlPlanePending explains why the control plane does not get its next version yet; empty if it has the version of
	// the topology.
	ControlPlanePending string
	// Pending, Deferred and NotCreated are workers that wait for their next version,
	// are excluded from the upgrade, or are created after the control plane's upgrade.
	Pending, Deferred, NotCreated []Group
	Route                         Route
	pins                          []Pin
}

// Complete reports whether everything that is not deferred has the version that the topology states for it.
func (u Upgrade) Complete() bool {
	return u.ControlPlanePending == "" && len(u.Pending) == 0 && len(u.NotCreated) == 0
}

// Awaits reports whether a group has yet to get its next version. Its other changes wait too: they would replace its machines
// once more, and may fit only the new version, as an image does.
func (u Upgrade) Awaits(group Group) bool {
	return slices.Contains(u.Pending, group) || slices.Contains(u.Deferred, group)
}

// NextVersions returns the next step to the version of the topology. The control plane is upgraded first, by one minor
// version at a time. Workers follow when the control plane has its last version, or when they would be too old for its next
// one.
func NextVersions(cluster *clusterv1.Cluster, class *clusterv1.ClusterClass, existing Existing) (Upgrade, error) {
	return NextVersionsBy(hooks.UpgradePlan{}, cluster, class, existing)
}

func currentVersion(existing Existing, target string) string {
	current := existing.ControlPlane.DesiredVersion()
	if current != versions.Full(current) && versions.Same(current, target) {
		return target // the provider has shortened it
	}
	return current
}

// NextVersionsBy is NextVersions with the result of AskUpgradePlan.
func NextVersionsBy(planned hooks.UpgradePlan, cluster *clusterv1.Cluster, class *clusterv1.ClusterClass, existing Existing) (Upgrade, error) {
	topology := cluster.Spec.Topology
	target := versions.Full(topology.Version)
	upgrade := Upgrade{Versions: Versions{ControlPlane: target, Workers: map[Group]string{}}, pins: Pins(cluster)}
	if existing.ControlPlane == nil || existing.ControlPlane.DesiredVersion() == "" {
		return upgrade, CheckPins(cluster, existing)
	}
	current := currentVersion(existing, target)
	path, err := upgradePath(current, target, class.Spec.KubernetesVersions)
	steps := versionsOf(planned.ControlPlaneUpgrades)
	reached := slices.Index(steps, versions.Full(current))
	if len(steps) > 0 {
		path, err = steps[reached+1:], nil
	}
	corrects := reached < 0 && correctsControlPlane(existing.ControlPlane, current, target) && mayCorrect(cluster)
	if corrects {
		path, err = []string{target}, nil
	}
	if err = cmp.Or(err, CheckPins(cluster, existing)); err != nil {
		return upgrade, err
	}
	concurrency, err := upgradeConcurrency(cluster)
	if err != nil {
		return upgrade, err
	}
	upgrade.Versions.ControlPlane = current
	step := nextStep{current: versions.Full(current), existing: existing, busy: controlPlaneBusy(existing.ControlPlane), sequence: upgradeSequence(topology.Workers)}
	if len(path) > 0 {
		step.next = path[0]
	}
	step.mayCorrect = mayCorrect(cluster)
	stops := versionsOf(planned.WorkersUpgrades)
	step.workersFirst, upgrade.Route = slices.Contains(stops, step.current), step.route(current, path, stops)
	step.planWorkers(concurrency, &upgrade)
	step.planNewWorkers(&upgrade)
	pinned := step.planPins(target, &upgrade)
	if step.next == "" {
		return upgrade, nil
	}
	switch workers := append(step.blockingWorkers(), pinned...); {
	case step.busy != "" && !corrects:
		upgrade.ControlPlanePending = fmt.Sprintf("the control plane gets %s when it is stable: %s", step.next, step.busy)
	case len(workers) > 0:
		upgrade.ControlPlanePending = fmt.Sprintf("the control plane gets %s after the upgrade of %s", step.next, GroupsText(workers))
	default:
		upgrade.Versions.ControlPlane = step.next
		if step.next != target {
			upgrade.ControlPlanePending = fmt.Sprintf("the control plane reaches %s through %s", target, step.next)
		}
	}
	return upgrade, nil
}

// upgradePath returns the next versions of a control plane, without the current one.
func upgradePath(from, to string, known []string) ([]string, error) {
	have, err := versions.Parse(from)
	if err != nil {
		return nil, fmt.Errorf("the control plane's version: %w", err)
	}
	want, err := versions.Parse(to)
	if err != nil {
		return nil, fmt.Errorf("spec.topology.version: %w", err)
	}
	switch step := versions.StepBetween(have, want); {
	case from == to:
		return nil, nil
	case step == versions.Downgrade:
		return nil, fmt.Errorf("spec.topology.version is %s, but the control plane has %s, and Kubernetes cannot be downgraded: set %s or newer", to, from, from)
	case step == versions.OtherMajor:
		return nil, fmt.Errorf("spec.topology.version %s has another major version than the control plane (%s)", to, from)
	}
	path, missing := versions.Between(have, want, known)
	if missing != "" {
		return nil, fmt.Errorf("the control plane cannot skip Kubernetes %s on its way from %s to %s: "+
			"add a %[1]s release to spec.kubernetesVersions of the ClusterClass, or set it in spec.topology.version first", missing, from, to)
	}
	return append(path, to), nil
}

// controlPlaneBusy returns why a control plane must not get another version now; empty if it may.
func controlPlaneBusy(controlPlane *contract.Object) string {
	desired := controlPlane.DesiredVersion()
	if !controlPlane.ControlPlaneInitialized() {
		return "it is not initialized"
	}
	for _, running := range controlPlane.RunningVersions() {
		if !versions.Reached(running, desired) {
			return fmt.Sprintf("some of its machines have %s, not %s", running, desired)
		}
	}
	counts := controlPlane.Replicas()
	if counts.Desired == nil {
		return ""
	}
	if controlPlane.ExternallyManagedControlPlane() {
		counts.Ready = nil // k0s counts Machines, which have no Nodes then and are never Ready
	}
	for _, count := range []struct {
		name  string
		value *int32
	}{{"exist", counts.Current}, {"are up to date", counts.UpToDate}, {"are ready", counts.Ready}} {
		if count.value != nil && *count.value != *counts.Desired {
			return fmt.Sprintf("%d of %d machines %s", *count.value, *counts.Desired, count.name)
		}
	}
	return ""
}

// nextStep decides on the versions of workers.
type nextStep struct {
	// current and next are versions of the control plane; next is empty after the last one.
	current, next string
	busy          string
	existing      Existing
	sequence      []sequenced
	// workersFirst is true if an extension has planned the current version for workers.
	workersFirst bool
	mayCorrect   bool
}

// isBehind reports whether workers need the current version before the control plane gets the next one.
func (n nextStep) isBehind(version string) bool {
	return tooOld(version, n.next) || n.workersFirst && version != n.current
}

// sequenced is a group in the order of upgrades.
type sequenced struct {
	Group
	deferred bool
}

// upgradeSequence returns the MachineDeployments, then the MachinePools, without the pinned ones.
func upgradeSequence(workers clusterv1.WorkersTopology) []sequenced {
	var sequence []sequenced
	held := false
	add := func(group Group, metadata clusterv1.ObjectMeta, pinned string) {
		_, holds := metadata.Annotations[HoldUpgradeSequenceAnnotation]
		_, defers := metadata.Annotations[DeferUpgradeAnnotation]
		held = held || holds
		if pinned == "" {
			sequence = append(sequence, sequenced{group, held || defers})
		}
	}
	for i := range workers.MachineDeployments {
		add(DeploymentGroup(workers.MachineDeployments[i].Name), workers.MachineDeployments[i].Metadata, workers.MachineDeployments[i].Version)
	}
	for i := range workers.MachinePools {
		add(PoolGroup(workers.MachinePools[i].Name), workers.MachinePools[i].Metadata, workers.MachinePools[i].Version)
	}
	return sequence
}

// planWorkers selects the existing groups that get the current version of the control plane.
func (n nextStep) planWorkers(concurrency int, upgrade *Upgrade) {
	upgrading := 0
	for _, one := range n.sequence {
		if workers, exists := n.existing.Workers[one.Group]; exists && workers.IsUpgrading() {
			upgrading++
		}
	}
	for _, one := range n.sequence {
		workers, exists := n.existing.Workers[one.Group]
		if !exists {
			continue
		}
		has := workers.MachineSpec().Version
		upgrade.Versions.Workers[one.Group] = has
		switch {
		case has == n.current && n.next == "":
		case one.deferred:
			upgrade.Deferred = append(upgrade.Deferred, one.Group)
		case n.busy == "" && n.next == "" && n.correctsWorkers(workers, n.current):
			upgrade.Versions.Workers[one.Group] = n.current
		case has != n.current && n.busy == "" && (n.next == "" || n.isBehind(has)) && upgrading < concurrency:
			upgrading++
			upgrade.Versions.Workers[one.Group] = n.current
		default:
			upgrade.Pending = append(upgrade.Pending, one.Group)
		}
	}
}

// planNewWorkers delays new groups until the control plane has its last version, so that their machines are created once. If
// a deferred group stops the control plane, they are created now, because they may be its successors.
func (n nextStep) planNewWorkers(upgrade *Upgrade) {
	stopped := slices.ContainsFunc(upgrade.Deferred, func(group Group) bool { return n.isBehind(upgrade.Versions.Workers[group]) })
	wait := n.next != "" && !stopped || isUpgrading(n.existing.ControlPlane)
	for _, one := range n.sequence {
		if _, exists := n.existing.Workers[one.Group]; !exists {
			upgrade.Versions.Workers[one.Group] = n.current
			if wait {
				upgrade.NotCreated = append(upgrade.NotCreated, one.Group)
			}
		}
	}
}

// KeepsRemoved reports whether a group that is no longer in the topology stays for now. While its possible successors wait
// for the control plane, its Pods would have no other Nodes.
func (u Upgrade) KeepsRemoved(workers ExistingWorkers) bool {
	return len(u.NotCreated) > 0 && !tooOld(workers.MachineSpec().Version, u.Versions.ControlPlane)
}

// blockingWorkers returns the groups that are too old for the next version of the control plane, or whose machines are being
// upgraded.
func (n nextStep) blockingWorkers() []Group {
	var groups []Group
	for _, one := range n.sequence {
		workers, exists := n.existing.Workers[one.Group]
		if exists && (n.isBehind(workers.MachineSpec().Version) || workers.IsUpgrading() && !n.correctsWorkers(workers, n.next)) {
			groups = append(groups, one.Group)
		}
	}
	return groups
}

// tooOld reports whether workers of a version may not run beside a control plane of another one.
func tooOld(workers, controlPlane string) bool {
	have, err := versions.Parse(workers)
	want, wantErr := versions.Parse(controlPlane)
	return err == nil && wantErr == nil && versions.KubeletTooOld(have, want)
}

func isUpgrading(controlPlane *contract.Object) bool {
	return slices.ContainsFunc(controlPlane.RunningVersions(), func(running string) bool {
		return !versions.Reached(running, controlPlane.DesiredVersion())
	})
}

func upgradeConcurrency(cluster *clusterv1.Cluster) (int, error) {
	text, exists := cluster.Annotations[UpgradeConcurrencyAnnotation]
	if !exists {
		return 1, nil
	}
	concurrency, err := strconv.Atoi(text)
	if err != nil || concurrency < 1 {
		return 0, fmt.Errorf("annotation %s is %q: set a number of 1 or more", UpgradeConcurrencyAnnotation, text)
	}
	return concurrency, nil
}
