// SPDX-License-Identifier: Apache-2.0

package dnsspread

import (
	"context"
	"errors"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

const readTimeout = 20 * time.Second

// Snapshot is the input of a plan.
type Snapshot struct {
	Now       time.Time
	Cluster   *clusterv1.Cluster
	ReadError string
	Nodes     []corev1.Node
	// Deployment is that of CoreDNS. It is read only while no Node is Ready; may be nil.
	Deployment *appsv1.Deployment
	// Set is the ReplicaSet of CoreDNS; nil if there is none, or during a rollout.
	Set *appsv1.ReplicaSet
	// Pods belong to Set, and have neither ended nor been deleted.
	Pods []corev1.Pod
	// Budgets are read only if the Pods share a Node.
	Budgets []policyv1.PodDisruptionBudget
}

// isActive is false for a cluster that runs no Pods, which lacks the condition.
func isActive(cluster *clusterv1.Cluster) bool {
	paused, _ := lifecycle.Paused(cluster, cluster)
	return !paused && cluster.DeletionTimestamp == nil && !restore.InProgress(cluster) && cluster.Spec.ControlPlaneRef.Kind == "KubeadmControlPlane" &&
		conditions.Find(cluster.Status.Conditions, addons.ReadyCondition) != nil
}

func managesDNS(controlPlane metav1.Object) bool {
	paused, _ := lifecycle.Paused(nil, controlPlane)
	_, skipped := controlPlane.GetAnnotations()[controlplanev1.SkipCoreDNSAnnotation]
	return !paused && !skipped
}

// observe treats a Cluster that is left alone as missing.
func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	cluster, controlPlane := &clusterv1.Cluster{}, &controlplanev1.KubeadmControlPlane{}
	if err := reader.Get(ctx, key, cluster); err != nil || !isActive(cluster) {
		return Snapshot{}, client.IgnoreNotFound(err)
	}
	err := reader.Get(ctx, engine.Key{Namespace: key.Namespace, Name: cluster.Spec.ControlPlaneRef.Name}, controlPlane)
	if err != nil || !managesDNS(controlPlane) {
		return Snapshot{}, client.IgnoreNotFound(err)
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	s := Snapshot{Now: reader.Now(), Cluster: cluster}
	workload, err := reader.Workloads().Reader(ctx, key)
	if errors.Is(err, engine.ErrNotConnected) { // the connection is an event
		return Snapshot{}, nil
	} else if err == nil {
		err = s.read(ctx, workload)
	}
	if err != nil {
		s.ReadError = "read the Pods of CoreDNS: " + addons.Excerpt(err.Error())
	}
	return s, nil
}

func (s *Snapshot) read(ctx context.Context, workload client.Reader) error {
	nodes, sets, pods, budgets := &corev1.NodeList{}, &appsv1.ReplicaSetList{}, &corev1.PodList{}, &policyv1.PodDisruptionBudgetList{}
	if err := workload.List(ctx, nodes, client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	if !slices.ContainsFunc(nodes.Items, func(node corev1.Node) bool { return conditions.NodeReady(&node) }) {
		deployment := &appsv1.Deployment{}
		err := workload.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: addons.CoreDNS}, deployment)
		if err == nil {
			s.Deployment = deployment
		}
		return client.IgnoreNotFound(err)
	}
	if len(nodes.Items) < 2 {
		return nil
	}
	system, labelled := client.InNamespace(metav1.NamespaceSystem), client.MatchingLabels(addons.DNSPods)
	err := workload.List(ctx, sets, system, labelled)
	running := slices.DeleteFunc(sets.Items, func(set appsv1.ReplicaSet) bool {
		owner := metav1.GetControllerOf(&set)
		return owner == nil || owner.Name != addons.CoreDNS || replicas(&set) == 0
	})
	if err != nil || len(running) != 1 {
		return err
	}
	s.Nodes, s.Set, err = nodes.Items, &running[0], workload.List(ctx, pods, system, labelled)
	s.Pods = slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool {
		return !metav1.IsControlledBy(&pod, s.Set) || pod.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
	})
	if err == nil && len(nodesOf(s.Pods)) == 1 {
		err = workload.List(ctx, budgets, system)
		s.Budgets = budgets.Items
	}
	return err
}
