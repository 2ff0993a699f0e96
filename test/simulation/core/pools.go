// SPDX-License-Identifier: Apache-2.0

package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// poolManifests add a MachinePool to the other manifests. The health check of the workers selects its Machines too.
const poolManifests = `---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachinePool
metadata: {namespace: default, name: c-pool}
spec:
  clusterName: c
  replicas: 2
  template:
    metadata: {labels: {pool: workers}}
    spec:
      clusterName: c
      version: v1.36.3
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachinePool, name: c-pool}
      bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfig, name: c-pool}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachinePool
metadata: {namespace: default, name: c-pool}
spec: {template: {customImage: a}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfig
metadata: {namespace: default, name: c-pool}
spec: {files: [{path: /etc/password, contentFrom: {secret: {name: users-secret, key: password}}}]}
`

const poolName = "c-pool"

var (
	poolKind      = clusterv1.GroupVersion.WithKind(clusterv1.MachinePoolKind)
	infraPoolKind = infrav1.GroupVersion.WithKind(infrav1.DockerMachinePoolKind)
)

// poolActions are changes of the MachinePool. Only scenarios contain them.
var poolActions = map[string]StepType{
	"the user scales the pool": {Do: func(sim *Simulation, step Step) {
		sim.SetField(poolKind, poolName, int64(step.Choice%5), "spec", "replicas")
	}},
	"the user changes the image of the pool": {Do: func(sim *Simulation, step Step) {
		sim.SetField(infraPoolKind, poolName, []string{"a", "b"}[step.Choice%2], "spec", "template", "customImage")
	}},
	"the user deletes the pool": {Do: func(sim *Simulation, _ Step) { sim.DeleteIfExists(poolKind, poolName) }},
	"the user deletes the pool with --cascade=orphan and applies it again": {MaxDuration: 3 * time.Minute, Do: func(sim *Simulation, step Step) {
		sim.deleteOrphaning(step, poolKind, poolName)
	}},
}

func inPool(machine metav1.Object) bool {
	return machine.GetLabels()[clusterv1.MachinePoolNameLabel] == poolName
}

// isPoolToken reports whether a bootstrap token belongs to the pool, which needs one at all times.
func isPoolToken(token *unstructured.Unstructured) bool {
	return strings.Contains(secretValue(token, "description"), Namespace+"/"+poolName+" ")
}

// unmetPoolGoals returns the replicas of the pool, and its differences from the requests of the user.
func (sim *Simulation) unmetPoolGoals() (replicas int, problems []string) {
	object := sim.Find(poolKind, poolName)
	if object == nil {
		if sim.Find(infraPoolKind, poolName) != nil {
			problems = append(problems, "the infrastructure pool remains")
		}
		return 0, problems
	}
	pool := sim.Store.Typed(object).(*clusterv1.MachinePool)
	replicas = int(*pool.Spec.Replicas)
	owned := sim.Invariants.Machines(func(m *clusterv1.Machine) bool { return metav1.IsControlledBy(m, pool) })
	counts := []int{len(owned), len(pool.Spec.ProviderIDList), len(pool.Status.NodeRefs), int(ptr.Deref(pool.Status.AvailableReplicas, 0)), int(ptr.Deref(pool.Status.UpToDateReplicas, 0))}
	if slices.Min(counts) != replicas || slices.Max(counts) != replicas || pool.DeletionTimestamp != nil {
		problems = append(problems, fmt.Sprintf("the pool of %d has %v Machines, provider IDs, Nodes, available and up-to-date replicas", replicas, counts))
	}
	image := sim.imageOf(infraPoolKind, poolName, "spec", "template")
	for _, machine := range owned {
		if why := sim.machineProblem(machine, pool.Spec.Template.Spec.Version); why != "" {
			problems = append(problems, "Machine "+machine.Name+": "+why)
		}
		// The status would count a host as up to date if its provider overlooked the change.
		if have := sim.imageOf(InfraMachineKind, machine.Name, "spec"); have != image {
			problems = append(problems, fmt.Sprintf("Machine %s has the image %q, want %q", machine.Name, have, image))
		}
	}
	if data := sim.Find(SecretKind, poolName); data == nil || !sim.Workload.tokenValid(secretValue(data, "value")) {
		problems = append(problems, "the pool has no bootstrap data with a valid token")
	}
	return replicas, problems
}

// imageOf returns the image below a path in an object of the provider; empty if the object does not exist.
func (sim *Simulation) imageOf(kind schema.GroupVersionKind, name string, path ...string) string {
	object := sim.Find(kind, name)
	if object == nil {
		return ""
	}
	image, _, _ := unstructured.NestedString(object.Object, append(path, "customImage")...)
	return image
}

// renewsPoolToken reports whether a write is of a Secret with the token of a pool, in the first minute of a later period of that token.
// Such a write is not counted, because a settled pool needs it too.
func (sim *Simulation) renewsPoolToken(written any) bool {
	const period = 2 * time.Hour
	object, ok := written.(interface{ GetObjectKind() schema.ObjectKind })
	if !ok || sim.Actor.Kind != KubeadmConfigKind.Kind || object.GetObjectKind().GroupVersionKind() != SecretKind {
		return false
	}
	config := sim.Find(KubeadmConfigKind, sim.Actor.Key.Name)
	if config == nil || !Mentions(config.Object["metadata"], poolKind.Kind) {
		return false
	}
	age := sim.Now.Sub(config.GetCreationTimestamp().Time)
	return age >= period && age%period < time.Minute
}
