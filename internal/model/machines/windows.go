// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// IsAged reports whether a MachineSet is replaced for the age of its Machines.
func IsAged(set metav1.Object) bool {
	_, marked := set.GetAnnotations()[maintenancev1.AgedAnnotation]
	return marked
}

// ControlPlaneVersion returns the version of a control-plane Machine, and nothing for a worker, even if its template has the
// label of control planes by mistake.
func ControlPlaneVersion(machine *clusterv1.Machine) string {
	if owner := metav1.GetControllerOfNoCopy(machine); !IsControlPlane(machine) || owner != nil && owner.Kind == clusterv1.MachineSetKind {
		return ""
	}
	return machine.Spec.Version
}

// TemplateDeletedReason is in the condition ScalingUp of a MachineSet that cannot create Machines between windows.
const TemplateDeletedReason = "TemplateDeleted"

// LacksTemplate is the fact of a group whose Machines run, and whose template for the next one does not exist. Its subject is the template.
const LacksTemplate facts.Name = "LacksTemplate"

// KeepsTemplate reports whether a MachineSet scales and repairs with its own template between windows, so that neither starts an upgrade.
// begun is true if a Machine has the template of the MachineDeployment.
func KeepsTemplate(set *clusterv1.MachineSet, deployment *clusterv1.MachineDeployment, controlPlane []string, begun bool) bool {
	own, wanted := set.Spec.Template.Spec.Version, deployment.Spec.Template.Spec.Version
	if isAhead(wanted, controlPlane) {
		return !isAhead(own, controlPlane)
	}
	works := ptr.Deref(set.Status.ReadyReplicas, 0) > 0 || slices.Contains(controlPlane, own) // otherwise the new version may be a correction
	return works && !begun && set.Annotations[inplace.RolloutAnnotation] == "" && KeepsVersion(own, wanted, controlPlane) &&
		!slices.ContainsFunc(set.Status.Conditions, func(c metav1.Condition) bool { return c.Reason == TemplateDeletedReason })
}

// KeepsVersion reports whether workers wait for an upgrade, and new ones with their version can still join the control plane.
func KeepsVersion(running, wanted string, controlPlane []string) bool {
	return versions.IsOlder(running, wanted) && Preflight{Version: running, Kubeadm: true, MachineVersions: controlPlane}.joinsBetweenWindows()
}

// PoolVersion returns the version of the new machines of a pool between windows, from the versions of its existing ones.
func PoolVersion(running []string, wanted string, controlPlane []string) string {
	newest := ""
	for _, version := range running {
		if newest == "" || versions.IsOlder(newest, version) {
			newest = version
		}
	}
	if KeepsVersion(newest, wanted, controlPlane) {
		return newest
	}
	return wanted
}

// isAhead reports whether workers of a version can join only after an upgrade of the control-plane Machines.
func isAhead(workers string, controlPlane []string) bool {
	wanted, err := versions.Parse(workers)
	return err == nil && slices.ContainsFunc(controlPlane, func(text string) bool {
		running, err := versions.Parse(text)
		return err == nil && versions.KubeletTooNew(wanted, running)
	})
}

// hold limits a step to scaling and to the replacements whose successors exist.
func (r *rollout) hold() {
	for _, set := range slices.Backward(r.activeSets) {
		notCreated := set.target - max(set.Machines, set.StatusReplicas)
		set.target -= max(min(notCreated, r.totalTarget()-r.Replicas), 0)
	}
	r.MaxSurge, r.MaxUnavailable = min(r.MaxSurge, max(r.totalTarget()-r.Replicas, 0)), 0
}

// joinsBetweenWindows reports whether a worker can join although an upgrade is pending. That may last for days, and must not stop repairs
// and scaling, so only the control-plane Machines that exist count. If they have two minor versions, the earlier one joins.
func (p Preflight) joinsBetweenWindows() (joins bool) {
	wanted, _ := p.templateVersion()
	for _, text := range p.MachineVersions {
		running, err := versions.Parse(text)
		if wanted == nil || err != nil || versions.KubeletTooNew(wanted, running) || versions.KubeletTooOld(wanted, running) {
			return false
		}
		joins = joins || !p.Kubeadm || versions.KubeadmCanJoin(wanted, running)
	}
	return joins
}

// awaitsUpgrade is at the start of its message, because the conditions of owners shorten the end.
const awaitsUpgrade = "new workers can join only after an upgrade that waits for a maintenance window"

// AwaitsUpgrade is the fact of an owner whose repair or new Machine a held upgrade prevents.
const AwaitsUpgrade facts.Name = "AwaitsUpgrade"

// withWindow names the remedy for a failed check that would end by itself in a window.
func (p Preflight) withWindow(problem *plan.Decision, cluster *clusterv1.Cluster) *plan.Decision {
	_, managed := p.Workers.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]
	switch check := FailedCheck(problem.Outcome); {
	case !p.WindowClosed:
		return problem
	case check == clusterv1.MachineSetPreflightCheckControlPlaneIsStable:
		problem.Outcome.Message = awaitsUpgrade + "; to continue it now, run: " + windows.OverrideCommand(cluster)
	case check == clusterv1.MachineSetPreflightCheckKubeadmVersionSkew && managed && !p.pinned:
		problem.Outcome.Message = awaitsUpgrade + "; remove any annotation that defers the upgrade of this group, and run: " + windows.OverrideCommand(cluster)
	default:
		return problem
	}
	return new(problem.With(AwaitsUpgrade).AsPlanned())
}
