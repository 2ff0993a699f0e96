// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// VersionedControlPlane is the control plane object of any provider.
type VersionedControlPlane interface {
	GetKind() string
	GetName() string
	DesiredVersion() string
	RunningVersions() []string
}

// Preflight checks whether a new worker can join a control plane.
type Preflight struct {
	// Workers is the MachineSet or MachinePool. Its labels and annotations select the checks.
	Workers metav1.Object
	// TemplateAnnotations are those of the bootstrap template, which knows whether it installs another kubeadm. Those of Workers override them.
	TemplateAnnotations map[string]string
	// TemplateOwner is the kind and name of the object in which the user changes Version.
	TemplateOwner, Version string
	// Kubeadm reports whether the worker joins with kubeadm.
	Kubeadm bool
	// ControlPlane is nil if it does not exist. MachineVersions are the versions of its Machines.
	ControlPlane    VersionedControlPlane
	MachineVersions []string
	// WindowClosed is true while upgrades wait for a maintenance window.
	WindowClosed bool

	// pinned is true if a topology gives the workers a version of their own.
	pinned bool
}

// Run explains why no worker can be created or replaced now; nil if one can. It checks only control planes with a version.
//
// A control plane that is not initialized yet blocks nothing: by the contract, bootstrap providers wait for it, and hosts can
// be prepared meanwhile.
func (p Preflight) Run(cluster *clusterv1.Cluster) *plan.Decision {
	ref := cluster.Spec.ControlPlaneRef
	p.pinned = PinnedVersion(cluster, p.Workers.GetLabels()) != ""
	if !ref.IsDefined() || p.Skips(clusterv1.MachineSetPreflightCheckAll) {
		return nil
	}
	if p.ControlPlane == nil && len(p.MachineVersions) > 0 {
		return new(plan.Wait("ControlPlaneNotFound", fmt.Sprintf("%s %s does not exist, but Machines of the control plane do; apply it again, then Machines are created", ref.Kind, ref.Name)))
	}
	if p.ControlPlane == nil || p.ControlPlane.DesiredVersion() == "" || p.WindowClosed && p.joinsBetweenWindows() {
		return nil
	}
	for _, check := range []struct {
		name clusterv1.MachineSetPreflightCheck
		run  func() *plan.Decision
	}{
		{clusterv1.MachineSetPreflightCheckControlPlaneIsStable, p.controlPlaneIsStable},
		{clusterv1.MachineSetPreflightCheckKubernetesVersionSkew, p.kubernetesVersionSkew},
		{clusterv1.MachineSetPreflightCheckKubeadmVersionSkew, p.kubeadmVersionSkew},
		{clusterv1.MachineSetPreflightCheckControlPlaneVersionSkew, p.controlPlaneVersionSkew},
	} {
		if p.Skips(check.name) {
			continue
		}
		if problem := check.run(); problem != nil {
			return p.withWindow(problem, cluster)
		}
	}
	return nil
}

// Skips reports whether an annotation disables a check.
func (p Preflight) Skips(check clusterv1.MachineSetPreflightCheck) bool {
	const key = clusterv1.MachineSetSkipPreflightChecksAnnotation
	for listed := range strings.SplitSeq(cmp.Or(p.Workers.GetAnnotations()[key], p.TemplateAnnotations[key]), ",") {
		if listed := clusterv1.MachineSetPreflightCheck(strings.TrimSpace(listed)); listed == check || listed == clusterv1.MachineSetPreflightCheckAll {
			return true
		}
	}
	return false
}

// FailedCheck returns the check that has caused an outcome, by its name in that annotation; empty for other outcomes.
func FailedCheck(outcome plan.Outcome) clusterv1.MachineSetPreflightCheck {
	return checksByReason[outcome.Reason]
}

var checksByReason = map[string]clusterv1.MachineSetPreflightCheck{
	"ControlPlaneNotStable":   clusterv1.MachineSetPreflightCheckControlPlaneIsStable,
	"KubernetesVersionSkew":   clusterv1.MachineSetPreflightCheckKubernetesVersionSkew,
	"KubeadmVersionSkew":      clusterv1.MachineSetPreflightCheckKubeadmVersionSkew,
	"ControlPlaneVersionSkew": clusterv1.MachineSetPreflightCheckControlPlaneVersionSkew,
}

// controlPlaneIsStable waits for the end of an upgrade.
func (p Preflight) controlPlaneIsStable() *plan.Decision {
	desired, lowest, problem := p.controlPlaneVersions()
	switch {
	case problem != nil:
		return problem
	case lowest.LessThan(desired):
		return new(plan.Wait("ControlPlaneNotStable", fmt.Sprintf("%s is being upgraded from v%s to v%s; Machines are created afterwards",
			p.controlPlaneName(), lowest, desired)).AsPlanned())
	default:
		return nil
	}
}

