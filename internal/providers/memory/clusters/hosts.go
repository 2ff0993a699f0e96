// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/version"

	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// Component is a component of a machine. Components start one after the other.
type Component string

// The components in the order of their start. Workers have the first two.
const (
	// VM is the machine itself.
	VM Component = "vm"
	// Node is ready once kubeadm has registered the Node.
	Node Component = "node"
	// Etcd is ready once the etcd member is a voter.
	Etcd Component = "etcd"
	// APIServer includes the rest of the control plane.
	APIServer Component = "apiServer"
)

// Machine describes a simulated machine.
type Machine struct {
	Name string
	// UID is the first UID of the DevMachine.
	UID                 types.UID
	ProviderID, Version string
	// Address is an IP address without a route.
	Address string
}

// RestoredMachine is a machine that started in an earlier process.
type RestoredMachine struct {
	Machine
	// Data is the bootstrap data.
	Data []byte
	// DataDeleted restores a worker with kubeadm's defaults instead.
	DataDeleted bool
	// ReadySince holds the start times of its components.
	ReadySince map[Component]time.Time
}

// MachineState is the progress of a machine.
type MachineState struct {
	Exists bool
	UID    types.UID
	// Node is the name of the registered Node.
	Node string
	// ReadySince holds the start times of its components.
	ReadySince map[Component]time.Time
}

type host struct {
	Machine
	node         string
	controlPlane bool
	memberID     uint64
	readySince   map[Component]time.Time
	stopped      bool
}

// ErrNotOpen means that this process does not serve the cluster, or not yet.
var ErrNotOpen = errors.New("the cluster's endpoint is not open")

