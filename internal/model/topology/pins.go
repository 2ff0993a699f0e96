// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"slices"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// Pin is a group of workers with a version of its own. It takes no part in the sequence of an upgrade, its plan or its hooks.
type Pin struct {
	Group
	Version string
}

// Pins returns the pinned groups of a Cluster, MachineDeployments first.
func Pins(cluster *clusterv1.Cluster) (pins []Pin) {
	workers := &cluster.Spec.Topology.Workers
	for i := range workers.MachineDeployments {
		if group := &workers.MachineDeployments[i]; group.Version != "" {
			pins = append(pins, Pin{DeploymentGroup(group.Name), versions.Full(group.Version)})
		}
	}
	for i := range workers.MachinePools {
		if group := &workers.MachinePools[i]; group.Version != "" {
			pins = append(pins, Pin{PoolGroup(group.Name), versions.Full(group.Version)})
		}
	}
	return pins
}

// CheckPins returns an error if a pinned group would be downgraded, or leave the supported skew before the upgrade ends.
func CheckPins(cluster *clusterv1.Cluster, existing Existing) error {
	for _, pin := range Pins(cluster) {
		target := versions.Full(cluster.Spec.Topology.Version)
		current, has := target, pin.Version
		if existing.ControlPlane != nil && existing.ControlPlane.DesiredVersion() != "" {
			current = versions.Full(currentVersion(existing, target))
		}
		workers, exists := existing.Workers[pin.Group]
		if exists {
			has = workers.MachineSpec().Version
		}
		subject := fmt.Sprintf("spec.topology.workers pins %s to %s", pin.Group, pin.Version)
		switch {
		case versions.IsOlder(target, pin.Version):
			return fmt.Errorf("%s, and workers cannot be newer than the control plane: raise spec.topology.version from %s, or correct the group's version",
				subject, target)
		case versions.IsOlder(pin.Version, has) && !workers.canReturnTo(pin.Version):
			return fmt.Errorf("%s, but it has %s, and Kubernetes cannot be downgraded: set %[2]s or newer", subject, has)
		case tooOld(pin.Version, target) && tooOld(current, target):
			return fmt.Errorf("%s, more than %d minor versions behind %s: upgrade in smaller steps, and raise the group's version after each",
				subject, versions.MaxKubeletSkew, target)
		case tooOld(pin.Version, target):
			return fmt.Errorf("%s, more than %d minor versions behind %s: first set the group's version to %s", subject, versions.MaxKubeletSkew, target, current)
		case tooOld(has, target) && versions.IsOlder(current, pin.Version): // each would wait for the other
			return fmt.Errorf("%s, but it has %s, more than %d minor versions behind %s: first set the group's version to %s",
				subject, has, versions.MaxKubeletSkew, target, current)
		}
	}
	return nil
}

func (w ExistingWorkers) runningVersions() []clusterv1.StatusVersion {
	if w.Pool != nil {
		return w.Pool.Status.Versions
	}
	return w.Deployment.Status.Versions
}

// canReturnTo reports whether no machine has left a version yet, so that an upgrade can be taken back.
func (w ExistingWorkers) canReturnTo(version string) bool {
	running := w.runningVersions()
	return len(running) == 1 && versions.Same(running[0].Version, version)
}

// planPins gives each pinned group its version as soon as no API server is older. It returns the groups that the control plane waits for.
func (n nextStep) planPins(target string, upgrade *Upgrade) (blocking []Group) {
	for _, pin := range upgrade.pins {
		isOlder := func(version string) bool { return versions.IsOlder(version, pin.Version) }
		waits := isOlder(n.current) || slices.ContainsFunc(n.existing.ControlPlane.RunningVersions(), isOlder)
		upgrade.Versions.Workers[pin.Group] = pin.Version
		switch workers, exists := n.existing.Workers[pin.Group]; {
		case !exists && waits:
			upgrade.NotCreated = append(upgrade.NotCreated, pin.Group)
		case !exists:
		case waits && workers.MachineSpec().Version != pin.Version:
			upgrade.Versions.Workers[pin.Group], upgrade.Pending = workers.MachineSpec().Version, append(upgrade.Pending, pin.Group)
		case n.needsControlPlane(workers, pin.Version, target):
			blocking = append(blocking, pin.Group)
		}
	}
	return blocking
}

// needsControlPlane reports whether pinned workers must finish their rollout before the next step of the control plane: they are too
// old for its last version, or could not get their new machines afterwards.
func (n nextStep) needsControlPlane(workers ExistingWorkers, pinned, target string) bool {
	has := workers.MachineSpec().Version
	if tooOld(has, target) || slices.ContainsFunc(workers.runningVersions(), func(v clusterv1.StatusVersion) bool { return tooOld(v.Version, target) }) {
		return true
	}
	return (has != pinned || workers.IsUpgrading()) && workers.CanJoin(pinned, n.current) && !workers.CanJoin(pinned, n.next)
}

// CanJoin reports whether the rule of kubeadm allows new machines of a version beside a control plane.
func (w ExistingWorkers) CanJoin(version, controlPlane string) bool {
	checks := machines.Preflight{Workers: w.Object()}
	if w.Pool == nil && w.Bootstrap != nil {
		checks.TemplateAnnotations = w.Bootstrap.GetAnnotations()
	}
	return canJoin(checks, w.MachineSpec().Bootstrap.ConfigRef.Kind, version, controlPlane)
}

func canJoin(checks machines.Preflight, bootstrapKind, version, controlPlane string) bool {
	return strings.TrimSuffix(bootstrapKind, clusterv1.TemplateSuffix) != "KubeadmConfig" || !route.OtherMinor(version, controlPlane) ||
		checks.Skips(clusterv1.MachineSetPreflightCheckKubeadmVersionSkew)
}

// warnOfPins reports the consequences of pins that would otherwise appear only with the next new machine.
func (b *builder) warnOfPins(all []Workers) {
	for _, pin := range Pins(b.Cluster) {
		workers := all[slices.IndexFunc(all, func(w Workers) bool { return w.Group == pin.Group })]
		checks := machines.Preflight{Workers: workers.Object}
		if !pin.IsPool() {
			checks.TemplateAnnotations = workers.Bootstrap.GetAnnotations()
		}
		if target := versions.Full(b.Cluster.Spec.Topology.Version); !canJoin(checks, workers.Bootstrap.GetKind(), pin.Version, target) {
			b.warn("%s is pinned to %s, so it gets no new machines, not even for repairs: kubeadm cannot join a control plane of %s", pin.Group, pin.Version, target)
		}
		b.checkListed(pin.Version)
		of, own := use{deploymentClass: ClassOfGroup(b.Cluster, pin.Group)}, "machineDeployment"
		if pin.IsPool() {
			of, own = use{poolClass: of.deploymentClass}, "machinePool"
		}
		for _, patch := range b.Class.Spec.Patches {
			if slices.ContainsFunc(patch.Definitions, func(d clusterv1.PatchDefinition) bool { return selectsUse(d.Selector, of) && readsClusterVersion(d) }) {
				b.warn("%s is pinned, but patch %s changes it with each upgrade of the cluster: use builtin.%s.version there", pin.Group, patch.Name, own)
			}
		}
	}
}

func readsClusterVersion(definition clusterv1.PatchDefinition) bool {
	return slices.ContainsFunc(definition.JSONPatches, func(patch clusterv1.JSONPatch) bool {
		return patch.ValueFrom != nil && strings.Contains(patch.ValueFrom.Variable+patch.ValueFrom.Template, "builtin.cluster.topology.version")
	})
}
