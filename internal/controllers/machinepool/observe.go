// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

// Snapshot is the input of a plan for a MachinePool.
type Snapshot struct {
	Now  time.Time
	Pool *clusterv1.MachinePool
	// Cluster is nil if it does not exist.
	Cluster *clusterv1.Cluster
	// Gate is the verdict of the maintenance windows.
	Gate windows.Gate
	// Bootstrap and Infrastructure are the objects that the pool refers to.
	Bootstrap, Infrastructure ReferencedObject
	// ControlPlane is the object that the Cluster refers to.
	ControlPlane ReferencedObject
	// Machines are all Machines of the cluster, sorted by name.
	Machines []*clusterv1.Machine
	// InfraMachines have the labels of the pool, or one of its Machines refers to them.
	InfraMachines plan.Known[[]*contract.Object]
	// Nodes are all Nodes of the cluster, sorted by name.
	Nodes       plan.Known[[]*corev1.Node]
	LastFailure *plan.Failure
}

// ReferencedObject is the result of reading a provider's object.
type ReferencedObject struct {
	// Object is nil if it does not exist or cannot be read.
	Object *contract.Object
	// Err explains why it cannot be read. NoKind is true if the reason is that the API does not have its kind.
	Err    string
	NoKind bool
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
	pool, cluster := &clusterv1.MachinePool{}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, pool); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.Pool = pool
	err := reader.Get(ctx, clusterKey(pool), cluster)
	if client.IgnoreNotFound(err) != nil {
		return s, fmt.Errorf("read Cluster: %w", err)
	}
	if err == nil {
		s.Cluster = cluster
	}
	if s.Gate, err = gates.Read(ctx, reader, s.Cluster); err != nil {
		return s, err
	}
	if s.ControlPlane, err = observeObject(ctx, reader, roleControlPlane, cluster.Spec.ControlPlaneRef, key.Namespace); err != nil {
		return s, err
	}
	if s.Bootstrap, err = observeObject(ctx, reader, roleBootstrap, pool.Spec.Template.Spec.Bootstrap.ConfigRef, key.Namespace); err != nil {
		return s, err
	}
	if s.Infrastructure, err = observeObject(ctx, reader, roleInfrastructure, pool.Spec.Template.Spec.InfrastructureRef, key.Namespace); err != nil {
		return s, err
	}
	list := &clusterv1.MachineList{}
	if err := reader.List(ctx, list, client.InNamespace(key.Namespace), indexes.ForCluster(pool.Spec.ClusterName), client.UnsafeDisableDeepCopy); err != nil {
		return s, fmt.Errorf("list Machines: %w", err)
	}
	s.Machines = slices.DeleteFunc(sortedByName(list.Items), func(m *clusterv1.Machine) bool { return m.Spec.ClusterName != pool.Spec.ClusterName })
	infraMachines, err := observeInfraMachines(ctx, reader, s)
	s.InfraMachines = plan.Observed(infraMachines, err, s.Now)
	nodes, err := observeNodes(ctx, reader, s)
	s.Nodes = plan.Observed(nodes, err, s.Now)
	return s, nil
}

func observeObject(ctx context.Context, reader engine.Reader, role string, ref reference, namespace string) (ReferencedObject, error) {
	if !ref.IsDefined() {
		return ReferencedObject{}, nil
	}
	object, err := reader.Contract(ctx, role, contract.RefFrom(ref), namespace)
	if errors.Is(err, engine.ErrNoProvider) || errors.Is(err, engine.ErrNotListed) {
		return ReferencedObject{Err: err.Error(), NoKind: errors.Is(err, engine.ErrNoKind)}, nil
	}
	if client.IgnoreNotFound(err) != nil {
		return ReferencedObject{}, fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
	}
	return ReferencedObject{Object: object}, nil
}