// Machine returns the state of a machine; the zero value if it does not run.
func (s *Server) Machine(key types.NamespacedName, name string) MachineState {
	c := s.cluster(key)
	if c == nil {
		return MachineState{}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.hosts[name]
	if h == nil || h.stopped {
		return MachineState{}
	}
	state := MachineState{Exists: true, UID: h.UID, Node: h.node, ReadySince: map[Component]time.Time{}}
	for part, since := range h.readySince {
		state.ReadySince[part] = since
	}
	return state
}

// StartComponents starts components of a machine in the given order. The Node needs the bootstrap data.
// Running components stay as they are.
func (s *Server) StartComponents(key types.NamespacedName, machine Machine, parts []Component, data []byte, now time.Time) error {
	c := s.cluster(key)
	if c == nil {
		return ErrNotOpen
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.hosts[machine.Name]
	if h == nil || h.UID != machine.UID {
		h = &host{Machine: machine, readySince: map[Component]time.Time{}}
	}
	for _, part := range parts {
		if !h.readySince[part].IsZero() {
			continue
		}
		if err := c.startComponent(h, part, data, now); err != nil {
			return fmt.Errorf("start %s of machine %s: %w", part, machine.Name, err)
		}
		h.readySince[part] = now
		c.hosts[machine.Name] = h
	}
	return nil
}

func (c *cluster) startComponent(h *host, part Component, data []byte, now time.Time) error {
	switch part {
	case VM:
		return nil
	case Node:
		boot, err := parseBootstrapData(data, h.Name, string(h.UID))
		if err != nil {
			return err
		}
		if err := c.runKubeadm(h, boot, now); err != nil {
			return err
		}
		return c.objects.putInternal(now, c.newNode(h, boot.registration, now))
	case Etcd:
		if c.externalEtcd || h.memberID == 0 {
			return nil
		}
		if member, exists := c.members.Find(h.memberID); exists && !member.Learner {
			return nil
		}
		return c.members.Promote(h.memberID)
	case APIServer:
		var pods []metav1.Object
		for _, component := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
			if component != "etcd" || !c.externalEtcd {
				pods = append(pods, staticPod(component, h, now))
			}
		}
		return c.objects.putInternal(now, pods...)
	default:
		return fmt.Errorf("unknown component %q", part)
	}
}

// runKubeadm does the steps of kubeadm before the Node is registered.
func (c *cluster) runKubeadm(h *host, data bootstrapData, now time.Time) error {
	h.node, h.controlPlane = data.registration.Name, data.controlPlane
	switch {
	case data.isInit && c.initialized:
		return errors.New("kubeadm init: the cluster is already initialized; delete the Machine to replace it by one that joins")
	case data.isInit:
		if err := c.initialize(data, h.Version, now); err != nil {
			return err
		}
	default:
		if err := c.checkReadyLocked(); err != nil {
			return fmt.Errorf("kubeadm join: the API of the cluster does not answer: %w", err)
		}
		if err := c.checkToken(data.token, now); err != nil {
			return fmt.Errorf("kubeadm join: %w", err)
		}
	}
	if data.controlPlane {
		c.useAuthorities(data)
	}
	if !data.controlPlane || c.externalEtcd {
		return nil
	}
	id, err := c.members.Add(peerURL(h), len(c.members.Members) > 0, now)
	if err != nil {
		return fmt.Errorf("add the etcd member: %w", err)
	}
	c.members.Start(id, h.node, now)
	h.memberID = id
	return nil
}

func peerURL(h *host) string { return "https://" + net.JoinHostPort(h.Address, "2380") }

// initialize simulates kubeadm init.
func (c *cluster) initialize(data bootstrapData, version string, now time.Time) error {
	initial, err := initialObjects(version, data, c.url())
	if err != nil {
		return err
	}
	if err := c.objects.putInternal(now, initial...); err != nil {
		return err
	}
	c.initialized, c.externalEtcd = true, data.hasExternalEtcd()
	return nil
}

func (c *cluster) url() string {
	return "https://" + net.JoinHostPort(c.Address.String(), strconv.Itoa(int(c.Port)))
}

// checkToken validates the token of a joining machine as the API server does.
func (c *cluster) checkToken(token string, now time.Time) error {
	if token == "" {
		return nil // the machine uses a discovery file with a client certificate
	}
	given, err := credentials.ParseToken(token)
	if err != nil {
		return err
	}
	secret, exists := read[corev1.Secret](c.objects, secrets, types.NamespacedName{Namespace: credentials.TokenNamespace, Name: given.SecretName()})
	if !exists {
		return fmt.Errorf("bootstrap token %s does not exist in the cluster", given.ID)
	}
	known, expires, err := credentials.TokenFromSecret(secret)
	switch {
	case err != nil:
		return err
	case known.Secret != given.Secret:
		return fmt.Errorf("bootstrap token %s has another secret in the cluster", given.ID)
	case !expires.IsZero() && now.After(expires):
		return fmt.Errorf("bootstrap token %s has expired", given.ID)
	}
	return nil
}

// restore creates a cluster from its earlier machines. Etcd members keep their votes. Objects that
// clients created are lost.
func (c *cluster) restore(machines []RestoredMachine, now time.Time) error {
	type found struct {
		*host
		boot bootstrapData
	}
	var all []found
	first := -1
	var newest time.Time
	for _, machine := range machines {
		data, err := parseBootstrapData(machine.Data, machine.Name, string(machine.UID))
		if machine.DataDeleted {
			data = bootstrapData{registration: nodeRegistration{Name: machine.Name}}
		} else if err != nil {
			return fmt.Errorf("machine %s: %w", machine.Name, err)
		}
		h := &host{Machine: machine.Machine, node: data.registration.Name, controlPlane: data.controlPlane, readySince: machine.ReadySince}
		all = append(all, found{h, data})
		c.hosts[h.Name] = h
		if data.controlPlane && (first < 0 || data.isInit) {
			first = len(all) - 1
		}
		if data.controlPlane && !h.readySince[Node].Before(newest) {
			newest = h.readySince[Node]
			c.useAuthorities(data)
		}
	}
	if first < 0 {
		return nil // no machine has joined yet
	}
	firstBoot := all[first].boot
	if firstBoot.clusterConfiguration == nil {
		firstBoot.clusterConfiguration = c.defaultConfiguration()
	}
	if err := c.initialize(firstBoot, c.lowestVersion(), now); err != nil {
		return err
	}
	if !c.externalEtcd {
		var members []etcdmodel.Member
		for _, one := range all {
			if one.controlPlane {
				// The first member was never a learner.
				learner := !one.boot.isInit && one.readySince[Etcd].IsZero()
				members = append(members, etcdmodel.Member{PeerURL: peerURL(one.host), Name: one.node, Running: true, Learner: learner})
			}
		}
		c.members.Restore(members)
	}
	for _, one := range all {
		h := one.host
		member, _ := c.members.FindByName(h.node)
		h.memberID = member.ID
		if err := c.objects.putInternal(h.readySince[Node], c.newNode(h, one.boot.registration, h.readySince[Node])); err != nil {
			return err
		}
		if !h.readySince[APIServer].IsZero() {
			if err := c.startComponent(h, APIServer, nil, h.readySince[APIServer]); err != nil {
				return err
			}
		}
	}
	return nil
}

// defaultConfiguration replaces the ClusterConfiguration of a deleted first machine. The control plane
// controller corrects the fields that are missing here.
func (c *cluster) defaultConfiguration() map[string]any {
	return map[string]any{
		"apiVersion": "kubeadm.k8s.io/v1beta4", "kind": "ClusterConfiguration", "clusterName": c.Key.Name,
		"controlPlaneEndpoint": strings.TrimPrefix(c.url(), "https://"), "kubernetesVersion": c.lowestVersion(),
		"networking": map[string]any{"podSubnet": c.PodCIDR, "serviceSubnet": c.ServiceCIDR, "dnsDomain": c.DNSDomain},
	}
}

// StopMachine switches a machine off. Its Node becomes NotReady, and its etcd member stays in the list
// until it is removed. If the cluster is not open, this happens when it is opened.
func (s *Server) StopMachine(key types.NamespacedName, name string, uid types.UID, now time.Time) error {
	s.mu.Lock()
	c := s.clusters[key]
	if c == nil {
		s.stoppedEarly[uid] = true
	}
	s.mu.Unlock()
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.hosts[name]
	if h == nil || h.UID != uid {
		return nil
	}
	delete(c.hosts, name)
	c.members.Stop(h.memberID)
	node, exists := read[corev1.Node](c.objects, nodes, types.NamespacedName{Name: h.node})
	if !exists || node.Spec.ProviderID != h.ProviderID {
		return nil
	}
	node.TypeMeta = typeMeta(nodes)
	node.Status.Conditions = nodeConditions(corev1.ConditionUnknown, "NodeStatusUnknown", "Kubelet stopped posting node status.", now)
	return c.objects.putInternal(now, node)
}

const controlPlaneRole = "node-role.kubernetes.io/control-plane"

// NodeArchitecture is the architecture of all Nodes.
const NodeArchitecture = "amd64"

// NodeCapacity returns the capacity of each Node, which the cluster autoscaler needs.
func NodeCapacity() corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4"), corev1.ResourceMemory: resource.MustParse("16Gi"), corev1.ResourcePods: resource.MustParse("110")}
}

