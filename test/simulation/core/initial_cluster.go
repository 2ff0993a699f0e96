// SPDX-License-Identifier: Apache-2.0

package core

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
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

const (
	Namespace        = "default"
	ClusterName      = "c"
	ControlPlaneName = "c-control-plane"
	WorkersName      = "c-workers"
	OldVersion       = "v1.36.3"
	NewVersion       = "v1.37.1"
	// PlantedSecret is a secret of the user. It must not appear in any text.
	PlantedSecret = "hunter2-planted-secret"
)

var (
	ClusterKey       = types.NamespacedName{Namespace: Namespace, Name: ClusterName}
	ControlPlaneKind = controlplanev1.GroupVersion.WithKind(controlplanev1.KubeadmControlPlaneKind)
	DeploymentKind   = clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind)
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

var hostTemplates = strings.NewReplacer(
	"infrastructure.cluster.x-k8s.io/v1beta2\nkind: DockerMachine", hostsv1.GroupVersion.String()+"\nkind: HostMachine",
	"infrastructure.cluster.x-k8s.io, kind: DockerMachine", hostsv1.GroupVersion.Group+", kind: HostMachine",
	"customImage: a", "bootstrapTimeoutSeconds: 600", "customImage: b", "bootstrapTimeoutSeconds: 900",
)

// ServerCount is the number of hosts that sites share.
const ServerCount = 4

// InitialCluster describes the cluster at the start of a run.
type InitialCluster struct {
	// ControlPlanes and Workers are replicas. If CreatedInRun is true, the run starts without the
	// cluster and creates it.
	ControlPlanes, Workers int
	CreatedInRun           bool
	// OfClass is true for a cluster of a ClusterClass, which has the same names.
	OfClass bool
	// InFleet adds other Clusters of the class, and limits its changes to waves.
	InFleet bool
	// WithPool adds a MachinePool.
	WithPool bool
	// OnHosts gives the cloud HostMachines instead of DockerMachines.
	OnHosts bool
	// Sites is the number of management clusters that share hosts; 0 for a cluster in the cloud.
	Sites int
}

func (start InitialCluster) String() string {
	text := fmt.Sprintf("a cluster of %d control-plane machines and %d workers", start.ControlPlanes, start.Workers)
	if start.Sites > 0 {
		return fmt.Sprintf("%s on %d hosts; management clusters: %d", text, ServerCount, start.Sites)
	}
	if start.OfClass {
		text += " of a ClusterClass"
	}
	if start.WithPool {
		text += " with a MachinePool"
	}
	if start.CreatedInRun {
		return text + " that is created in the run"
	}
	return text + ", settled"
}

// ApplyManifests applies the manifests as the user does.
func (sim *Simulation) ApplyManifests(start InitialCluster) {
	for _, object := range ManifestObjects(start) {
		if _, err := sim.Store.ApplyObject(object, "user", true, ""); err != nil {
			panic(fmt.Sprintf("the manifests of the simulation: %v", err))
		}
	}
	if start.InFleet {
		sim.applyFleet()
	}
}

// ManifestObjects returns the objects of the manifests, in their order.
func ManifestObjects(start InitialCluster) []*unstructured.Unstructured {
	var all []*unstructured.Unstructured
	text := manifests
	if start.OfClass {
		text = classManifests
	}
	if start.WithPool {
		text += poolManifests
	}
	if start.OnHosts {
		text = hostTemplates.Replace(text)
	}
	for document := range strings.SplitSeq(fmt.Sprintf(text, start.ControlPlanes, start.Workers), "\n---\n") {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &object.Object); err != nil {
			panic(fmt.Sprintf("the manifests of the simulation: %v", err))
		}
		all = append(all, object)
	}
	return all
}

// Prepare returns a simulation that starts with the given cluster. It has a violation if the cluster does not settle.
func (r *Runner) Prepare(seed uint64, start InitialCluster) *Simulation {
	if start.CreatedInRun {
		created := r.NewSimulation(seed)
		created.OfClass, created.withPool, created.onHosts = start.OfClass, start.WithPool, start.OnHosts
		return created
	}
	settle, _ := r.Settled.LoadOrStore(start, sync.OnceValue(func() *Simulation { return r.settle(start) }))
	settled := settle.(func() *Simulation)()
	sim := settled.fork(seed)
	sim.Runner = r // copies of a Runner share their settled clusters
	sim.Store.CopyObjects()
	sim.Workload.Store.CopyObjects()
	if violation := settled.Violation; violation != nil {
		sim.ReportViolation(violation.Invariant, "during the creation of the cluster, without any fault: %s", violation.Message)
	}
	return sim
}

// settle creates a cluster without any fault.
func (r *Runner) settle(start InitialCluster) *Simulation {
	sim := r.NewSimulation(0)
	sim.OfClass, sim.withPool, sim.onHosts = start.OfClass, start.WithPool, start.OnHosts
	sim.catchPanic(func() {
		sim.ApplyManifests(start)
		sim.StartProcess()
		if !sim.runUntilSettled(sim.Now.Add(time.Hour)) {
			sim.ReportViolation(InvariantConvergence, "%s%s", strings.Join(sim.UnmetGoals(), "; "), sim.ConditionMessages())
		}
	})
	return sim
}

// fork copies a simulation without its pending events. A settled simulation has none that matter.
func (sim *Simulation) fork(seed uint64) *Simulation {
	f := sim.Runner.NewSimulation(seed)
	f.Now, f.startedAt, f.OfClass = sim.Now, sim.Now, sim.OfClass
	f.withPool, f.onHosts = sim.withPool, sim.onHosts
	clock := func() time.Time { return f.Now }
	f.Store = sim.Store.Fork(clock)
	f.Store.ShareObjects()
	f.Store.OnChange = f.OnChange
	copies := map[*Instance]*Instance{}
	for uid, original := range sim.Cloud.Instances {
		copied := *original
		copies[original] = &copied
		f.Cloud.Instances[uid] = &copied
	}
	f.Invariants.instanceCount = maps.Clone(sim.Invariants.instanceCount)

	from, to := sim.Workload, f.Workload
	to.Store = from.Store.Fork(clock)
	to.Store.ShareObjects()
	to.Store.OnChange = to.OnChange
	to.InitInstance, to.counter = copies[from.InitInstance], from.counter
	to.Etcd, to.LeaderSince = from.Etcd.Clone(), from.LeaderSince
	to.Connected, to.connectedSince, to.ConnectedUntil = from.Connected, from.connectedSince, from.ConnectedUntil
	for id, instance := range from.MemberInstances {
		to.MemberInstances[id] = copies[instance]
	}
	return f
}