// observeInfraMachines also follows the references of the Machines, so that a lost label or a lost status of the infrastructure
// pool does not look like a deleted host.
func observeInfraMachines(ctx context.Context, reader engine.Reader, s Snapshot) ([]*contract.Object, error) {
	found, err := listInfraMachines(ctx, reader, s)
	if err != nil {
		return nil, err
	}
	listed := byReference(found)
	for _, machine := range machines.ControlledBy(s.Machines, s.Pool.UID) {
		ref := machine.Spec.InfrastructureRef
		if listed[ref] != nil {
			continue
		}
		object, err := reader.Contract(ctx, roleInfraMachine, contract.RefFrom(ref), machine.Namespace)
		if apierrors.IsNotFound(err) && !machines.Deleting(machine) {
			object, err = readUncached(ctx, reader, contract.RefFrom(ref), machine.Namespace)
		}
		if err == nil {
			found = append(found, object)
		} else if !apierrors.IsNotFound(err) {
			return nil, fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
		}
	}
	return found, nil
}

// readUncached asks the API server before a Machine is deleted for lack of its infrastructure machine. After a move, the cache may show
// the Machine first.
func readUncached(ctx context.Context, reader engine.Reader, ref contract.Ref, namespace string) (*contract.Object, error) {
	contractVersion, apiVersion, err := servedVersion(ctx, reader, ref)
	if err != nil {
		return nil, err
	}
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(ref.GroupKind().WithVersion(apiVersion))
	if err := reader.APIReader().Get(ctx, client.ObjectKey{Namespace: namespace, Name: ref.Name}, object); err != nil {
		return nil, err
	}
	return &contract.Object{Unstructured: object, Contract: contractVersion}, nil
}

func servedVersion(ctx context.Context, reader engine.Reader, ref contract.Ref) (contractVersion, apiVersion string, err error) {
	crd := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "apiextensions.k8s.io/v1", Kind: "CustomResourceDefinition"}}
	if err := reader.Get(ctx, client.ObjectKey{Name: contract.CRDName(ref.GroupKind())}, crd); err != nil {
		return "", "", fmt.Errorf("read CRD of %s: %w", ref.Kind, err)
	}
	contractVersion, apiVersion, _ = contract.ServedVersion(crd.Labels)
	return contractVersion, apiVersion, nil
}

func listInfraMachines(ctx context.Context, reader engine.Reader, s Snapshot) ([]*contract.Object, error) {
	infrastructure := s.Infrastructure.Object
	if infrastructure == nil || infrastructure.InfrastructureMachineKind() == "" {
		return nil, nil
	}
	// Reading any name checks the kind and starts its watch.
	ref := contract.Ref{APIGroup: infrastructure.GroupVersionKind().Group, Kind: infrastructure.InfrastructureMachineKind(), Name: s.Pool.Name}
	if _, err := reader.Contract(ctx, roleInfraMachine, ref, s.Pool.Namespace); client.IgnoreNotFound(err) != nil {
		return nil, err
	}
	contractVersion, apiVersion, err := servedVersion(ctx, reader, ref)
	if err != nil {
		return nil, err
	}
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(schema.GroupVersionKind{Group: ref.APIGroup, Version: apiVersion, Kind: ref.Kind + "List"})
	if err := reader.List(ctx, list, client.InNamespace(s.Pool.Namespace), indexes.ForCluster(s.Pool.Spec.ClusterName),
		client.MatchingLabels(machines.PoolLabels(s.Pool)), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list objects of kind %s: %w", ref.Kind, err)
	}
	var found []*contract.Object
	for _, item := range sortedByName(list.Items) {
		found = append(found, &contract.Object{Unstructured: item, Contract: contractVersion})
	}
	return found, nil
}

func observeNodes(ctx context.Context, reader engine.Reader, s Snapshot) ([]*corev1.Node, error) {
	mayBeConnected := s.Cluster != nil && s.Cluster.DeletionTimestamp == nil && s.Cluster.Spec.ControlPlaneEndpoint.IsValid()
	if reader.Workloads() == nil || !mayBeConnected {
		return nil, engine.ErrNotConnected
	}
	workload, err := reader.Workloads().Reader(ctx, clusterKey(s.Pool))
	if err != nil {
		return nil, err
	}
	list := &corev1.NodeList{}
	if err := workload.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list Nodes: %w", err)
	}
	return sortedByName(list.Items), nil
}

// sortedByName makes plans independent of the order in the cache.
func sortedByName[T any, P interface {
	*T
	metav1.Object
}](items []T) []P {
	sorted := make([]P, len(items))
	for i := range items {
		sorted[i] = &items[i]
	}
	slices.SortFunc(sorted, func(a, b P) int { return strings.Compare(a.GetName(), b.GetName()) })
	return sorted
}