// newNode returns the Node as kubelet and kubeadm create it.
func (c *cluster) newNode(h *host, registered nodeRegistration, now time.Time) *corev1.Node {
	node := &corev1.Node{
		TypeMeta: typeMeta(nodes),
		// With the machine's UID, a restored Node is the same object.
		ObjectMeta: metav1.ObjectMeta{Name: h.node, UID: h.UID, Labels: map[string]string{
			corev1.LabelHostname: h.node, corev1.LabelOSStable: "linux", corev1.LabelArchStable: NodeArchitecture,
		}},
		Spec: corev1.NodeSpec{ProviderID: h.ProviderID},
		Status: corev1.NodeStatus{
			Capacity: NodeCapacity(), Allocatable: NodeCapacity(),
			NodeInfo: corev1.NodeSystemInfo{
				KubeletVersion: h.Version, MachineID: string(h.UID), SystemUUID: string(h.UID), BootID: string(h.UID),
				OperatingSystem: "linux", Architecture: NodeArchitecture, ContainerRuntimeVersion: "memory://1", KernelVersion: "0", OSImage: "none: a machine in memory",
			},
			Addresses:  []corev1.NodeAddress{{Type: corev1.NodeHostName, Address: h.node}, {Type: corev1.NodeInternalIP, Address: h.Address}},
			Conditions: nodeConditions(corev1.ConditionTrue, "KubeletReady", "kubelet is posting ready status", now),
		},
	}
	for _, pair := range strings.Split(registered.kubeletArgument("node-labels"), ",") {
		if name, value, ok := strings.Cut(pair, "="); ok {
			node.Labels[name] = value
		}
	}
	if h.controlPlane {
		node.Labels[controlPlaneRole], node.Labels["node.kubernetes.io/exclude-from-external-load-balancers"] = "", ""
	}
	switch {
	case registered.Taints != nil:
		node.Spec.Taints = *registered.Taints
	case h.controlPlane:
		node.Spec.Taints = []corev1.Taint{{Key: controlPlaneRole, Effect: corev1.TaintEffectNoSchedule}}
	}
	return node
}

