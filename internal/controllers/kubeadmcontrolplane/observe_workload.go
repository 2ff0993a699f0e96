// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Workload is the state of a control plane in its workload cluster.
type Workload struct {
	// Initialized is true when Machines can join. It is read only until then.
	Initialized bool
	// Pods are the status of the control plane's static Pods by name. Missing Pods have no entry.
	Pods map[string]*corev1.PodStatus
	// Nodes are the Nodes of the Machines and of the etcd members by name. Missing Nodes have no entry.
	Nodes map[string]Node
}

// Node is the part of a Node that plans use.
type Node struct {
	Labels map[string]string
	Taints []corev1.Taint
}

// observeWorkload stops at the first failed request, because each further request could take as long to
// fail.
func observeWorkload(ctx context.Context, reader engine.Reader, s *Snapshot) {
	now := reader.Now()
	s.Etcd = plan.Known[etcd.View]{Err: "the etcd members have not been read", At: now}
	if len(s.Machines) == 0 {
		s.Workload = plan.Known[Workload]{Err: "there is no Machine " + lifecycle.Yet(recordedInitialized(*s)), At: now}
		return
	}
	if reader.Workloads() == nil {
		s.Workload, s.Connecting = plan.Unknown[Workload](engine.ErrNotConnected, now), true
		return
	}
	key := client.ObjectKeyFromObject(s.Cluster)
	workload, err := reader.Workloads().Reader(ctx, key)
	probe := reader.Workloads().Probe(key)
	s.LastContact = probe.LastSuccess
	if s.LastContact.IsZero() {
		s.LastContact = probe.Since
	}
	if err != nil {
		s.Workload, s.Connecting = plan.Unknown[Workload](err, now), errors.Is(err, engine.ErrNotConnected)
		return
	}
	observed := Workload{Initialized: true, Pods: map[string]*corev1.PodStatus{}, Nodes: map[string]Node{}}
	if !recordedInitialized(*s) {
		observed.Initialized, err = observeInitialized(ctx, workload)
		observed.Initialized = observed.Initialized && !isAbandoned(*s)
	}
	if err == nil && observed.Initialized {
		err = observePods(ctx, workload, *s, observed.Pods)
	}
	if err == nil && observed.Initialized {
		observeEtcd(ctx, reader, s)
		err = observeNodes(ctx, workload, *s, observed.Nodes)
	}
	s.Workload = plan.KnownValue(observed, now)
	if err == nil && observed.Initialized {
		// Joins need the add-ons, so a failed read makes the whole state unknown.
		s.Addons, err = observeAddons(ctx, workload, s)
	}
	if err == nil {
		s.Addons.WithoutImages, err = observeAddonImages(ctx, reader, *s)
	}
	if err != nil {
		s.Workload = plan.Unknown[Workload](err, now)
		return
	}
	s.Addons.CertificateExpiry = observeCertificateExpiry(ctx, reader, *s)
}

// observeEtcd reads the members on the Nodes of all Machines, including Machines that are being deleted. It leaves out released
// hosts that are being removed: each read would wait seconds for them.
func observeEtcd(ctx context.Context, reader engine.Reader, s *Snapshot) {
	withHosts := slices.DeleteFunc(slices.Clone(s.Machines), func(machine *clusterv1.Machine) bool {
		_, held := machine.Annotations[preTerminateHook]
		host := s.Objects[machine.Name].Infrastructure
		return machine.DeletionTimestamp != nil && !held && (host == nil || host.Deleting)
	})
	if nodes := nodeNames(withHosts); !hasExternalEtcd(s.ControlPlane) && len(nodes) > 0 {
		view, err := reader.Workloads().Etcd(ctx, client.ObjectKeyFromObject(s.Cluster), nodes)
		s.Etcd = plan.Observed(view, err, reader.Now())
	} else if len(nodeNames(s.Machines)) == 0 {
		s.Etcd.Err = "no Machine of the control plane has found its Node yet"
	}
}

// observeNodes reads from the cache.
func observeNodes(ctx context.Context, workload client.Reader, s Snapshot, nodes map[string]Node) error {
	names := nodeNames(s.Machines)
	for _, member := range s.Etcd.Value.Members {
		if member.Started() && !slices.Contains(names, member.Name) {
			names = append(names, member.Name)
		}
	}
	for _, name := range names {
		node := &corev1.Node{}
		err := workload.Get(ctx, client.ObjectKey{Name: name}, node)
		switch {
		case err == nil:
			nodes[name] = Node{Labels: node.Labels, Taints: node.Spec.Taints}
		case !apierrors.IsNotFound(err):
			return fmt.Errorf("read Node %s: %w", name, err)
		}
	}
	return nil
}

// observeInitialized reports that kubeadm has uploaded its configuration and the cluster's public
// information, which joins start from.
func observeInitialized(ctx context.Context, workload client.Reader) (bool, error) {
	for _, key := range []client.ObjectKey{
		{Namespace: metav1.NamespaceSystem, Name: "kubeadm-config"},
		{Namespace: metav1.NamespacePublic, Name: "cluster-info"},
	} {
		err := workload.Get(ctx, key, &corev1.ConfigMap{})
		if apierrors.IsNotFound(err) {
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("read ConfigMap %s: %w", key, err)
		}
	}
	return true, nil
}

// observePods lists the static Pods by the label that kubeadm sets. Single requests, four per Machine,
// would use up a second of the workload cluster's rate limit each time. Pods without the label are read
// by name.
func observePods(ctx context.Context, workload client.Reader, s Snapshot, pods map[string]*corev1.PodStatus) error {
	nodes := slices.DeleteFunc(slices.Clone(s.Machines), func(machine *clusterv1.Machine) bool { return !machine.Status.NodeRef.IsDefined() })
	if len(nodes) == 0 {
		return nil
	}
	labelled := &corev1.PodList{}
	if err := workload.List(ctx, labelled, client.InNamespace(metav1.NamespaceSystem), client.MatchingLabels{"tier": "control-plane"}); err != nil {
		return fmt.Errorf("list Pods of the control plane: %w", err)
	}
	listed := map[string]*corev1.PodStatus{}
	for i := range labelled.Items {
		listed[labelled.Items[i].Name] = &labelled.Items[i].Status
	}
	for _, machine := range nodes {
		for _, component := range components(s.ControlPlane) {
			name := podName(component, machine)
			if status, ok := listed[name]; ok {
				pods[name] = status
				continue
			}
			pod := &corev1.Pod{}
			found, err := getSystemObject(ctx, workload, "Pod", name, pod)
			if err != nil {
				return err
			}
			if found {
				pods[name] = &pod.Status
			}
		}
	}
	return nil
}

// nodeNames returns the sorted Nodes of Machines.
func nodeNames(list []*clusterv1.Machine) []string {
	var names []string
	for _, machine := range list {
		if machine.Status.NodeRef.IsDefined() {
			names = append(names, machine.Status.NodeRef.Name)
		}
	}
	slices.Sort(names)
	return names
}
