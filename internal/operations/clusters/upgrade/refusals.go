// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// ValidateImage rejects an image of another version, for repositories whose tags are Kubernetes versions.
func (e Edit) ValidateImage() error {
	repository, tag, _ := strings.Cut(e.Image, ":")
	tag, _, _ = strings.Cut(tag, "@")
	if repository != containers.NodeRepository && repository != "kindest/node" {
		return nil
	}
	if tagVersion := nodeimages.VersionInTag.FindString(tag); tagVersion == "" || strings.ReplaceAll(tagVersion, "_", "+") == e.To {
		return nil
	}
	return fmt.Errorf("%s would get image %s with version %s, and its machines would not start; choose an image or a template for %s", e.ObjectName(), e.Image, e.To, e.To)
}

// validateCluster returns an error if the upgrade of a cluster cannot start.
func (r Request) validateCluster(tree clustertree.Tree) error {
	title := fmt.Sprintf("Cluster %s/%s", tree.Cluster.Namespace, tree.Cluster.Name)
	switch {
	case tree.Cluster.DeletionTimestamp != nil:
		return fmt.Errorf("%s is being deleted and cannot be upgraded", title)
	case !tree.Cluster.Spec.ControlPlaneRef.IsDefined():
		return fmt.Errorf("%s has no control plane to upgrade (spec.controlPlaneRef)", title)
	case tree.ControlPlane == nil:
		return fmt.Errorf("%s refers to %s %s, which does not exist; create it, or correct spec.controlPlaneRef", title, tree.Cluster.Spec.ControlPlaneRef.Kind, tree.Cluster.Spec.ControlPlaneRef.Name)
	case tree.ControlPlane.GetDeletionTimestamp() != nil:
		return fmt.Errorf("%s of %s is being deleted and cannot be upgraded", controlPlaneName(tree), title)
	}
	if cause, resume := operations.PausedBy(tree.ControlPlane.Unstructured, tree.Cluster); cause != "" {
		return fmt.Errorf("%s is paused by %s; resume it first with: %s", controlPlaneName(tree), cause, resume)
	}
	return r.ValidateVersion(tree)
}

// ValidateVersion returns an error if the existing control plane of a tree cannot go to the version now.
func (r Request) ValidateVersion(tree clustertree.Tree) error {
	from := versions.Full(tree.ControlPlane.DesiredVersion())
	if from == "" || from == r.Version || tree.Cluster.Spec.Topology.IsDefined() {
		return nil
	}
	if correctsFailure(tree, r.Version) {
		if versions.IsOlder(r.Version, from) {
			return nil // the control plane has not run the version, so no worker has
		}
		return r.validateKubeletSkew(tree, from)
	}
	if err := validateVersionStep(controlPlaneName(tree), from, r.Version); err != nil {
		return err
	}
	if err := r.validateKubeletSkew(tree, from); err != nil {
		return err
	}
	return validateControlPlaneSettled(tree, from)
}

// validateKubeletSkew rejects a control plane version that existing kubelets do not support. Workers are upgraded after
// the control plane.
func (r Request) validateKubeletSkew(tree clustertree.Tree, from string) error {
	want, err := version.ParseSemantic(r.Version)
	if err != nil {
		return nil // validated before
	}
	namespace := operations.NamespaceFlag(tree.Cluster.Namespace)
	type kubelets struct{ kind, name, version, replace string }
	var existing []kubelets
	upgradeFirst := fmt.Sprintf("upgrade the workers to %s first, with: %s", from, shell.Command("slipway upgrade cluster %s%s --to %s --wait", tree.Cluster.Name, namespace, from))
	for _, pool := range tree.MachinePools {
		existing = append(existing, kubelets{clustertree.MachinePoolKind.Kind, pool.Name, pool.Spec.Template.Spec.Version, upgradeFirst})
	}
	replaced := map[string]bool{}
	for _, deployment := range tree.MachineDeployments {
		existing = append(existing, kubelets{clustertree.MachineDeploymentKind.Kind, deployment.Name, deployment.Spec.Template.Spec.Version, upgradeFirst})
		for _, machine := range tree.MachinesOfDeployment(&deployment) {
			replaced[machine.Name] = true
			existing = append(existing, kubelets{clustertree.MachineKind.Kind, machine.Name, machine.Spec.Version,
				"wait for its replacement, see: " + shell.Command("slipway why machinedeployment/%s%s", deployment.Name, namespace)})
		}
	}
	for _, machine := range tree.WorkerMachines() {
		if !replaced[machine.Name] {
			existing = append(existing, kubelets{clustertree.MachineKind.Kind, machine.Name, machine.Spec.Version, "replace it by one with " + from + " first"})
		}
	}
	for _, each := range existing {
		have, err := version.ParseSemantic(each.version)
		if err != nil || have.Major() != want.Major() {
			continue
		}
		title := fmt.Sprintf("%s %s/%s", each.kind, tree.Cluster.Namespace, each.name)
		switch {
		case versions.KubeletTooOld(have, want):
			return fmt.Errorf("%s is at %s, more than %d minor versions older than %s: its kubelet does not work with such a control plane; %s",
				title, each.version, versions.MaxKubeletSkew, r.Version, each.replace)
		case versions.KubeletTooNew(have, want):
			return fmt.Errorf("%s is at %s, newer than %s: a kubelet must not be newer than its control plane; first set it to %s, with a template for that version",
				title, each.version, r.Version, from)
		}
	}
	return nil
}

