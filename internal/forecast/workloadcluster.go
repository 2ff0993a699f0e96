// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
)

// workloadCluster is a simulated workload cluster.
type workloadCluster struct {
	key       types.NamespacedName
	simulator *Simulator
	// store is its API. It answers once the cluster is initialized.
	store       *apistore.Store
	initialized bool
	// original is nil for a cluster that the simulation has created.
	original *original
	// endpoint is the first endpoint at which it answered.
	endpoint clusterv1.APIEndpoint
	// hosts are the booted hosts by provider ID.
	hosts   map[string]*host
	members etcdMembers
	// nodePrefix and nodeSuffix surround the Machine's name in the name of its Node, as on the existing
	// Nodes.
	nodePrefix, nodeSuffix string
	// disruptionsAllowed holds the initial status field of each PodDisruptionBudget.
	disruptionsAllowed map[types.NamespacedName]int64
}

// host is a simulated machine that has booted.
type host struct {
	name, providerID, version, address string
	controlPlane                       bool
	// node is the name of its Node. unreachable explains why the host does not answer; empty while it
	// does.
	node, unreachable string
	// stopped is true once the host is switched off.
	stopped bool
	// update is the ID of its last update in place.
	update string
	// renewed is when an update has last renewed its certificates.
	renewed time.Time
}

// controlPlaneComponents run as static pods on each control-plane host.
var controlPlaneComponents = []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd"}

const statusSubresource = "status"

var (
	nodeKind      = corev1.SchemeGroupVersion.WithKind("Node")
	podKind       = corev1.SchemeGroupVersion.WithKind("Pod")
	secretKind    = corev1.SchemeGroupVersion.WithKind("Secret")
	configMapKind = corev1.SchemeGroupVersion.WithKind("ConfigMap")
	budgetKind    = policyv1.SchemeGroupVersion.WithKind("PodDisruptionBudget")
)

// workloadClusterOf returns the workload cluster of a Cluster, and creates it if necessary.
func (s *Simulator) workloadClusterOf(cluster *clusterv1.Cluster) (*workloadCluster, error) {
	key := client.ObjectKeyFromObject(cluster)
	if existing := s.clusters[key]; existing != nil {
		return existing, nil
	}
	store := s.Store.NewWithSameSchemas("workload " + key.String() + " " + string(cluster.UID))
	store.TrackChanges()
	created := &workloadCluster{key: key, simulator: s, store: store, hosts: map[string]*host{}, members: etcdMembers{failures: map[string]string{}}, disruptionsAllowed: map[types.NamespacedName]int64{}}
	s.clusters[key] = created
	return created, nil
}

// learnNodeNaming derives the provider's naming scheme from an existing Node.
func (c *workloadCluster) learnNodeNaming(h host) {
	if at := strings.Index(h.node, h.name); at >= 0 {
		c.nodePrefix, c.nodeSuffix = h.node[:at], h.node[at+len(h.name):]
	}
}

// join advances a host by one step. First its Node registers, on a control plane with an etcd learner.
// Then its pods run, the Node becomes Ready and the learner is promoted.
func (c *workloadCluster) join(h host, knownNode string) error {
	if existing := c.hosts[h.providerID]; existing != nil {
		if existing.unreachable != "" {
			return nil
		}
		return c.becomeReady(existing)
	}
	if knownNode != "" && c.initialized {
		return nil // it joined before the simulation began, and its Node was deleted since
	}
	h.node = c.nodePrefix + h.name + c.nodeSuffix
	if _, isMember := c.members.FindByName(h.node); h.controlPlane && !isMember && c.members.join(h.node, c.simulator.now) != nil {
		return nil // kubeadm retries until etcd accepts the member.
	}
	c.hosts[h.providerID] = &h
	if node := c.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: h.node}); node != nil {
		// The Node registered during the copy, before its Machine referred to it.
		c.store.MustModify(node, "", func(content map[string]any) {
			_ = unstructured.SetNestedField(content, h.providerID, "spec", "providerID")
		})
		return nil
	}
	if !c.initialized {
		if err := c.initialize(h); err != nil {
			return err
		}
	}
	return c.registerNode(&h)
}

