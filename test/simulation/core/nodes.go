// SPDX-License-Identifier: Apache-2.0

package core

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

// RegisterNode creates the Node of an instance, which becomes ready some seconds later.
func (c *WorkloadCluster) RegisterNode(i *Instance) {
	sim := c.Sim
	i.Registered, i.RegisteredAt = true, sim.Now
	sim.Invariants.CheckVersionSkew(i)
	c.CreateNode(i, i.ControlPlane)
	sim.After(sim.RandomDuration(time.Second, 5*time.Second), func() { c.StartKubelet(i) })
}

func (c *WorkloadCluster) CreateNode(i *Instance, markControlPlane bool) {
	labels := map[string]any{corev1.LabelHostname: i.Name}
	taints := []any{map[string]any{"key": clusterv1.NodeUninitializedTaint.Key, "effect": string(clusterv1.NodeUninitializedTaint.Effect)}}
	if markControlPlane {
		labels["node-role.kubernetes.io/control-plane"] = ""
		taints = append(taints, map[string]any{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"})
	}
	c.Create(&unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Node", "metadata": map[string]any{"name": i.Name, "labels": labels},
		"spec": map[string]any{"providerID": i.ProviderID, "taints": taints},
	}})
	c.setNodeStatus(i, "False")
}

// StartKubelet starts the static Pods of a host and marks its Node as ready.
func (c *WorkloadCluster) StartKubelet(i *Instance) {
	sim := c.Sim
	if !i.Running || !i.Registered {
		return
	}
	if !c.APIAvailable() {
		sim.After(5*time.Second, func() { c.StartKubelet(i) })
		return
	}
	for _, hook := range sim.Hooks.OnKubeletStart {
		hook(i)
	}
	if c.Node(i) == nil {
		return
	}
	if i.ControlPlane {
		for _, component := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd"} {
			c.createStaticPod(i, component)
		}
	}
	c.setNodeStatus(i, "True")
	c.schedulePods()
}

// ForgetVersion makes a kubelet report its version and new mirror Pods when it starts.
func (c *WorkloadCluster) ForgetVersion(i *Instance) {
	c.setNodeStatus(i, "False")
	for _, pod := range slices.Clone(c.Store.All(podKind.GroupKind())) {
		if nodeNameOf(pod) == i.Name && !isAppPod(pod) {
			c.Store.Remove(pod)
		}
	}
}

func (c *WorkloadCluster) Node(i *Instance) *unstructured.Unstructured {
	return c.Store.Find(NodeKind.GroupKind(), types.NamespacedName{Name: i.Name})
}

func (c *WorkloadCluster) createStaticPod(i *Instance, component string) {
	key := types.NamespacedName{Namespace: "kube-system", Name: component + "-" + i.Name}
	if c.Store.Find(podKind.GroupKind(), key) != nil {
		return
	}
	c.Create(&unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Pod",
		"metadata": map[string]any{
			"namespace": key.Namespace, "name": key.Name, "labels": map[string]any{"component": component, "tier": "control-plane"},
			"annotations": map[string]any{corev1.MirrorPodAnnotationKey: "played"},
		},
		"spec": map[string]any{"nodeName": i.Name, "containers": []any{map[string]any{"name": component, "image": "registry.k8s.io/" + component + ":" + i.Version}}},
	}})
	c.setPodRunning(key)
}

func (c *WorkloadCluster) setPodRunning(key types.NamespacedName) {
	pod := c.Store.Find(podKind.GroupKind(), key)
	if pod == nil {
		return
	}
	now := c.Timestamp()
	c.Store.MustModify(pod, "status", func(content map[string]any) {
		content["status"] = map[string]any{
			"phase":      "Running",
			"conditions": []any{map[string]any{"type": "Ready", "status": "True", "lastTransitionTime": now}},
			"containerStatuses": []any{map[string]any{
				"name": "one", "ready": true, "image": "", "imageID": "", "restartCount": int64(0), "state": map[string]any{"running": map[string]any{"startedAt": now}},
			}},
		}
	})
}