func controlPlaneName(tree clustertree.Tree) string {
	return fmt.Sprintf("%s %s/%s", tree.ControlPlane.GetKind(), tree.ControlPlane.GetNamespace(), tree.ControlPlane.GetName())
}

// validateControlPlaneSettled rejects an upgrade while the control plane is unhealthy or still rolling out.
func validateControlPlaneSettled(tree clustertree.Tree, from string) error {
	explain := shell.Command("slipway why %s/%s%s", strings.ToLower(tree.ControlPlane.GetKind()), tree.ControlPlane.GetName(), operations.NamespaceFlag(tree.ControlPlane.GetNamespace()))
	list := tree.ControlPlaneMachines()
	other := 0
	for _, machine := range list {
		if !versions.Same(machine.Spec.Version, from) {
			other++
		}
	}
	if other > 0 {
		return fmt.Errorf("%s is still being upgraded to %s, with %d of %s left; wait for that, see: %s", controlPlaneName(tree), from, other, phrase.Plural(len(list), "machine"), explain)
	}
	all := clustertree.Of(tree.ControlPlane).Conditions
	if conditions.Find(all, clusterv1.AvailableCondition) == nil {
		if tree.ControlPlane.GetKind() != clustertree.KubeadmControlPlaneKind.Kind {
			return nil
		}
		return fmt.Errorf("%s has not reported its state yet; wait until it is Available, see: %s", controlPlaneName(tree), explain)
	}
	for _, name := range []string{clusterv1.AvailableCondition, controlplanev1.EtcdClusterHealthyCondition, controlplanev1.ControlPlaneComponentsHealthyCondition} {
		found := conditions.Find(all, name)
		mayBeUnknown := name != clusterv1.AvailableCondition
		if found == nil || found.Status == metav1.ConditionTrue || found.Status == metav1.ConditionUnknown && mayBeUnknown {
			continue
		}
		message := found.Message
		if message == "" {
			message = found.Reason
		}
		return fmt.Errorf("%s is not healthy (%s is %s: %s), and an upgrade would be blocked; for the cause, run: %s", controlPlaneName(tree), name, found.Status, phrase.OneLine(message), explain)
	}
	return nil
}

// validateVersionStep rejects downgrades and steps over a minor version.
func validateVersionStep(title, from, to string) error {
	have, err := versions.Parse(from)
	if err != nil {
		return fmt.Errorf("%s has version %q, which is not a version of Kubernetes; correct it first", title, from)
	}
	want, err := version.ParseSemantic(to)
	if err != nil {
		return operations.UsageErrorf("--to: %q is not a complete version of Kubernetes, such as %s", to, operations.DefaultVersion)
	}
	switch step := versions.StepBetween(have, want); {
	case versions.IsOlder(to, from):
		return fmt.Errorf("%s is at %s, and %s is older: Kubernetes does not support downgrades; choose %s or newer", title, from, to, from)
	case step == versions.OtherMajor:
		return fmt.Errorf("%s is at %s, and %s has another major version, which is not supported; choose one of %s", title, from, to, versions.NextMinor(have))
	case step == versions.SkipsMinor:
		return fmt.Errorf("%s is at %s, and %s skips a minor version, which Kubernetes does not support; first upgrade to %s, including the workers",
			title, from, to, versions.NextMinor(have))
	}
	return nil
}

// validateWorkers returns an error if a MachineDeployment or MachinePool cannot be upgraded.
func (r Request) validateWorkers(workers plan.Object, edit Edit, members []clusterv1.Machine) error {
	if edit.From == r.Version {
		return nil
	}
	rest := "; or upgrade only the control plane with --control-plane-only"
	if cause, resume := operations.PausedBy(plan.LiveObject(edit.Kind, workers), nil); cause != "" {
		return fmt.Errorf("%s is paused by %s and would not replace its machines; resume it first with: %s%s", edit.ObjectName(), cause, resume, rest)
	}
	have, err := version.ParseSemantic(edit.From)
	want, wantErr := version.ParseSemantic(r.Version)
	strategy, _ := inplace.StrategyOf(workers)
	takenBack := (isInPlace(strategy) || isHeldAt(members, r.Version)) && canReach(members, r.Version)
	if err == nil && wantErr == nil && want.LessThan(have) && !takenBack {
		return fmt.Errorf("%s is at %s, and %s is older: Kubernetes does not support downgrades; choose %s or newer%s", edit.ObjectName(), edit.From, r.Version, edit.From, rest)
	}
	return nil
}