// initialize simulates kubeadm init.
func (c *workloadCluster) initialize(first host) error {
	c.initialized = true
	c.simulator.Store.CountChange(apistore.Query{Kind: connectionKind, Name: c.key})
	return c.create(KubeadmInitObjects(first.version)...)
}

// KubeadmInitObjects returns the objects that kubeadm init creates for a Kubernetes version, without
// the Node and its pods.
func KubeadmInitObjects(kubernetes string) []client.Object {
	version := strings.TrimPrefix(kubernetes, "v")
	configuration := "apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\nkubernetesVersion: v" + version + "\n"
	const discovery = "apiVersion: v1\nkind: Config\nclusters: [{name: '', cluster: {server: 'https://simulated.invalid'}}]\n"
	labels := map[string]string{"k8s-app": "kube-dns"}
	return []client.Object{
		&corev1.ConfigMap{ObjectMeta: inKubeSystem("kubeadm-config"), Data: map[string]string{"ClusterConfiguration": configuration}},
		&corev1.ConfigMap{ObjectMeta: clusterInfoMeta(), Data: map[string]string{"kubeconfig": discovery}},
		&corev1.ConfigMap{ObjectMeta: inKubeSystem("kubelet-config"), Data: map[string]string{"kubelet": "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n"}},
		&corev1.ConfigMap{ObjectMeta: inKubeSystem("coredns"), Data: map[string]string{"Corefile": ".:53 {\n    errors\n    health\n    ready\n    kubernetes cluster.local in-addr.arpa ip6.arpa\n    forward . /etc/resolv.conf\n    cache 30\n}\n"}},
		&corev1.ConfigMap{ObjectMeta: inKubeSystem("kube-proxy"), Data: map[string]string{"config.conf": "apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n"}},
		&appsv1.DaemonSet{ObjectMeta: inKubeSystem("kube-proxy"), Spec: appsv1.DaemonSetSpec{
			Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"k8s-app": "kube-proxy"}},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"k8s-app": "kube-proxy"}},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "kube-proxy", Image: "registry.k8s.io/kube-proxy:v" + version}}},
			},
		}},
		&appsv1.Deployment{ObjectMeta: inKubeSystem("coredns"), Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec: corev1.PodSpec{
					Containers: []corev1.Container{{Name: "coredns", Image: "registry.k8s.io/coredns/coredns:" + bootstrap.CoreDNSVersion(version)}},
					Volumes: []corev1.Volume{{Name: "config-volume", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
						LocalObjectReference: corev1.LocalObjectReference{Name: "coredns"},
						Items:                []corev1.KeyToPath{{Key: "Corefile", Path: "Corefile"}},
					}}}},
				},
			},
		}},
	}
}

func inKubeSystem(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: name}
}

func (c *workloadCluster) create(objects ...client.Object) error {
	for _, object := range objects {
		status := statusOf(object)
		// The copy of a workload cluster is younger than that of its Machines, so it may have the Node already.
		if err := c.store.Create(context.Background(), object, client.FieldOwner("kubeadm")); client.IgnoreAlreadyExists(err) != nil {
			return fmt.Errorf("simulate cluster %s: %w", c.key, err)
		}
		if status != nil {
			existing := c.store.Find(kindOf(c.store, object).GroupKind(), client.ObjectKeyFromObject(object))
			c.store.MustModify(existing, statusSubresource, func(content map[string]any) { content["status"] = status })
		}
	}
	return nil
}

// registerNode creates the Node as a kubelet does. It is not Ready yet.
func (c *workloadCluster) registerNode(h *host) error {
	labels := map[string]string{corev1.LabelHostname: h.node, corev1.LabelOSStable: "linux"}
	taints := []corev1.Taint{clusterv1.NodeUninitializedTaint}
	if h.controlPlane {
		labels["node-role.kubernetes.io/control-plane"] = ""
		taints = append(taints, corev1.Taint{Key: "node-role.kubernetes.io/control-plane", Effect: corev1.TaintEffectNoSchedule})
	}
	return c.create(&corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: h.node, Labels: labels},
		Spec:       corev1.NodeSpec{ProviderID: h.providerID, Taints: taints},
		Status:     nodeStatus(h, metav1.ConditionFalse, c.store.Now()),
	})
}