// kubernetesVersionSkew rejects kubelets that are newer than an API server, or too old for it.
func (p Preflight) kubernetesVersionSkew() *plan.Decision {
	wanted, problem := p.templateVersion()
	if wanted == nil || problem != nil {
		return problem
	}
	desired, lowest, problem := p.controlPlaneVersions()
	switch {
	case problem != nil:
		return problem
	case versions.KubeletTooNew(wanted, lowest):
		return new(plan.Block("KubernetesVersionSkew", fmt.Sprintf("spec.template.spec.version of %s, v%s, is newer than %s at v%s; upgrade the control plane first, or set the version to v%s",
			p.TemplateOwner, wanted, p.controlPlaneName(), lowest, lowest)))
	case versions.KubeletTooOld(wanted, desired):
		return new(plan.Block("KubernetesVersionSkew", fmt.Sprintf("spec.template.spec.version of %s, v%s, is more than %d minor versions older than %s at v%s; set it to %s",
			p.TemplateOwner, wanted, versions.MaxKubeletSkew, p.controlPlaneName(), desired, versions.Full(p.ControlPlane.DesiredVersion()))))
	default:
		return nil
	}
}

// kubeadmVersionSkew requires the minor version of the control plane, because kubeadm joins no other one.
func (p Preflight) kubeadmVersionSkew() *plan.Decision {
	wanted, problem := p.templateVersion()
	if !p.Kubeadm || wanted == nil || problem != nil {
		return problem
	}
	desired, _, problem := p.controlPlaneVersions()
	if problem != nil {
		return problem
	}
	if !versions.KubeadmCanJoin(wanted, desired) {
		if p.pinned {
			return new(plan.Block("KubeadmVersionSkew", fmt.Sprintf("%s is pinned to v%s, and kubeadm cannot join %s at v%s; "+
				"set the version of this group in spec.topology.workers of the Cluster to %s",
				p.TemplateOwner, wanted, p.controlPlaneName(), desired, versions.Full(p.ControlPlane.DesiredVersion()))))
		}
		if _, managed := p.Workers.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; managed {
			return new(plan.Wait("KubeadmVersionSkew",
				fmt.Sprintf("%s has v%s, and kubeadm cannot join %s at v%s; Machines are created after the topology has upgraded this group",
					p.TemplateOwner, wanted, p.controlPlaneName(), desired)))
		}
		return new(plan.Block("KubeadmVersionSkew", fmt.Sprintf("spec.template.spec.version of %s, v%s, has another minor version than %s at v%s, and kubeadm cannot join it; set the version to %s",
			p.TemplateOwner, wanted, p.controlPlaneName(), desired, versions.Full(p.ControlPlane.DesiredVersion()))))
	}
	return nil
}

// controlPlaneVersionSkew requires the version of the control plane in a managed topology. A Machine with another version
// would be replaced at once, unless its group is pinned.
func (p Preflight) controlPlaneVersionSkew() *plan.Decision {
	wanted, problem := p.templateVersion()
	if _, managed := p.Workers.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; !managed || p.pinned || wanted == nil || problem != nil {
		return problem
	}
	desired, _, problem := p.controlPlaneVersions()
	if problem != nil {
		return problem
	}
	if text := p.ControlPlane.DesiredVersion(); versions.IsOlder(p.Version, text) || versions.IsOlder(text, p.Version) {
		return new(plan.Wait("ControlPlaneVersionSkew", fmt.Sprintf("%s has version v%s and %s has v%s; Machines are created after the topology has updated the version",
			p.TemplateOwner, wanted, p.controlPlaneName(), desired)).AsPlanned())
	}
	return nil
}

// templateVersion is nil if the template has no version.
func (p Preflight) templateVersion() (*version.Version, *plan.Decision) {
	text := p.Version
	if text == "" {
		return nil, nil
	}
	parsed, err := version.ParseSemantic(text)
	if err != nil {
		return nil, new(plan.Block("InvalidVersion", fmt.Sprintf("spec.template.spec.version of %s, %q, is not a Kubernetes version; write it as v1.37.1", p.TemplateOwner, text)))
	}
	return parsed, nil
}

// controlPlaneVersions returns the desired version of a control plane and the lowest running one. If none is older, both are
// the same.
func (p Preflight) controlPlaneVersions() (desired, lowest *version.Version, problem *plan.Decision) {
	desired, err := versions.Parse(p.ControlPlane.DesiredVersion())
	if err != nil {
		return nil, nil, new(plan.Block("InvalidControlPlaneVersion", fmt.Sprintf("spec.version of %s, %q, is not a Kubernetes version; correct it there", p.controlPlaneName(), p.ControlPlane.DesiredVersion())))
	}
	lowest = desired
	for _, text := range slices.Concat(p.ControlPlane.RunningVersions(), p.MachineVersions) {
		if !versions.IsOlder(text, p.ControlPlane.DesiredVersion()) {
			continue
		}
		if parsed, err := versions.Parse(text); err == nil && parsed.LessThan(lowest) {
			lowest = parsed
		}
	}
	return desired, lowest, nil
}

func (p Preflight) controlPlaneName() string {
	return p.ControlPlane.GetKind() + " " + p.ControlPlane.GetName()
}
