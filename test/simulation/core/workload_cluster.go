// SPDX-License-Identifier: Apache-2.0

package core

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
)

// WorkloadCluster simulates kubeadm, the kubelets and the controllers of Kubernetes in the workload
// cluster.
type WorkloadCluster struct {
	Sim   *Simulation
	Store *apistore.Store
	// InitInstance is the instance on which kubeadm init ran, or nil.
	InitInstance *Instance
	Etcd         etcdmodel.Cluster
	// MemberInstances are by member ID.
	MemberInstances map[uint64]*Instance
	LeaderSince     time.Time
	// counter numbers the members and the Pods.
	counter int
	// disconnected cuts the connection from the management cluster. learnersStall stops learners from
	// catching up, newMembersStall stops new members from starting, and budgetExhausted makes the
	// disruption budget reject every eviction.
	disconnected, learnersStall, newMembersStall, budgetExhausted bool
	// Connected is the result of the last probe. connectedSince and ConnectedUntil are the last times
	// at which it changed.
	Connected                      bool
	connectedSince, ConnectedUntil time.Time
	probeScheduled                 bool
	// StaleNodes replaces the Nodes in the caches of our processes, unless it is nil. The caches have been
	// current since nodesCurrentSince.
	StaleNodes        *apistore.Store
	nodesCurrentSince time.Time
}

var (
	NodeKind      = corev1.SchemeGroupVersion.WithKind("Node")
	podKind       = corev1.SchemeGroupVersion.WithKind("Pod")
	ConfigMapKind = corev1.SchemeGroupVersion.WithKind("ConfigMap")
	budgetKind    = schema.GroupVersionKind{Group: "policy", Version: "v1", Kind: "PodDisruptionBudget"}
)

// joinTimeout is the time after which kubeadm join gives up.
const joinTimeout = 5 * time.Minute

// APIAvailable reports whether the API server of the workload cluster works: kubeadm init ran and etcd
// has a leader.
func (c *WorkloadCluster) APIAvailable() bool { return c.InitInstance != nil && c.Etcd.Leader != 0 }

// Reachable reports whether requests from the management cluster are answered.
func (c *WorkloadCluster) Reachable() bool { return !c.disconnected && c.APIAvailable() }

// bootInstance runs kubeadm on an instance.
func (c *WorkloadCluster) bootInstance(i *Instance) {
	sim := c.Sim
	if !i.Running || i.neverJoins {
		return
	}
	if !strings.Contains(i.bootstrapData, "kubeadm init") {
		c.joinInstance(i, sim.Now.Add(joinTimeout))
		return
	}
	if sim.Hooks.EtcdData != nil && strings.Contains(i.bootstrapData, restore.Folder) {
		sim.Hooks.EtcdData.BootRestored(i)
		return
	}
	if c.forgetAbandoned(); c.InitInstance != nil {
		sim.ReportViolation(invariantOneControlPlane, "%s runs kubeadm init after %s did", i.Name, c.InitInstance.Name)
		return
	}
	sim.Logf("%s: kubeadm init", i.Name)
	c.InitInstance = i
	c.InstallAuthorities(i)
	if err := c.addMember(i); err != nil {
		sim.ReportViolation(InvariantSimulator, "add the first etcd member: %v", err)
	}
	for _, object := range forecast.KubeadmInitObjects(i.Version) {
		c.Create(object)
	}
	c.Create(&unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": map[string]any{"namespace": "default", "name": "app"},
		"spec": map[string]any{"selector": map[string]any{"matchLabels": map[string]any{"app": "app"}}},
	}})
	c.RegisterNode(i)
	c.scheduleProbe()
}