func nodeConditions(ready corev1.ConditionStatus, reason, message string, now time.Time) []corev1.NodeCondition {
	at, pressure := metav1.NewTime(now.UTC().Truncate(time.Second)), corev1.ConditionFalse
	if ready == corev1.ConditionUnknown {
		pressure = corev1.ConditionUnknown
	}
	var all []corev1.NodeCondition
	for _, conditionType := range []corev1.NodeConditionType{corev1.NodeMemoryPressure, corev1.NodeDiskPressure, corev1.NodePIDPressure} {
		all = append(all, corev1.NodeCondition{Type: conditionType, Status: pressure, LastHeartbeatTime: at, LastTransitionTime: at, Reason: reason})
	}
	return append(all, corev1.NodeCondition{Type: corev1.NodeReady, Status: ready, LastHeartbeatTime: at, LastTransitionTime: at, Reason: reason, Message: message})
}

// staticPod returns the mirror pod of a control-plane component.
func staticPod(component string, h *host, now time.Time) *corev1.Pod {
	at := metav1.NewTime(now.UTC().Truncate(time.Second))
	return &corev1.Pod{
		TypeMeta: typeMeta(pods),
		ObjectMeta: metav1.ObjectMeta{
			Namespace: metav1.NamespaceSystem, Name: component + "-" + h.node,
			Labels:      map[string]string{"component": component, "tier": "control-plane"},
			Annotations: map[string]string{corev1.MirrorPodAnnotationKey: string(h.UID), "kubernetes.io/config.source": "file"},
		},
		Spec: corev1.PodSpec{NodeName: h.node, HostNetwork: true, Containers: []corev1.Container{{Name: component, Image: "registry.k8s.io/" + component + ":" + h.Version}}},
		Status: corev1.PodStatus{
			Phase: corev1.PodRunning, HostIP: h.Address, PodIP: h.Address, StartTime: &at,
			Conditions: []corev1.PodCondition{
				{Type: corev1.PodInitialized, Status: corev1.ConditionTrue, LastTransitionTime: at}, {Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: at},
				{Type: corev1.ContainersReady, Status: corev1.ConditionTrue, LastTransitionTime: at}, {Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: at},
			},
			ContainerStatuses: []corev1.ContainerStatus{{Name: component, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: at}}}},
		},
	}
}

// isOlder compares two Kubernetes versions. An invalid one is older.
func isOlder(a, b string) bool {
	left, err := version.ParseSemantic(a)
	if err != nil {
		return true
	}
	right, err := version.ParseSemantic(b)
	return err == nil && left.LessThan(right)
}
