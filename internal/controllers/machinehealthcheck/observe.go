// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now         time.Time
	HealthCheck *clusterv1.MachineHealthCheck
	// Cluster is nil if it does not exist.
	Cluster *clusterv1.Cluster
	// Machines are all Machines of the cluster by name, selected or not.
	Machines []*clusterv1.Machine
	// Others are the other MachineHealthChecks of the cluster by name.
	Others []*clusterv1.MachineHealthCheck
	// Connection is the state of the connection to the workload cluster.
	Connection Connection
	// Nodes are the Nodes of the Machines by name.
	Nodes plan.Known[[]Node]
	// Template is the template for remediation objects; nil if it does not exist.
	Template plan.Known[*contract.Object]
	// Requests are the remediation objects by name, which is also the name of their Machine.
	Requests    plan.Known[map[string]*contract.Object]
	LastFailure *plan.Failure
}

// Node has the fields of a Node that matter here.
type Node struct {
	Name, ProviderID string
	Conditions       []corev1.NodeCondition
}

// Connection is the state of the connection to a workload cluster, see engine.Probe.
type Connection struct {
	// Connected is true if the Nodes could be read and the last probe succeeded.
	Connected bool
	// LastSuccess is the time of the last successful probe; zero if there was none.
	LastSuccess time.Time
	// ReachableSince is since when all probes succeed, PreviousSuccess is the last success before that. Both are zero if
	// unknown. Until the control plane is initialized, ReachableSince is when this process started to probe.
	ReachableSince, PreviousSuccess time.Time
	// Err explains why there is no connection.
	Err string
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	snapshot := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
	healthCheck := &clusterv1.MachineHealthCheck{}
	if err := reader.Get(ctx, key, healthCheck); err != nil {
		return snapshot, client.IgnoreNotFound(err)
	}
	snapshot.HealthCheck = healthCheck
	cluster := &clusterv1.Cluster{}
	switch err := reader.Get(ctx, engine.Key{Namespace: key.Namespace, Name: healthCheck.Spec.ClusterName}, cluster); {
	case err == nil:
		snapshot.Cluster = cluster
	case !apierrors.IsNotFound(err):
		return snapshot, fmt.Errorf("read Cluster: %w", err)
	}
	if err := observeMachines(ctx, reader, &snapshot); err != nil {
		return snapshot, err
	}
	if err := observeOthers(ctx, reader, &snapshot); err != nil {
		return snapshot, err
	}
	switch workloads := reader.Workloads(); {
	case controlPlaneInitialized(snapshot).ok:
		observeNodes(ctx, reader, &snapshot)
	case infrastructureProvisioned(snapshot).ok && workloads != nil:
		snapshot.Connection.ReachableSince = workloads.Probe(client.ObjectKeyFromObject(cluster)).Since
	}
	return snapshot, observeRemediation(ctx, reader, &snapshot)
}

func observeMachines(ctx context.Context, reader engine.Reader, snapshot *Snapshot) error {
	list := &clusterv1.MachineList{}
	// Plan does not modify the Machines, so they need not be copied from the cache.
	if err := reader.List(ctx, list, client.InNamespace(snapshot.HealthCheck.Namespace), indexes.ForCluster(snapshot.HealthCheck.Spec.ClusterName), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list Machines: %w", err)
	}
	for i := range list.Items {
		if list.Items[i].Spec.ClusterName == snapshot.HealthCheck.Spec.ClusterName {
			snapshot.Machines = append(snapshot.Machines, &list.Items[i])
		}
	}
	slices.SortFunc(snapshot.Machines, func(a, b *clusterv1.Machine) int { return strings.Compare(a.Name, b.Name) })
	return nil
}

