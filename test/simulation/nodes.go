// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

// registerNode creates the Node of an instance, which becomes ready some seconds later.
func (c *workloadCluster) registerNode(i *instance) {
	sim := c.sim
	i.registered, i.registeredAt = true, sim.now
	sim.invariants.checkVersionSkew(i)
	c.createNode(i, i.controlPlane)
	sim.after(sim.randomDuration(time.Second, 5*time.Second), func() { c.startKubelet(i) })
}

func (c *workloadCluster) createNode(i *instance, markControlPlane bool) {
	labels := map[string]any{corev1.LabelHostname: i.name}
	taints := []any{map[string]any{"key": clusterv1.NodeUninitializedTaint.Key, "effect": string(clusterv1.NodeUninitializedTaint.Effect)}}
	if markControlPlane {
		labels["node-role.kubernetes.io/control-plane"] = ""
		taints = append(taints, map[string]any{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"})
	}
	c.create(&unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Node", "metadata": map[string]any{"name": i.name, "labels": labels},
		"spec": map[string]any{"providerID": i.providerID, "taints": taints},
	}})
	c.setNodeStatus(i, "False")
}

// startKubelet starts the static Pods of a host and marks its Node as ready.
func (c *workloadCluster) startKubelet(i *instance) {
	sim := c.sim
	if !i.running || !i.registered {
		return
	}
	if !c.apiAvailable() {
		sim.after(5*time.Second, func() { c.startKubelet(i) })
		return
	}
	if sim.recovery != nil {
		sim.recovery.registerAgain(i)
		sim.recovery.renewLease(i)
	}
	if c.node(i) == nil {
		return
	}
	if sim.mixed != nil && !mentions(statusOf(c.node(i)), i.version) { // a restore has brought an earlier Node back
		c.forgetVersion(i)
	}
	if i.controlPlane {
		for _, component := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd"} {
			c.createStaticPod(i, component)
		}
	}
	c.setNodeStatus(i, "True")
	c.schedulePods()
}

// forgetVersion makes a kubelet report its version and new mirror Pods when it starts.
func (c *workloadCluster) forgetVersion(i *instance) {
	c.setNodeStatus(i, "False")
	for _, pod := range slices.Clone(c.store.All(podKind.GroupKind())) {
		if nodeNameOf(pod) == i.name && !isAppPod(pod) {
			c.store.Remove(pod)
		}
	}
}

func (c *workloadCluster) node(i *instance) *unstructured.Unstructured {
	return c.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: i.name})
}

func (c *workloadCluster) createStaticPod(i *instance, component string) {
	key := types.NamespacedName{Namespace: "kube-system", Name: component + "-" + i.name}
	if c.store.Find(podKind.GroupKind(), key) != nil {
		return
	}
	c.create(&unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Pod",
		"metadata": map[string]any{
			"namespace": key.Namespace, "name": key.Name, "labels": map[string]any{"component": component, "tier": "control-plane"},
			"annotations": map[string]any{corev1.MirrorPodAnnotationKey: "played"},
		},
		"spec": map[string]any{"nodeName": i.name, "containers": []any{map[string]any{"name": component, "image": "registry.k8s.io/" + component + ":" + i.version}}},
	}})
	c.setPodRunning(key)
}

func (c *workloadCluster) setPodRunning(key types.NamespacedName) {
	pod := c.store.Find(podKind.GroupKind(), key)
	if pod == nil {
		return
	}
	now := c.timestamp()
	c.store.MustModify(pod, "status", func(content map[string]any) {
		content["status"] = map[string]any{
			"phase":      "Running",
			"conditions": []any{map[string]any{"type": "Ready", "status": "True", "lastTransitionTime": now}},
			"containerStatuses": []any{map[string]any{
				"name": "one", "ready": true, "image": "", "imageID": "", "restartCount": int64(0), "state": map[string]any{"running": map[string]any{"startedAt": now}},
			}},
		}
	})
}

func (c *workloadCluster) timestamp() string { return c.sim.now.UTC().Format(time.RFC3339) }

