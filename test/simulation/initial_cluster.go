// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

const (
	namespace        = "default"
	clusterName      = "c"
	controlPlaneName = "c-control-plane"
	workersName      = "c-workers"
	oldVersion       = "v1.36.3"
	newVersion       = "v1.37.1"
	// plantedSecret is a secret of the user. It must not appear in any text.
	plantedSecret = "hunter2-planted-secret"
)

var (
	clusterKey       = types.NamespacedName{Namespace: namespace, Name: clusterName}
	controlPlaneKind = controlplanev1.GroupVersion.WithKind(controlplanev1.KubeadmControlPlaneKind)
	deploymentKind   = clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind)
)

// manifests are applied by the user. The control plane machines get a file from a Secret, so that the
// bootstrap data contains a secret of the user.
const manifests = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {namespace: default, name: c}
spec:
  clusterNetwork: {pods: {cidrBlocks: [10.244.0.0/16]}, services: {cidrBlocks: [10.96.0.0/16]}, serviceDomain: cluster.local}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerCluster, name: c}
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: c-control-plane}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerCluster
metadata: {namespace: default, name: c}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata: {namespace: default, name: c-1}
spec: {template: {spec: {customImage: a}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata: {namespace: default, name: c-2}
spec: {template: {spec: {customImage: b}}}
---
apiVersion: v1
kind: Secret
metadata: {namespace: default, name: users-secret}
data: {password: aHVudGVyMi1wbGFudGVkLXNlY3JldA==}
---
apiVersion: v1
kind: Secret
metadata: {namespace: default, name: decoy-ca}
data: {}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata: {namespace: default, name: c-control-plane}
spec:
  replicas: %d
  version: v1.36.3
  machineTemplate:
    spec: {infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: c-1}}
  kubeadmConfigSpec:
    clusterConfiguration: {encryptionAlgorithm: ECDSA-P256}
    files:
    - {path: /etc/password, contentFrom: {secret: {name: users-secret, key: password}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata: {namespace: default, name: c-workers}
spec: {template: {spec: {joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: max-pods, value: "50"}]}}}}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {namespace: default, name: c-workers}
spec:
  clusterName: c
  replicas: %d
  selector: {matchLabels: {pool: workers}}
  template:
    metadata: {labels: {pool: workers}}
    spec:
      clusterName: c
      version: v1.36.3
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: c-1}
      bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfigTemplate, name: c-workers}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata: {namespace: default, name: c-control-plane}
spec:
  clusterName: c
  selector: {matchExpressions: [{key: cluster.x-k8s.io/control-plane, operator: Exists}]}
  checks:
    nodeStartupTimeoutSeconds: 480
    unhealthyNodeConditions: [{type: Ready, status: Unknown, timeoutSeconds: 120}, {type: Ready, status: "False", timeoutSeconds: 120}]
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata: {namespace: default, name: c-workers}
spec:
  clusterName: c
  selector: {matchLabels: {pool: workers}}
  checks:
    nodeStartupTimeoutSeconds: 480
    unhealthyNodeConditions: [{type: Ready, status: Unknown, timeoutSeconds: 120}, {type: Ready, status: "False", timeoutSeconds: 120}]
