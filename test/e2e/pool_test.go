// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// poolPodManifests run a Pod in the pool, with a budget that refuses its eviction.
const poolPodManifests = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: pooled}
spec:
  selector: {matchLabels: {app: pooled}}
  template:
    metadata: {labels: {app: pooled}}
    spec:
      terminationGracePeriodSeconds: 1
      nodeSelector: {pool: demo-pool}
      containers: [{name: pause, image: "%s"}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: pooled}
spec: {minAvailable: 1, selector: {matchLabels: {app: pooled}}}
`

// testPool adds examples/pools/docker.yaml to a cluster with one worker, and moves the pool to another failure domain. The
// old host has to stay until its Pod may be evicted.
func (w *workloadCluster) testPool(t *testing.T) {
	m := w.management
	example, err := os.ReadFile("../../examples/pools/docker.yaml")
	if err != nil {
		t.Fatal(err)
	}
	m.mustKubectl(strings.ReplaceAll(string(example), talkFrom, w.controlPlane(t).Spec.Version), "apply", "--server-side", "-f", "-")
	w.mustKubectl(t, fmt.Sprintf(poolPodManifests, w.imageInNodes(t, "registry.k8s.io/pause:")), "apply", "-f", "-")
	m.waitForCluster(w.key, 1, 2)
	w.mustKubectl(t, "", "rollout", "status", "deployment/pooled", "--timeout=4m")
	old := w.poolMachine(t)

	m.mustKubectl("", "patch", "machinepool", "demo-pool", "--type=merge", "-p", `{"spec":{"failureDomains":["fd4"]}}`)
	m.mustKubectl("", "wait", "machine/"+old.Name, "--for=condition=Deleting", "--timeout=3m")
	m.expectCondition("Machine", keyOf(old.Name), "Deleting=True", "DrainingNode", "pooled")
	w.mustKubectl(t, "", "delete", "poddisruptionbudget/pooled")
	w.waitForReplacement(t, 1, 2, old.Name)
	w.mustKubectl(t, "", "rollout", "status", "deployment/pooled", "--timeout=4m")
	eventually(t, reportTimeout, "the Pod runs on the new host", func() string {
		status, pods := w.poolMachine(t).Status, w.runningPods(t, "pooled")
		if status.FailureDomain != "fd4" || len(pods) != 1 || pods[0].Spec.NodeName != status.NodeRef.Name {
			return fmt.Sprintf("node %s is in failure domain %q; the Pods are %v", status.NodeRef.Name, status.FailureDomain, pods)
		}
		return ""
	})
}

// poolMachine returns the only Machine of the pool.
func (w *workloadCluster) poolMachine(t *testing.T) clusterv1.Machine {
	t.Helper()
	list := &clusterv1.MachineList{}
	if err := w.management.api.List(t.Context(), list, client.HasLabels{clusterv1.MachinePoolNameLabel}); err != nil || len(list.Items) != 1 {
		t.Fatalf("got %d Machines of the pool, want 1: %v", len(list.Items), err)
	}
	return list.Items[0]
}
