// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// doubtfulFlags covers the parts of a Cluster too. With a built-in class, the topology reports such flags by their variables.
func doubtfulFlags(tree clustertree.Tree, object clustertree.Object) (warnings []Problem) {
	if tree.Cluster == nil || builtin.ClassOf(tree.Cluster) != "" || tree.Cluster.DeletionTimestamp != nil {
		return nil
	}
	isCluster := object.Kind == clusterv1.ClusterKind
	check := func(config *contract.Object, version string) {
		if config == nil {
			return
		}
		if doubts := bootstrap.DoubtfulFlags(config.Unstructured, version); len(doubts) > 0 {
			condition := conditions.False("FlagsUnderstood", "DoubtfulFlag", plan.JoinFirst(doubts, 3, "; "))
			warnings = append(warnings, Problem{Object: clustertree.Of(config), Condition: condition})
		}
	}
	if tree.ControlPlane != nil && (isCluster || (analysis{tree}).isControlPlane(object)) {
		check(tree.ControlPlane, tree.ControlPlane.DesiredVersion())
	}
	// The Machines of one owner have one template, so one of them is enough.
	checked := map[string]bool{}
	for i := range tree.Machines {
		machine := &tree.Machines[i]
		owner := machine.Name
		if controller := metav1.GetControllerOfNoCopy(machine); controller != nil {
			owner = controller.Kind + "/" + controller.Name
		}
		isOfGroup := object.Kind == clusterv1.MachineDeploymentKind && machine.Labels[clusterv1.MachineDeploymentNameLabel] == object.GetName()
		isItself := object.Kind == clusterv1.MachineKind && object.GetName() == machine.Name
		isConcerned := !machines.IsControlPlane(machine) && (isCluster || isOfGroup || isItself)
		if config := tree.BootstrapConfigs[machine.Name]; config != nil && isConcerned && !checked[owner] {
			checked[owner] = true
			check(config, machine.Spec.Version)
		}
	}
	for _, pool := range tree.MachinePools {
		if isCluster || object.Kind == clustertree.MachinePoolKind.Kind && object.GetName() == pool.Name {
			check(tree.PoolConfigs[pool.Name], pool.Spec.Template.Spec.Version)
		}
	}
	return warnings
}