`

// initialCluster describes the cluster at the start of a run.
type initialCluster struct {
	// controlPlanes and workers are replicas. If createdInRun is true, the run starts without the
	// cluster and creates it.
	controlPlanes, workers int
	createdInRun           bool
	// ofClass is true for a cluster of a ClusterClass, which has the same names.
	ofClass bool
	// inFleet adds other Clusters of the class, and limits its changes to waves.
	inFleet bool
	// withPool adds a MachinePool.
	withPool bool
	// sites is the number of management clusters that share hosts; 0 for a cluster in the cloud.
	sites int
}

func (start initialCluster) String() string {
	text := fmt.Sprintf("a cluster of %d control-plane machines and %d workers", start.controlPlanes, start.workers)
	if start.sites > 0 {
		return fmt.Sprintf("%s on %d hosts; management clusters: %d", text, serverCount, start.sites)
	}
	if start.ofClass {
		text += " of a ClusterClass"
	}
	if start.withPool {
		text += " with a MachinePool"
	}
	if start.createdInRun {
		return text + " that is created in the run"
	}
	return text + ", settled"
}

// applyManifests applies the manifests as the user does.
func (sim *simulation) applyManifests(start initialCluster) {
	for _, object := range manifestObjects(start) {
		if _, err := sim.store.ApplyObject(object, "user", true, ""); err != nil {
			panic(fmt.Sprintf("the manifests of the simulation: %v", err))
		}
	}
	if start.inFleet {
		sim.applyFleet()
	}
}

// manifestObjects returns the objects of the manifests, in their order.
func manifestObjects(start initialCluster) []*unstructured.Unstructured {
	var all []*unstructured.Unstructured
	text := manifests
	if start.ofClass {
		text = classManifests
	}
	if start.withPool {
		text += poolManifests
	}
	for document := range strings.SplitSeq(fmt.Sprintf(text, start.controlPlanes, start.workers), "\n---\n") {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &object.Object); err != nil {
			panic(fmt.Sprintf("the manifests of the simulation: %v", err))
		}
		all = append(all, object)
	}
	return all
}

// prepare returns a simulation that starts with the given cluster. It has a violation if the cluster does not settle.
func (r *Runner) prepare(seed uint64, start initialCluster) *simulation {
	if start.createdInRun {
		created := r.newSimulation(seed)
		created.ofClass, created.withPool = start.ofClass, start.withPool
		return created
	}
	settle, _ := r.settled.LoadOrStore(start, sync.OnceValue(func() *simulation { return r.settle(start) }))
	settled := settle.(func() *simulation)()
	sim := settled.fork(seed)
	sim.runner = r // copies of a Runner share their settled clusters
	sim.store.CopyObjects()
	sim.workload.store.CopyObjects()
	if violation := settled.violation; violation != nil {
		sim.reportViolation(violation.Invariant, "during the creation of the cluster, without any fault: %s", violation.Message)
	}
	return sim
}

// settle creates a cluster without any fault.
func (r *Runner) settle(start initialCluster) *simulation {
	sim := r.newSimulation(0)
	sim.ofClass, sim.withPool = start.ofClass, start.withPool
	sim.catchPanic(func() {
		sim.applyManifests(start)
		sim.startProcess()
		if !sim.runUntilSettled(sim.now.Add(time.Hour)) {
			sim.reportViolation(invariantConvergence, "%s%s", strings.Join(sim.unmetGoals(), "; "), sim.conditionMessages())
		}
	})
	return sim
}

// fork copies a simulation without its pending events. A settled simulation has none that matter.
func (sim *simulation) fork(seed uint64) *simulation {
	f := sim.runner.newSimulation(seed)
	f.now, f.startedAt, f.ofClass = sim.now, sim.now, sim.ofClass
	f.withPool = sim.withPool
	clock := func() time.Time { return f.now }
	f.store = sim.store.Fork(clock)
	f.store.ShareObjects()
	f.store.OnChange = f.onChange
	copies := map[*instance]*instance{}
	for uid, original := range sim.cloud.instances {
		copied := *original
		copies[original] = &copied
		f.cloud.instances[uid] = &copied
	}
	f.invariants.instanceCount = maps.Clone(sim.invariants.instanceCount)

	from, to := sim.workload, f.workload
	to.store = from.store.Fork(clock)
	to.store.ShareObjects()
	to.store.OnChange = to.onChange
	to.initInstance, to.counter = copies[from.initInstance], from.counter
	to.etcd, to.leaderSince = from.etcd.Clone(), from.leaderSince
	to.connected, to.connectedSince, to.connectedUntil = from.connected, from.connectedSince, from.connectedUntil
	for id, instance := range from.memberInstances {
		to.memberInstances[id] = copies[instance]
	}
	return f
}
