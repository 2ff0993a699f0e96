// SPDX-License-Identifier: Apache-2.0

package deletion

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Detail returns the reason why the deletion is not finished.
func Detail(tree clustertree.Tree) string {
	condition := conditions.Find(tree.Cluster.Status.Conditions, clusterv1.DeletingCondition)
	if condition == nil || condition.Status != metav1.ConditionTrue {
		return ""
	}
	if condition.Message != "" {
		return phrase.FirstLine(condition.Message)
	}
	return condition.Reason
}

// Problems returns the Deleting conditions of the remaining objects. Machines are first, because the others
// wait for them.
func Problems(tree clustertree.Tree) []diagnosis.Problem {
	var objects []clustertree.Object
	for _, machine := range tree.Machines {
		if infra := tree.InfraMachines[machine.Name]; infra != nil {
			objects = append(objects, clustertree.Of(infra))
		}
		objects = append(objects, clustertree.OfMachine(machine))
	}
	for _, pool := range tree.MachinePools {
		objects = append(objects, clustertree.OfMachinePool(pool))
	}
	for _, other := range tree.Others {
		objects = append(objects, clustertree.Of(other))
	}
	if tree.Infrastructure != nil {
		objects = append(objects, clustertree.Of(tree.Infrastructure))
	}
	if tree.Cluster != nil {
		objects = append(objects, clustertree.OfCluster(tree.Cluster))
	}
	var list []diagnosis.Problem
	for _, object := range objects {
		if found := conditions.Find(object.Conditions, clusterv1.DeletingCondition); found != nil && found.Status == metav1.ConditionTrue && found.Message != "" {
			list = append(list, diagnosis.Problem{Object: object, Condition: *found})
		}
	}
	return list
}

// Remaining returns the objects of the tree that are deleted with the Cluster, as "Kind/name", sorted.
func Remaining(tree clustertree.Tree) []string {
	var list []string
	for _, object := range tree.Objects() {
		if object.Kind != clustertree.ClusterResourceSetKind.Kind && !clustertree.IsOfCharts(object.Kind) { // the Cluster does not own these
			list = append(list, object.String())
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// Gone returns the objects that are missing in the newer tree.
func Gone(before, after clustertree.Tree) []string {
	left := Remaining(after)
	return slices.DeleteFunc(Remaining(before), func(name string) bool {
		_, exists := slices.BinarySearch(left, name)
		return exists
	})
}
