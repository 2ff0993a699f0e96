// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// reconcileMachine provisions a host as Metal3 does: it reads its Machine and Cluster in v1beta2 and waits for their old
// conditions. The host's rack becomes the failure domain in its spec.
func reconcileMachine(ctx context.Context, c client.Client, host *unstructured.Unstructured) (done bool, err error) {
	machine, err := readOwner(ctx, c, host, "v1beta2", "Machine")
	if machine == nil {
		return false, err
	}
	cluster := newObject(coreGroup, "v1beta2", "Cluster")
	if err := c.Get(ctx, client.ObjectKey{Namespace: host.GetNamespace(), Name: text(machine, "spec", "clusterName")}, cluster); err != nil {
		return false, err
	}
	old := []string{"status", "deprecated", "v1beta1", "conditions"}
	if !hasCondition(cluster, "InfrastructureReady", "True", old...) || !hasCondition(machine, "BootstrapReady", "True", old...) {
		return false, nil
	}
	if err := c.Patch(ctx, host, mergePatch(`{"spec": {"providerID": "rack://%s", "failureDomain": %q}}`, host.GetName(), rackOf(host))); err != nil {
		return false, err
	}
	return true, c.Status().Patch(ctx, host, mergePatch(`{"status": {"ready": true}}`))
}

func hasCondition(object *unstructured.Unstructured, conditionType, status string, path ...string) bool {
	all, _, _ := unstructured.NestedSlice(object.Object, path...)
	return slices.ContainsFunc(all, func(one any) bool {
		condition, _ := one.(map[string]any)
		return condition["type"] == conditionType && condition["status"] == status
	})
}
