// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
)

// strandedBudgets returns, by the display name of a Machine, the budgets that need a Pod of its Node for which no other Node exists. The
// simulation does not find these, because it assumes that evicted Pods run elsewhere. It runs before the controllers evict anything.
func (s *Simulator) strandedBudgets() map[string][]string {
	stranded := map[string][]string{}
	ofNode := map[client.ObjectKey]map[string][]string{}
	for key, workload := range s.clusters {
		ofNode[key] = workload.strandedBudgets()
	}
	for _, machine := range s.machineObjects() {
		cluster := client.ObjectKey{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}
		if budgets := ofNode[cluster][machine.Status.NodeRef.Name]; len(budgets) > 0 {
			stranded[displayName(clusterv1.MachineKind, client.ObjectKeyFromObject(machine))] = budgets
		}
	}
	return stranded
}

// strandedBudgets returns the budgets by Node.
func (c *workloadCluster) strandedBudgets() map[string][]string {
	budgets := typedObjects[policyv1.PodDisruptionBudget](c, budgetKind)
	if len(budgets) == 0 {
		return nil
	}
	nodes := typedObjects[corev1.Node](c, nodeKind)
	alone := slices.DeleteFunc(typedObjects[corev1.Pod](c, podKind), func(pod corev1.Pod) bool {
		owner := metav1.GetControllerOf(&pod)
		staysInDrain := owner != nil && (owner.Kind == "DaemonSet" || owner.Kind == "Node")
		return staysInDrain || slices.ContainsFunc(nodes, func(node corev1.Node) bool { return node.Name != pod.Spec.NodeName && accepts(node, pod) })
	})
	stranded := map[string][]string{}
	for _, budget := range budgets {
		selector, err := metav1.LabelSelectorAsSelector(budget.Spec.Selector)
		if err != nil {
			continue
		}
		stopped := map[string]int32{}
		for _, pod := range alone {
			if pod.Namespace == budget.Namespace && selector.Matches(labels.Set(pod.Labels)) {
				stopped[pod.Spec.NodeName]++
			}
		}
		for node, count := range stopped {
			// A budget that allows nothing already has a warning of its own.
			if allowed := budget.Status.DisruptionsAllowed; allowed > 0 && count > allowed {
				stranded[node] = append(stranded[node], budget.Namespace+"/"+budget.Name)
			}
		}
	}
	return stranded
}

// accepts compares only the taints and the node selector, and so errs on the side of no warning.
func accepts(node corev1.Node, pod corev1.Pod) bool {
	repels := func(taint corev1.Taint) bool {
		tolerates := func(toleration corev1.Toleration) bool {
			return toleration.ToleratesTaint(logr.Discard(), &taint, true)
		}
		return taint.Effect != corev1.TaintEffectPreferNoSchedule && !slices.ContainsFunc(pod.Spec.Tolerations, tolerates)
	}
	selected := labels.SelectorFromSet(pod.Spec.NodeSelector).Matches(labels.Set(node.Labels))
	return selected && !node.Spec.Unschedulable && !slices.ContainsFunc(node.Spec.Taints, repels)
}

func typedObjects[T any](c *workloadCluster, kind schema.GroupVersionKind) (all []T) {
	for _, object := range c.store.All(kind.GroupKind()) {
		var typed T
		if fromUnstructured(object, &typed) {
			all = append(all, typed)
		}
	}
	return all
}

// forgetGrownClusters drops the Machines of clusters that get further workers, which end the wait.
func forgetGrownClusters(stranded map[string][]string, before, after []*clusterv1.Machine) {
	clusterOf := func(machine *clusterv1.Machine) string { return machine.Namespace + "/" + machine.Spec.ClusterName }
	growth := map[string]int{}
	for _, machine := range slices.DeleteFunc(slices.Clone(after), machines.IsControlPlane) {
		growth[clusterOf(machine)]++
	}
	for _, machine := range slices.DeleteFunc(slices.Clone(before), machines.IsControlPlane) {
		growth[clusterOf(machine)]--
	}
	for _, machine := range before {
		if growth[clusterOf(machine)] > 0 {
			delete(stranded, displayName(clusterv1.MachineKind, client.ObjectKeyFromObject(machine)))
		}
	}
}

// drainWarnings names the updates in place that would wait in their drain. A successor would take the Pods, but an update has none.
func drainWarnings(ways []Way, stranded map[string][]string) (warnings []string) {
	for _, way := range ways {
		if budgets := stranded[way.Object]; way.InPlace && way.Drain && len(budgets) > 0 {
			slices.Sort(budgets)
			warnings = append(warnings, fmt.Sprintf("%s: its drain would not end, unlike in this plan: no other Node takes its Pods, and the "+
				"PodDisruptionBudget %s keeps one. Its other Pods would stay down. First add a worker, or delete the budget.", way.Object, strings.Join(budgets, " and ")))
		}
	}
	return warnings
}