func (c *WorkloadCluster) Timestamp() string { return c.Sim.Now.UTC().Format(time.RFC3339) }

func (c *WorkloadCluster) setNodeStatus(i *Instance, ready string) {
	node := c.Node(i)
	if node == nil || nodeReadyStatus(node) == ready {
		return
	}
	pressure := "False"
	if ready == "Unknown" {
		pressure = ready
	}
	conditions := []any{}
	for _, condition := range [][2]string{{"MemoryPressure", pressure}, {"DiskPressure", pressure}, {"PIDPressure", pressure}, {"Ready", ready}} {
		conditions = append(conditions, map[string]any{"type": condition[0], "status": condition[1], "reason": "Kubelet",
			"lastTransitionTime": c.Timestamp(), "lastHeartbeatTime": c.Timestamp()})
	}
	c.Store.MustModify(node, "status", func(content map[string]any) {
		content["status"] = map[string]any{
			"conditions": conditions, "addresses": []any{map[string]any{"type": "Hostname", "address": i.Name}},
			"nodeInfo": map[string]any{
				"kubeletVersion": i.Version, "machineID": i.Name, "systemUUID": i.Name, "bootID": i.Name, "operatingSystem": "linux", "architecture": "amd64",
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

// SetRunning starts or stops an instance.
func (c *WorkloadCluster) SetRunning(i *Instance, on bool) {
	if i.Running == on || i.Terminated && on {
		return
	}
	sim := c.Sim
	i.Running = on
	if on {
		i.RestartedAt = sim.Now
	} else {
		i.StoppedAt = sim.Now
	}
	_ = c.ChangeEtcd(func() error {
		m, _ := c.MemberOn(i)
		switch {
		case !m.Started(), i.EtcdDown:
		case on:
			c.Etcd.Start(m.ID, m.Name, sim.Now)
		default:
			c.Etcd.Stop(m.ID)
		}
		return nil
	})
	if on {
		sim.After(sim.RandomDuration(2*time.Second, 10*time.Second), func() { c.StartKubelet(i) })
		return
	}
	sim.After(40*time.Second, func() { c.CheckSilentNode(i) })
}

// SilenceKubelet makes the status of a Node Unknown while its host runs. StartKubelet ends that.
func (c *WorkloadCluster) SilenceKubelet(i *Instance) { c.setNodeStatus(i, "Unknown") }

// CheckSilentNode handles the Node of a stopped host as Kubernetes does: its status becomes Unknown.
// It is deleted once the cloud has terminated the instance and the Machine is gone. Until then, the
// Machine controller has had time to delete it.
func (c *WorkloadCluster) CheckSilentNode(i *Instance) {
	node := c.Node(i)
	if i.Running || node == nil {
		return
	}
	if c.APIAvailable() {
		c.setNodeStatus(i, "Unknown")
		if i.Terminated && c.Sim.Find(MachineKind, i.Name) == nil {
			c.Store.Remove(c.Node(i))
			return
		}
	}
	c.Sim.After(5*time.Minute, func() { c.CheckSilentNode(i) })
}

// FreezeNodeCaches hides all further changes of Nodes from the caches of our processes.
func (c *WorkloadCluster) FreezeNodeCaches() {
	c.StaleNodes = c.Store.NewWithSameSchemas("nodes")
	for _, node := range c.Store.All(NodeKind.GroupKind()) {
		c.StaleNodes.Put(node)
	}
}

// ResumeNodeCaches makes the Node caches current again and sends an event for each Node.
func (c *WorkloadCluster) ResumeNodeCaches() {
	shown := c.StaleNodes
	c.StaleNodes, c.nodesCurrentSince = nil, c.Sim.Now
	for _, store := range []*apistore.Store{shown, c.Store} {
		for _, node := range store.All(NodeKind.GroupKind()) {
			if typed, ok := c.Store.Typed(node).(*corev1.Node); ok {
				c.Broadcast(engine.WorkloadEvent{Cluster: ClusterKey, Node: typed})
			}
		}
	}
}