// joinInstance runs kubeadm join and retries until the given time.
func (c *WorkloadCluster) joinInstance(i *Instance, until time.Time) {
	sim := c.Sim
	switch {
	case !i.Running:
		return
	case sim.Now.After(until):
		sim.Logf("%s: kubeadm join gives up", i.Name)
		return
	case !c.APIAvailable() || !c.tokenValid(i.bootstrapData):
		sim.After(5*time.Second, func() { c.joinInstance(i, until) })
		return
	case !i.ControlPlane:
		sim.Logf("%s: kubeadm join", i.Name)
		c.InstallAuthorities(i)
		c.RegisterNode(i)
		return
	}
	if c.addMember(i) != nil {
		sim.Invariants.checkJoinRefused(i)
		sim.After(2*time.Second, func() { c.joinInstance(i, until) })
		return
	}
	sim.Logf("%s: kubeadm join, as an etcd learner", i.Name)
	c.InstallAuthorities(i)
	if c.newMembersStall {
		sim.Logf("%s: its etcd member does not start", i.Name)
		return
	}
	sim.After(sim.RandomDuration(200*time.Millisecond, 2*time.Second), func() { c.startMember(i) })
}

// Create creates an object on behalf of the workload cluster, including its status.
func (c *WorkloadCluster) Create(object client.Object) {
	if err := c.Store.Create(c.Sim.Runner.Context, object, client.FieldOwner("kubeadm")); err != nil {
		c.Sim.ReportViolation(InvariantSimulator, "create in the workload cluster: %v", err)
	}
}

// scheduleProbe updates connected after a delay, as the probes of our processes do.
func (c *WorkloadCluster) scheduleProbe() {
	sim := c.Sim
	if c.probeScheduled || c.Reachable() == c.Connected {
		return
	}
	c.probeScheduled = true
	sim.After(sim.RandomDuration(100*time.Millisecond, 10*time.Second), func() {
		c.probeScheduled = false
		if c.Reachable() == c.Connected {
			return
		}
		c.Connected = !c.Connected
		if c.Connected {
			c.connectedSince = sim.Now
			sim.Logf("the workload cluster answers")
		} else {
			c.ConnectedUntil = sim.Now
			sim.Logf("the workload cluster does not answer")
		}
		c.Broadcast(engine.WorkloadEvent{Cluster: ClusterKey})
	})
}

// Broadcast sends an event to all processes.
func (c *WorkloadCluster) Broadcast(happened engine.WorkloadEvent) {
	processes := c.Sim.Processes
	if sides := c.Sim.sides; sides != nil {
		processes = slices.Concat(sides[0].Processes, sides[1].Processes)
	}
	for _, p := range processes {
		c.Sim.After(c.Sim.RandomDuration(time.Millisecond, 100*time.Millisecond), func() { p.deliver(happened) })
	}
}

// OnChange is called by the store of the workload cluster after each change.
func (c *WorkloadCluster) OnChange(before, after *unstructured.Unstructured) {
	object := after
	if object == nil {
		object = before
	}
	c.Sim.Invariants.checkWorkloadWrite(before, after)
	switch object.GetKind() {
	case NodeKind.Kind:
		if node, ok := c.Store.Typed(object).(*corev1.Node); ok && c.StaleNodes == nil {
			c.Broadcast(engine.WorkloadEvent{Cluster: ClusterKey, Node: node})
		}
		c.Soon(c.schedulePods)
	case podKind.Kind:
		if after == nil || before == nil {
			c.Soon(c.schedulePods)
		}
	case ConfigMapKind.Kind:
		if object.GetName() == "cluster-info" && c.Sim.Actor.Process != nil {
			c.Soon(c.signClusterInfo)
		}
	case SecretKind.Kind:
		if strings.HasPrefix(object.GetName(), "bootstrap-token-") {
			c.Soon(c.signClusterInfo)
			if after != nil {
				c.ScheduleTokenCleanup(after)
			}
		}
	}
}

func (c *WorkloadCluster) Soon(do func()) {
	c.Sim.After(c.Sim.RandomDuration(50*time.Millisecond, time.Second), do)
}