func (c *workloadCluster) setNodeStatus(i *instance, ready string) {
	node := c.node(i)
	if node == nil || nodeReadyStatus(node) == ready {
		return
	}
	pressure := "False"
	if ready == "Unknown" {
		pressure = ready
	}
	conditions := []any{}
	for _, condition := range [][2]string{{"MemoryPressure", pressure}, {"DiskPressure", pressure}, {"PIDPressure", pressure}, {"Ready", ready}} {
		conditions = append(conditions, map[string]any{"type": condition[0], "status": condition[1], "reason": "Kubelet", "lastTransitionTime": c.timestamp(), "lastHeartbeatTime": c.timestamp()})
	}
	c.store.MustModify(node, "status", func(content map[string]any) {
		content["status"] = map[string]any{
			"conditions": conditions, "addresses": []any{map[string]any{"type": "Hostname", "address": i.name}},
			"nodeInfo": map[string]any{
				"kubeletVersion": i.version, "machineID": i.name, "systemUUID": i.name, "bootID": i.name, "operatingSystem": "linux", "architecture": "amd64",
				"containerRuntimeVersion": "containerd://2", "kernelVersion": "6", "osImage": "played", "kubeProxyVersion": "",
			},
		}
	})
}

func nodeReadyStatus(node *unstructured.Unstructured) string {
	conditions, _, _ := unstructured.NestedFieldNoCopy(node.Object, "status", "conditions")
	list, _ := conditions.([]any)
	for _, element := range list {
		if fields, ok := element.(map[string]any); ok && fields["type"] == "Ready" {
			status, _ := fields["status"].(string)
			return status
		}
	}
	return ""
}

// setRunning starts or stops an instance.
func (c *workloadCluster) setRunning(i *instance, on bool) {
	if i.running == on || i.terminated && on {
		return
	}
	sim := c.sim
	i.running = on
	if on {
		i.restartedAt = sim.now
	} else {
		i.stoppedAt = sim.now
	}
	_ = c.changeEtcd(func() error {
		m, _ := c.memberOn(i)
		switch {
		case !m.Started():
		case on:
			c.etcd.Start(m.ID, m.Name, sim.now)
		default:
			c.etcd.Stop(m.ID)
		}
		return nil
	})
	if on {
		sim.after(sim.randomDuration(2*time.Second, 10*time.Second), func() { c.startKubelet(i) })
		return
	}
	sim.after(40*time.Second, func() { c.checkSilentNode(i) })
}

// checkSilentNode handles the Node of a stopped host as Kubernetes does: its status becomes Unknown.
// It is deleted once the cloud has terminated the instance and the Machine is gone. Until then, the
// Machine controller has had time to delete it.
func (c *workloadCluster) checkSilentNode(i *instance) {
	node := c.node(i)
	if i.running || node == nil {
		return
	}
	if c.apiAvailable() {
		c.setNodeStatus(i, "Unknown")
		if i.terminated && c.sim.find(machineKind, i.name) == nil {
			c.store.Remove(c.node(i))
			return
		}
	}
	c.sim.after(5*time.Minute, func() { c.checkSilentNode(i) })
}

// freezeNodeCaches hides all further changes of Nodes from the caches of our processes.
func (c *workloadCluster) freezeNodeCaches() {
	c.staleNodes = c.store.NewWithSameSchemas("nodes")
	for _, node := range c.store.All(nodeKind.GroupKind()) {
		c.staleNodes.Put(node)
	}
}

// resumeNodeCaches makes the Node caches current again and sends an event for each Node.
func (c *workloadCluster) resumeNodeCaches() {
	shown := c.staleNodes
	c.staleNodes, c.nodesCurrentSince = nil, c.sim.now
	for _, store := range []*apistore.Store{shown, c.store} {
		for _, node := range store.All(nodeKind.GroupKind()) {
			if typed, ok := c.store.Typed(node).(*corev1.Node); ok {
				c.broadcast(engine.WorkloadEvent{Cluster: clusterKey, Node: typed})
			}
		}
	}
}