func nodeStatus(h *host, ready metav1.ConditionStatus, now metav1.Time) corev1.NodeStatus {
	status := corev1.NodeStatus{
		NodeInfo: corev1.NodeSystemInfo{
			KubeletVersion: h.version, MachineID: h.name, SystemUUID: h.name, BootID: h.name, OperatingSystem: "linux", Architecture: "amd64",
			ContainerRuntimeVersion: "containerd://2", KernelVersion: "6", OSImage: "simulated",
		},
		Addresses: []corev1.NodeAddress{{Type: corev1.NodeHostName, Address: h.node}, {Type: corev1.NodeInternalIP, Address: h.address}},
	}
	healthy := corev1.ConditionFalse
	if ready == metav1.ConditionUnknown {
		healthy = corev1.ConditionUnknown
	}
	for _, pressure := range []corev1.NodeConditionType{corev1.NodeMemoryPressure, corev1.NodeDiskPressure, corev1.NodePIDPressure} {
		status.Conditions = append(status.Conditions, nodeCondition(pressure, healthy, now))
	}
	status.Conditions = append(status.Conditions, nodeCondition(corev1.NodeReady, corev1.ConditionStatus(ready), now))
	return status
}

func nodeCondition(conditionType corev1.NodeConditionType, status corev1.ConditionStatus, now metav1.Time) corev1.NodeCondition {
	return corev1.NodeCondition{
		Type: conditionType, Status: status, Reason: "Simulated", LastHeartbeatTime: now, LastTransitionTime: now,
	}
}

// becomeReady starts the pods of a registered host, and then reports the Node as Ready.
func (c *workloadCluster) becomeReady(h *host) error {
	node := c.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: h.node})
	if node == nil || isNodeReady(node) {
		return nil
	}
	if h.controlPlane {
		if member, _ := c.members.FindByName(h.node); member.Learner && c.members.Promote(member.ID) != nil {
			return nil // kubeadm retries until etcd accepts the member.
		}
		for _, component := range controlPlaneComponents {
			key := types.NamespacedName{Namespace: metav1.NamespaceSystem, Name: component + "-" + h.node}
			if c.store.Find(podKind.GroupKind(), key) != nil {
				continue
			}
			if err := c.create(staticPod(component, h, c.store.Now())); err != nil {
				return err
			}
		}
	}
	c.store.MustModify(node, statusSubresource, func(content map[string]any) {
		content["status"] = toJSONValue(nodeStatus(h, metav1.ConditionTrue, c.store.Now()))
	})
	return nil
}

func staticPod(component string, h *host, now metav1.Time) *corev1.Pod {
	tag := strings.ReplaceAll(h.version, "+", "_")
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: metav1.NamespaceSystem, Name: component + "-" + h.node,
			Labels:          map[string]string{"component": component, "tier": "control-plane"},
			Annotations:     map[string]string{corev1.MirrorPodAnnotationKey: "simulated", "kubernetes.io/config.source": "file"},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "Node", Name: h.node, UID: types.UID("node-" + h.node)}},
		},
		Spec: corev1.PodSpec{NodeName: h.node, Containers: []corev1.Container{{Name: component, Image: "registry.k8s.io/" + component + ":" + tag}}},
		Status: corev1.PodStatus{
			Phase:      corev1.PodRunning,
			Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: now}},
			ContainerStatuses: []corev1.ContainerStatus{{
				Name: component, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: now}},
			}},
		},
	}
}

// stopHost switches a host off, together with its etcd member.
func (c *workloadCluster) stopHost(providerID string) {
	h := c.hosts[providerID]
	if h == nil || h.stopped {
		return
	}
	h.stopped, h.unreachable = true, "its host is stopped"
	c.members.stop(h.node, "no answer: its host is stopped")
	c.etcdChanged()
}

