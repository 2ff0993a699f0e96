// SPDX-License-Identifier: Apache-2.0

package core

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

// appReplicas is the number of Pods of the user's application.
const appReplicas = 2

// schedulePods acts as the controllers of Kubernetes: it deletes Pods of deleted Nodes and starts the
// missing replicas of the application on schedulable Nodes.
func (c *WorkloadCluster) schedulePods() {
	if !c.APIAvailable() {
		return
	}
	running := 0
	for _, pod := range c.Store.All(podKind.GroupKind()) {
		switch {
		case c.Store.Find(NodeKind.GroupKind(), types.NamespacedName{Name: nodeNameOf(pod)}) == nil:
			c.Store.Remove(pod)
		case isAppPod(pod):
			running++
		}
	}
	var schedulable []string
	for _, node := range c.Store.All(NodeKind.GroupKind()) {
		unschedulable, _, _ := unstructured.NestedBool(node.Object, "spec", "unschedulable")
		_, controlPlane := node.GetLabels()["node-role.kubernetes.io/control-plane"]
		if !unschedulable && !controlPlane && nodeReadyStatus(node) == "True" {
			schedulable = append(schedulable, node.GetName())
		}
	}
	for ; running < appReplicas && len(schedulable) > 0; running++ {
		c.counter++
		key := types.NamespacedName{Namespace: "default", Name: fmt.Sprintf("app-%d", c.counter)}
		c.Create(&unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "v1", "kind": "Pod", "metadata": map[string]any{"namespace": key.Namespace, "name": key.Name, "labels": map[string]any{"app": "app"}},
			"spec": map[string]any{"nodeName": schedulable[running%len(schedulable)], "containers": []any{map[string]any{"name": "app", "image": "app"}}},
		}})
		c.setPodRunning(key)
	}
	c.updateDisruptionBudget(running)
}

func isAppPod(pod *unstructured.Unstructured) bool { return pod.GetLabels()["app"] == "app" }

func nodeNameOf(pod *unstructured.Unstructured) string {
	node, _, _ := unstructured.NestedString(pod.Object, "spec", "nodeName")
	return node
}

func (c *WorkloadCluster) updateDisruptionBudget(running int) {
	budget := c.Store.Find(budgetKind.GroupKind(), types.NamespacedName{Namespace: "default", Name: "app"})
	if budget == nil {
		return
	}
	allowed := int64(running)
	if c.budgetExhausted {
		allowed = 0
	}
	c.Store.MustModify(budget, "status", func(content map[string]any) {
		content["status"] = map[string]any{
			"disruptionsAllowed": allowed, "currentHealthy": int64(running), "desiredHealthy": int64(0), "expectedPods": int64(appReplicas),
			"observedGeneration": budget.GetGeneration(),
		}
	})
}

// AppPodsOn counts the Pods of the application on a Node.
func (c *WorkloadCluster) AppPodsOn(node string) int {
	return len(slices.DeleteFunc(slices.Clone(c.Store.All(podKind.GroupKind())), func(pod *unstructured.Unstructured) bool {
		return !isAppPod(pod) || nodeNameOf(pod) != node
	}))
}
