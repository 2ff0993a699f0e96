// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// ParseStrategy reads the value of --in-place. The empty one keeps the strategies of the objects.
func ParseStrategy(value string) (inplace.Strategy, error) {
	strategy, known := map[string]inplace.Strategy{"": "", "only": inplace.Only, "if-possible": inplace.IfPossible, "never": inplace.Replace}[value]
	if !known {
		return "", operations.UsageErrorf("--in-place is %q; use --in-place=only, --in-place=if-possible or --in-place=never", value)
	}
	return strategy, nil
}

// chooseStrategy sets the strategy of an edit. obstacle explains why the owner ignores strategies; empty if it does not.
func (r Request) chooseStrategy(u *Plan, e *Edit, owner metav1.Object, obstacle string) error {
	if obstacle != "" {
		if r.Strategy == inplace.Only && e.Needed() {
			return notInPlace(e.ObjectName(), obstacle)
		}
		if (r.Strategy == inplace.IfPossible || isInPlace(u.ControlPlane.Strategy)) && e.Needed() {
			u.addNote(fmt.Sprintf("%s is not updated in place: %s.", e.ObjectName(), obstacle))
		}
		return nil
	}
	present, invalid := inplace.StrategyOf(owner)
	if invalid != nil && r.Strategy == "" {
		return fmt.Errorf("%s: %w, or use --in-place", e.ObjectName(), invalid)
	}
	e.Strategy = cmp.Or(r.Strategy, present)
	e.setsStrategy = e.Strategy != present || invalid != nil
	return nil
}

// strategiesOfWorkers returns the edits that do not wait for the control plane, so that workers get their programs meanwhile.
func (u Plan) strategiesOfWorkers() (edits []Edit) {
	for _, edit := range u.Workers {
		if edit.setsStrategy && isInPlace(edit.Strategy) && u.ControlPlane.From != u.ControlPlane.To {
			edit.To, edit.NewTemplate, edit.Template = edit.From, edit.OldTemplate, nil
			edits = append(edits, edit)
		}
	}
	return edits
}

func isInPlace(strategy inplace.Strategy) bool {
	return strategy == inplace.Only || strategy == inplace.IfPossible
}

func notInPlace(object, obstacle string) error {
	return fmt.Errorf("%s cannot be updated in place: %s; allow new machines with --in-place=if-possible", object, obstacle)
}

const poolObstacle = "the machines of a MachinePool are always replaced"

func controlPlaneObstacle(tree clustertree.Tree) string {
	if tree.ControlPlane.GetKind() != clustertree.KubeadmControlPlaneKind.Kind && !hasHostedControlPlane(tree) {
		return "its provider decides how it updates machines"
	}
	return ""
}

func deploymentObstacle(deployment clusterv1.MachineDeployment) string {
	if deployment.Spec.Rollout.Strategy.Type == clusterv1.OnDeleteMachineDeploymentStrategyType {
		return "with the rollout strategy OnDelete, only new machines get a change"
	}
	return ""
}

// strategyText continues the summary of an edit.
func (e Edit) strategyText() string {
	switch {
	case e.setsStrategy:
		return fmt.Sprintf(" Its update strategy is now %s, and stays so for later changes.", e.Strategy)
	case isInPlace(e.Strategy):
		return fmt.Sprintf(" Its update strategy is %s.", e.Strategy)
	}
	return ""
}

// correctsFailure reports whether a version takes the place of one whose update in place has failed or cannot start. That rollout never
// ends, and the control plane may be unhealthy until it gets the correction.
func correctsFailure(tree clustertree.Tree, to string) bool {
	list := tree.ControlPlaneMachines()
	stopped := diagnosis.UpdateStopped(tree, clustertree.Of(tree.ControlPlane)) || isHeldAt(list, to)
	return (stopped || slices.ContainsFunc(list, hasFailed)) && canReach(list, to)
}

func hasFailed(machine clusterv1.Machine) bool { return inplace.RecordOf(&machine).Ended() }

// canReach reports whether a version is at most one minor version ahead of all Machines, and no downgrade for any.
func canReach(list []clusterv1.Machine, to string) bool {
	return !slices.ContainsFunc(list, func(machine clusterv1.Machine) bool {
		record := inplace.RecordOf(&machine)
		converted := record.Irreversible && record.OutOfService() && route.OtherMinor(record.Version, to)
		return converted || validateVersionStep("", machine.Spec.Version, to) != nil
	})
}

// validateWorkerStrategies refuses the strategy Only for workers that would be replaced.
func (r Request) validateWorkerStrategies(tree clustertree.Tree) (err error) {
	check := func(kind string, object metav1.Object, version, obstacle string) {
		needsUpgrade := object.GetDeletionTimestamp() == nil && version != "" && version != r.Version
		if r.Strategy == inplace.Only && obstacle != "" && needsUpgrade {
			err = cmp.Or(err, notInPlace(kind+" "+object.GetNamespace()+"/"+object.GetName(), obstacle))
		}
	}
	for _, deployment := range tree.MachineDeployments {
		check(clustertree.MachineDeploymentKind.Kind, &deployment, deployment.Spec.Template.Spec.Version, deploymentObstacle(deployment))
	}
	for _, pool := range tree.MachinePools {
		check(clustertree.MachinePoolKind.Kind, &pool, pool.Spec.Template.Spec.Version, poolObstacle)
	}
	return err
}

// HasInPlaceStrategy reports whether the control plane or a MachineDeployment prefers updates in place.
func HasInPlaceStrategy(tree clustertree.Tree) bool {
	return slices.ContainsFunc(StrategyOwners(tree), func(owner clustertree.Object) bool {
		strategy, _ := inplace.StrategyOf(owner)
		return strategy != inplace.Replace
	})
}

// StrategyOwners returns the objects of a cluster that can have a strategy.
func StrategyOwners(tree clustertree.Tree) []clustertree.Object {
	return slices.DeleteFunc(tree.Objects(), func(object clustertree.Object) bool {
		return object.Kind != clustertree.KubeadmControlPlaneKind.Kind && object.Kind != clustertree.MachineDeploymentKind.Kind
	})
}
