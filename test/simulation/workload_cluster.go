// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/restore"
	"github.com/slipway-project/slipway/internal/simulate"
)

// workloadCluster simulates kubeadm, the kubelets and the controllers of Kubernetes in the workload
// cluster.
type workloadCluster struct {
	sim   *simulation
	store *apistore.Store
	// initInstance is the instance on which kubeadm init ran, or nil.
	initInstance *instance
	etcd         etcdmodel.Cluster
	// memberInstances are by member ID.
	memberInstances map[uint64]*instance
	leaderSince     time.Time
	// counter numbers the members and the Pods.
	counter int
	// disconnected cuts the connection from the management cluster. learnersStall stops learners from
	// catching up, newMembersStall stops new members from starting, and budgetExhausted makes the
	// disruption budget reject every eviction.
	disconnected, learnersStall, newMembersStall, budgetExhausted bool
	// connected is the result of the last probe. connectedSince and connectedUntil are the last times
	// at which it changed.
	connected                      bool
	connectedSince, connectedUntil time.Time
	probeScheduled                 bool
	// staleNodes replaces the Nodes in the caches of our processes, unless it is nil. The caches have been
	// current since nodesCurrentSince.
	staleNodes        *apistore.Store
	nodesCurrentSince time.Time
}

var (
	nodeKind      = corev1.SchemeGroupVersion.WithKind("Node")
	podKind       = corev1.SchemeGroupVersion.WithKind("Pod")
	configMapKind = corev1.SchemeGroupVersion.WithKind("ConfigMap")
	budgetKind    = schema.GroupVersionKind{Group: "policy", Version: "v1", Kind: "PodDisruptionBudget"}
)

// joinTimeout is the time after which kubeadm join gives up.
const joinTimeout = 5 * time.Minute

// apiAvailable reports whether the API server of the workload cluster works: kubeadm init ran and etcd
// has a leader.
func (c *workloadCluster) apiAvailable() bool { return c.initInstance != nil && c.etcd.Leader != 0 }

// reachable reports whether requests from the management cluster are answered.
func (c *workloadCluster) reachable() bool { return !c.disconnected && c.apiAvailable() }

// bootInstance runs kubeadm on an instance.
func (c *workloadCluster) bootInstance(i *instance) {
	sim := c.sim
	if !i.running || i.neverJoins {
		return
	}
	if !strings.Contains(i.bootstrapData, "kubeadm init") {
		c.joinInstance(i, sim.now.Add(joinTimeout))
		return
	}
	if sim.recovery != nil && strings.Contains(i.bootstrapData, restore.Folder) {
		sim.recovery.bootRestored(i)
		return
	}
	if c.initInstance != nil {
		sim.reportViolation(invariantOneControlPlane, "%s runs kubeadm init after %s did", i.name, c.initInstance.name)
		return
	}
	sim.logf("%s: kubeadm init", i.name)
	c.initInstance = i
	c.installAuthorities(i)
	if err := c.addMember(i); err != nil {
		sim.reportViolation(invariantSimulator, "add the first etcd member: %v", err)
	}
	for _, object := range simulate.KubeadmInitObjects(i.version) {
		c.create(object)
	}
	c.create(&unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": map[string]any{"namespace": "default", "name": "app"},
		"spec": map[string]any{"selector": map[string]any{"matchLabels": map[string]any{"app": "app"}}},
	}})
	c.registerNode(i)
	c.scheduleProbe()
}

// joinInstance runs kubeadm join and retries until the given time.
func (c *workloadCluster) joinInstance(i *instance, until time.Time) {
	sim := c.sim
	switch {
	case !i.running:
		return
	case sim.now.After(until):
		sim.logf("%s: kubeadm join gives up", i.name)
		return
	case !c.apiAvailable() || !c.tokenValid(i.bootstrapData):
		sim.after(5*time.Second, func() { c.joinInstance(i, until) })
		return
	case !i.controlPlane:
		sim.logf("%s: kubeadm join", i.name)
		c.installAuthorities(i)
		c.registerNode(i)
		return
	}
	if c.addMember(i) != nil {
		sim.invariants.checkJoinRefused(i)
		sim.after(2*time.Second, func() { c.joinInstance(i, until) })
		return
	}
	sim.logf("%s: kubeadm join, as an etcd learner", i.name)
	c.installAuthorities(i)
	if c.newMembersStall {
		sim.logf("%s: its etcd member does not start", i.name)
		return
	}
	sim.after(sim.randomDuration(200*time.Millisecond, 2*time.Second), func() { c.startMember(i) })
}

// create creates an object on behalf of the workload cluster, including its status.
func (c *workloadCluster) create(object client.Object) {
	if err := c.store.Create(c.sim.runner.ctx, object, client.FieldOwner("kubeadm")); err != nil {
		c.sim.reportViolation(invariantSimulator, "create in the workload cluster: %v", err)
	}
}

// scheduleProbe updates connected after a delay, as the probes of our processes do.
func (c *workloadCluster) scheduleProbe() {
	sim := c.sim
	if c.probeScheduled || c.reachable() == c.connected {
		return
	}
	c.probeScheduled = true
	sim.after(sim.randomDuration(100*time.Millisecond, 10*time.Second), func() {
		c.probeScheduled = false
		if c.reachable() == c.connected {
			return
		}
		c.connected = !c.connected
		if c.connected {
			c.connectedSince = sim.now
			sim.logf("the workload cluster answers")
		} else {
			c.connectedUntil = sim.now
			sim.logf("the workload cluster does not answer")
		}
		c.broadcast(engine.WorkloadEvent{Cluster: clusterKey})
	})
}

// broadcast sends an event to all processes.
func (c *workloadCluster) broadcast(happened engine.WorkloadEvent) {
	processes := c.sim.processes
	if pair := c.sim.pair; pair != nil {
		processes = slices.Concat(pair.sides[0].processes, pair.sides[1].processes)
	}
	for _, p := range processes {
		c.sim.after(c.sim.randomDuration(time.Millisecond, 100*time.Millisecond), func() { p.deliver(happened) })
	}
}

// onChange is called by the store of the workload cluster after each change.
func (c *workloadCluster) onChange(before, after *unstructured.Unstructured) {
	object := after
	if object == nil {
		object = before
	}
	c.sim.invariants.checkWorkloadWrite(before, after)
	switch object.GetKind() {
	case nodeKind.Kind:
		if node, ok := c.store.Typed(object).(*corev1.Node); ok && c.staleNodes == nil {
			c.broadcast(engine.WorkloadEvent{Cluster: clusterKey, Node: node})
		}
		c.soon(c.schedulePods)
	case podKind.Kind:
		if after == nil || before == nil {
			c.soon(c.schedulePods)
		}
	case configMapKind.Kind:
		if object.GetName() == "cluster-info" && c.sim.actor.process != nil {
			c.soon(c.signClusterInfo)
		}
	case secretKind.Kind:
		if strings.HasPrefix(object.GetName(), "bootstrap-token-") {
			c.soon(c.signClusterInfo)
			if after != nil {
				c.scheduleTokenCleanup(after)
			}
		}
	}
}

func (c *workloadCluster) soon(do func()) {
	c.sim.after(c.sim.randomDuration(50*time.Millisecond, time.Second), do)
}