// etcdChanged records a change of etcd's members, which no object shows.
func (c *workloadCluster) etcdChanged() {
	c.simulator.untrackedChanges++
	c.simulator.Store.CountChange(apistore.Query{Kind: etcdMembersKind, Name: c.key})
}

// runControllers does one round of work for the controllers inside the workload cluster: it deletes
// pods of deleted Nodes, signs bootstrap tokens and restores the disruption budgets, as if evicted pods
// ran elsewhere.
func (c *workloadCluster) runControllers() error {
	for _, pod := range c.store.All(podKind.GroupKind()) {
		node, _, _ := unstructured.NestedString(pod.Object, "spec", "nodeName")
		if node != "" && c.store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: node}) == nil {
			c.store.Remove(pod)
		}
	}
	if err := c.markNodesUnreachable(); err != nil {
		return err
	}
	for _, budget := range c.store.All(budgetKind.GroupKind()) {
		rest, known := c.disruptionsAllowed[client.ObjectKeyFromObject(budget)]
		now, _, _ := unstructured.NestedInt64(budget.Object, "status", "disruptionsAllowed")
		if !known || now == rest {
			continue
		}
		if _, err := c.store.Modify(budget, "disruption-controller", statusSubresource, func(content map[string]any) {
			_ = unstructured.SetNestedField(content, rest, "status", "disruptionsAllowed")
		}); err != nil {
			return err
		}
	}
	c.signTokens()
	return nil
}

// markNodesUnreachable updates the Nodes of stopped hosts, as the node controller does.
func (c *workloadCluster) markNodesUnreachable() error {
	for _, node := range c.store.All(nodeKind.GroupKind()) {
		id, _, _ := unstructured.NestedString(node.Object, "spec", "providerID")
		h := c.hosts[id]
		if h == nil || !h.stopped || !isNodeReady(node) {
			continue
		}
		if _, err := c.store.Modify(node, "node-controller", statusSubresource, func(content map[string]any) {
			content["status"] = toJSONValue(nodeStatus(h, metav1.ConditionUnknown, c.store.Now()))
		}); err != nil {
			return err
		}
	}
	return nil
}

// clusterInfoMeta dates the ConfigMap back. In a cluster that seems new, the controllers would not wait for signTokens.
func clusterInfoMeta() metav1.ObjectMeta {
	origin := map[string]string{clusterv1.OriginAnnotation: "kube-public/cluster-info simulated 2000-01-01T00:00:00Z"}
	return metav1.ObjectMeta{Namespace: metav1.NamespacePublic, Name: "cluster-info", Annotations: origin}
}

// signTokens simulates the bootstrap signer: joining machines trust the cluster-info ConfigMap because
// of the signature with their token.
func (c *workloadCluster) signTokens() {
	information := c.store.Find(configMapKind.GroupKind(), types.NamespacedName{Namespace: metav1.NamespacePublic, Name: "cluster-info"})
	if information == nil {
		return
	}
	data := map[string]any{}
	if config, found, _ := unstructured.NestedString(information.Object, "data", "kubeconfig"); found {
		data["kubeconfig"] = config
	}
	for _, secret := range c.store.All(secretKind.GroupKind()) {
		if id, isToken := strings.CutPrefix(secret.GetName(), "bootstrap-token-"); isToken && secret.GetNamespace() == metav1.NamespaceSystem {
			data["jws-kubeconfig-"+id] = "simulated"
		}
	}
	c.store.MustModify(information, "", func(content map[string]any) { content["data"] = data })
}

func isNodeReady(node *unstructured.Unstructured) bool {
	list, _, _ := unstructured.NestedFieldNoCopy(node.Object, "status", "conditions")
	conditions, _ := list.([]any)
	for _, condition := range conditions {
		if fields, ok := condition.(map[string]any); ok && fields["type"] == string(corev1.NodeReady) {
			return fields["status"] == "True"
		}
	}
	return false
}