func observeOthers(ctx context.Context, reader engine.Reader, snapshot *Snapshot) error {
	list := &clusterv1.MachineHealthCheckList{}
	ofCluster := indexes.ForCluster(snapshot.HealthCheck.Spec.ClusterName)
	if err := reader.List(ctx, list, client.InNamespace(snapshot.HealthCheck.Namespace), ofCluster, client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list MachineHealthChecks: %w", err)
	}
	for i := range list.Items {
		other := &list.Items[i]
		if other.Spec.ClusterName == snapshot.HealthCheck.Spec.ClusterName && other.Name != snapshot.HealthCheck.Name {
			snapshot.Others = append(snapshot.Others, other)
		}
	}
	slices.SortFunc(snapshot.Others, func(a, b *clusterv1.MachineHealthCheck) int { return strings.Compare(a.Name, b.Name) })
	return nil
}

// observeNodes reads the Nodes of the Machines. An unreachable cluster is part of the Snapshot, not an error.
func observeNodes(ctx context.Context, reader engine.Reader, snapshot *Snapshot) {
	workloads := reader.Workloads()
	if workloads == nil {
		snapshot.Connection.Err = "this process does not connect to workload clusters"
		snapshot.Nodes = plan.Known[[]Node]{Err: snapshot.Connection.Err, At: reader.Now()}
		return
	}
	cluster := client.ObjectKeyFromObject(snapshot.Cluster)
	nodes, err := workloads.Reader(ctx, cluster)
	list := &corev1.NodeList{}
	if err == nil {
		err = nodes.List(ctx, list, client.UnsafeDisableDeepCopy)
	}
	// The probe is read last, so that it also covers the time of the list.
	probe := workloads.Probe(cluster)
	snapshot.Connection = Connection{
		Connected: err == nil && probe.Connected, LastSuccess: probe.LastSuccess,
		ReachableSince: probe.ReachableSince, PreviousSuccess: probe.PreviousSuccess, Err: probe.Err,
	}
	if err != nil {
		snapshot.Nodes = plan.Unknown[[]Node](err, reader.Now())
		return
	}
	snapshot.Nodes = plan.KnownValue(nodesOf(snapshot.Machines, list.Items), reader.Now())
}

func nodesOf(machines []*clusterv1.Machine, list []corev1.Node) []Node {
	names, ids := map[string]bool{}, map[string]bool{}
	for _, machine := range machines {
		names[machine.Status.NodeRef.Name] = true
		ids[machine.Spec.ProviderID] = true
	}
	delete(ids, "")
	var nodes []Node
	for i := range list {
		if node := &list[i]; names[node.Name] || ids[node.Spec.ProviderID] {
			nodes = append(nodes, Node{Name: node.Name, ProviderID: node.Spec.ProviderID, Conditions: node.Status.Conditions})
		}
	}
	slices.SortFunc(nodes, func(a, b Node) int { return strings.Compare(a.Name, b.Name) })
	return nodes
}

// observeRemediation reads the template and the remediation objects.
func observeRemediation(ctx context.Context, reader engine.Reader, snapshot *Snapshot) error {
	ref := templateRef(snapshot.HealthCheck)
	if ref.IsZero() {
		return nil
	}
	namespace := snapshot.HealthCheck.Namespace
	template, err := reader.Contract(ctx, roleTemplate, ref, namespace)
	switch {
	case err == nil:
		snapshot.Template = plan.KnownValue(template, reader.Now())
	case notServed(err):
		snapshot.Template = plan.Unknown[*contract.Object](err, reader.Now())
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
	}
	requests := map[string]*contract.Object{}
	for _, machine := range snapshot.Machines {
		ref := requestRef(snapshot.HealthCheck, machine.Name)
		if ref.IsZero() {
			return nil
		}
		request, err := reader.Contract(ctx, roleRequest, ref, namespace)
		switch {
		case err == nil:
			requests[machine.Name] = request
		case notServed(err):
			snapshot.Requests = plan.Unknown[map[string]*contract.Object](err, reader.Now())
			return nil
		case !apierrors.IsNotFound(err):
			return fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
		}
	}
	snapshot.Requests = plan.KnownValue(requests, reader.Now())
	return nil
}

func notServed(err error) bool {
	return errors.Is(err, engine.ErrNoProvider) || errors.Is(err, engine.ErrNotListed)
}
