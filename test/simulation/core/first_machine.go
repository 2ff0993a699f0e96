// SPDX-License-Identifier: Apache-2.0

package core

import (
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
)

// firstMachineActions wait for the first instance. Their choice is the number of seconds from its creation.
var firstMachineActions = map[string]StepType{
	"the user will delete the first Machine while it starts": {Do: func(sim *Simulation, step Step) {
		sim.afterFirstInstance(step, func() { sim.deleteMachine(step, true) })
	}},
	"the user will upgrade while the first Machine starts": {Do: func(sim *Simulation, step Step) {
		sim.afterFirstInstance(step, func() { sim.upgradeControlPlane(); sim.UpgradeWorkers() })
	}},
}

func (sim *Simulation) afterFirstInstance(step Step, do func()) {
	if len(sim.Cloud.Instances) == 0 {
		sim.After(100*time.Millisecond, func() { sim.afterFirstInstance(step, do) })
		return
	}
	sim.After(time.Duration(step.Choice)*time.Second, do)
}

// noteRelease records the two cases in which a controller may give up the first instance although kubeadm init can still end on it:
// the cloud has not reported the instance, or it has failed its health check without an API.
func (inv *Invariants) noteRelease(before, after *unstructured.Unstructured) {
	sim := inv.sim
	if before == nil || after == nil || after.GetKind() != MachineKind.Kind || after.GetDeletionTimestamp() == nil {
		return
	}
	_, held := before.GetAnnotations()[controlplanev1.PreTerminateHookCleanupAnnotation]
	if _, holds := after.GetAnnotations()[controlplanev1.PreTerminateHookCleanupAnnotation]; !held || holds || sim.controlPlaneInitialized() {
		return
	}
	host := sim.ObservedByActor(sim.infraMachineKind().GroupKind(), client.ObjectKeyFromObject(after))
	failed := ConditionFields(after, clusterv1.OwnerRemediatedCondition) != nil && !sim.Workload.APIAvailable()
	inv.abandoned[after.GetName()] = failed || StatusOf(host)["initialization"] == nil
}

// forgetAbandoned empties a cluster that has ended with its only instance.
func (c *WorkloadCluster) forgetAbandoned() {
	if first := c.InitInstance; first != nil && first.Terminated && c.Sim.Invariants.abandoned[first.Name] {
		c.Sim.Logf("the cluster on %s was abandoned", first.Name)
		c.InitInstance, c.Etcd = nil, etcdmodel.Cluster{HealthInterval: etcdmodel.HealthInterval}
		c.Store = c.Store.NewWithSameSchemas("workload")
		c.Store.OnChange = c.OnChange
	}
}
