// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons/nodestart"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Snapshot is the input of a plan for a Machine.
type Snapshot struct {
	Now     time.Time
	Machine *clusterv1.Machine
	// Cluster is nil if it does not exist.
	Cluster *clusterv1.Cluster
	// Bootstrap and Infrastructure are the objects that the Machine refers to.
	Bootstrap, Infrastructure ReferencedObject
	// Node is found by the Machine's provider ID, or by name if a deleted infrastructure object took the ID
	// with it. It is nil without an error if it does not exist or no provider ID is known yet.
	Node plan.Known[*corev1.Node]
	// SeveralNodes is true if Node is unknown because more than one has the Machine's provider ID.
	SeveralNodes bool
	// Start is nil unless a Node that is or may be the Machine's lacks a cloud controller or a Pod network.
	Start *nodestart.Start
	// Connection is the state of the connection to the workload cluster.
	Connection Connection
	// ControlPlane is set only while the Machine is being deleted and its Cluster is not.
	ControlPlane ControlPlane
	// Drain is set only while the Node is drained or its volumes are detached; otherwise it is nil without an
	// error.
	Drain plan.Known[*Drain]
	// Volumes is set only while volumes are detached, like Drain.
	Volumes plan.Known[*Volumes]
	// Disk has the local volumes.
	Disk Disk
	// DaemonPods are the Pods of DaemonSets on the Node. They are read only between the deletions of the host and the Node.
	DaemonPods []metav1.ObjectMeta
	// Revisions is empty while the Machine is being deleted.
	Revisions Revisions
	// Rollout is nil for a Machine without MachineDeployment and while the Machine is being deleted.
	Rollout *Rollout
	// StaleUpdate is true if the cordon of the Node is from an update that the cache does not show yet.
	StaleUpdate bool
	LastFailure *plan.Failure
}

// Revisions are the revision annotations of the Machine's MachineSet and MachineDeployment; empty if they do
// not exist.
type Revisions struct{ MachineSet, MachineDeployment string }

// Rollout compares a Machine with its MachineDeployment.
type Rollout struct {
	// Differences has a sentence for each difference.
	Differences []string
	// After is the time from which rollout.after makes the Machine outdated; zero if it is not set or has
	// passed.
	After time.Time
}

// ReferencedObject is an object that a Machine refers to.
type ReferencedObject struct {
	// Object is nil if it does not exist, or if Err is set.
	Object *contract.Object
	// Err explains why it is unknown whether the object exists.
	Err string
	// NoKind is true if the API does not have the kind, so no object can exist.
	NoKind bool
}

// Connection is the state of the connection to a workload cluster.
type Connection struct {
	// Connected is true if the Nodes could be read.
	Connected bool
	// LastSuccess is the time of the last successful probe; zero if there was none.
	LastSuccess time.Time
	// Since is when this process first tried to connect.
	Since time.Time
	// Err is the reason for a missing connection.
	Err string
}

// ControlPlane is the state of the cluster's control plane during a deletion.
type ControlPlane struct {
	// Deleting is true while the object that the Cluster refers to is being deleted.
	Deleting bool
	// ReadError explains why that object could not be read; empty if it was read or does not exist.
	ReadError string
	// External is true for a control plane without Machines in the management cluster.
	External bool
	// OtherMachines counts the cluster's other control-plane Machines, without those being deleted. For a
	// worker those count too, because each serves until it is replaced.
	OtherMachines int
	// ServingMachines counts the OtherMachines that have joined and serve the API.
	ServingMachines int
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	snapshot := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
	machine := &clusterv1.Machine{}
	if err := reader.Get(ctx, key, machine); err != nil {
		return snapshot, client.IgnoreNotFound(err)
	}
	snapshot.Machine = machine
	cluster := &clusterv1.Cluster{}
	clusterKey := engine.Key{Namespace: key.Namespace, Name: machine.Spec.ClusterName}
	err := reader.Get(ctx, clusterKey, cluster)
	if apierrors.IsNotFound(err) && machines.Deleting(machine) && lifecycle.FirstUID(machine) != machine.UID {
		// The cache may show a moved Machine before its paused Cluster, and without a Cluster the host is deleted at once.
		err = reader.APIReader().Get(ctx, clusterKey, cluster)
	}
	switch {
	case err == nil:
		snapshot.Cluster = cluster
	case !apierrors.IsNotFound(err):
		return snapshot, fmt.Errorf("read Cluster: %w", err)
	}
	if snapshot.Bootstrap, err = observeObject(ctx, reader, roleBootstrap, machine, machine.Spec.Bootstrap.ConfigRef); err != nil {
		return snapshot, err
	}
	if snapshot.Infrastructure, err = observeObject(ctx, reader, roleInfrastructure, machine, machine.Spec.InfrastructureRef); err != nil {
		return snapshot, err
	}
	if snapshot.Cluster == nil {
		return snapshot, nil
	}
	observeNode(ctx, reader, &snapshot)
	if machines.Deleting(machine) && snapshot.Cluster.DeletionTimestamp == nil {
		if snapshot.ControlPlane, err = observeControlPlane(ctx, reader, machine, snapshot.Cluster); err != nil {
			return snapshot, err
		}
		observeDrain(ctx, reader, &snapshot)
		observeDaemonPods(ctx, reader, &snapshot)
	}
	if err := observeUpdate(ctx, reader, &snapshot); err != nil {
		return snapshot, err
	}
	observeDisk(ctx, reader, &snapshot)
	if !machines.Deleting(machine) {
		snapshot.Revisions, snapshot.Rollout, err = observeOwners(ctx, reader, &snapshot)
	}
	return snapshot, err
}

// observeOwners follows the owner references of a Machine up to its MachineDeployment.
func observeOwners(ctx context.Context, reader engine.Reader, s *Snapshot) (Revisions, *Rollout, error) {
	machine := s.Machine
	var observed Revisions
	owner := metav1.GetControllerOf(machine)
	if owner == nil || owner.Kind != clusterv1.MachineSetKind {
		return observed, nil, nil
	}
	set := &clusterv1.MachineSet{}
	if err := reader.Get(ctx, client.ObjectKey{Namespace: machine.Namespace, Name: owner.Name}, set); err != nil {
		return observed, nil, client.IgnoreNotFound(err)
	}
	observed.MachineSet = set.Annotations[clusterv1.RevisionAnnotation]
	owner = metav1.GetControllerOf(set)
	if owner == nil || owner.Kind != clusterv1.MachineDeploymentKind {
		return observed, nil, nil
	}
	deployment := &clusterv1.MachineDeployment{}
	if err := reader.Get(ctx, client.ObjectKey{Namespace: machine.Namespace, Name: owner.Name}, deployment); err != nil {
		return observed, nil, client.IgnoreNotFound(err)
	}
	observed.MachineDeployment = deployment.Annotations[clusterv1.RevisionAnnotation]
	rollout := &Rollout{Differences: rolloutDifferences(s, set, deployment)}
	if after, due := machines.RolloutDue(deployment, reader.Now()); !due {
		rollout.After = after
	}
	return observed, rollout, nil
}

func observeObject(ctx context.Context, reader engine.Reader, role string, machine *clusterv1.Machine, field clusterv1.ContractVersionedObjectReference) (ReferencedObject, error) {
	if !field.IsDefined() {
		return ReferencedObject{}, nil
	}
	ref := contract.RefFrom(field)
	object, err := reader.Contract(ctx, role, ref, machine.Namespace)
	switch {
	case (apierrors.IsNotFound(err) || err == nil && object.Object["status"] == nil) && wouldLoseReadiness(role, machine):
		return observeUncached(ctx, reader, ref, machine.Namespace)
	case err == nil:
		return ReferencedObject{Object: object}, nil
	case errors.Is(err, engine.ErrNoProvider), errors.Is(err, engine.ErrNotListed):
		return ReferencedObject{Err: err.Error(), NoKind: errors.Is(err, engine.ErrNoKind)}, nil
	case apierrors.IsNotFound(err) && machines.Deleting(machine):
		return observeUncached(ctx, reader, ref, machine.Namespace)
	case apierrors.IsNotFound(err):
		return ReferencedObject{}, nil
	default:
		return ReferencedObject{}, fmt.Errorf("read %s %s: %w", field.Kind, field.Name, err)
	}
}

// wouldLoseReadiness reports whether a Machine becomes unavailable without its object of a role. After a move the cache may lack
// that object or its status, and a rollout deletes unavailable Machines at once.
func wouldLoseReadiness(role string, machine *clusterv1.Machine) bool {
	mirror := clusterv1.InfrastructureReadyCondition
	if role == roleBootstrap {
		mirror = clusterv1.BootstrapConfigReadyCondition
	}
	paused, _ := lifecycle.Paused(nil, machine)
	return !paused && conditions.HasStatus(machine.Status.Conditions, mirror, metav1.ConditionTrue)
}

// observeUncached reads an object from the API server if a stale cache could do harm. For example, a Machine must never
// disappear before its host.
func observeUncached(ctx context.Context, reader engine.Reader, ref contract.Ref, namespace string) (ReferencedObject, error) {
	crd, installed, err := readCRD(ctx, reader, ref)
	if err != nil || !installed {
		return ReferencedObject{NoKind: !installed}, err
	}
	contractVersion, apiVersion, ok := contract.ServedVersion(crd.Labels)
	if !ok {
		return ReferencedObject{Err: fmt.Sprintf("CRD %s does not implement a supported contract", crd.Name)}, nil
	}
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(ref.GroupKind().WithVersion(apiVersion))
	err = reader.APIReader().Get(ctx, client.ObjectKey{Namespace: namespace, Name: ref.Name}, object)
	switch {
	case err == nil:
		return ReferencedObject{Object: &contract.Object{Unstructured: object, Contract: contractVersion}}, nil
	case apierrors.IsNotFound(err):
		return ReferencedObject{}, nil
	default:
		return ReferencedObject{}, fmt.Errorf("read %s %s from the server: %w", ref.Kind, ref.Name, err)
	}
}

func readCRD(ctx context.Context, reader engine.Reader, ref contract.Ref) (*metav1.PartialObjectMetadata, bool, error) {
	crd := &metav1.PartialObjectMetadata{}
	crd.SetGroupVersionKind(crdKind)
	err := reader.Get(ctx, client.ObjectKey{Name: contract.CRDName(ref.GroupKind())}, crd)
	switch {
	case err == nil:
		return crd, true, nil
	case apierrors.IsNotFound(err):
		return nil, false, nil
	default:
		return nil, false, fmt.Errorf("read CRD of %s: %w", ref.Kind, err)
	}
}

func observeControlPlane(ctx context.Context, reader engine.Reader, machine *clusterv1.Machine, cluster *clusterv1.Cluster) (ControlPlane, error) {
	var observed ControlPlane
	if ref := cluster.Spec.ControlPlaneRef; ref.IsDefined() {
		object, err := reader.Contract(ctx, roleControlPlane, contract.RefFrom(ref), cluster.Namespace)
		switch {
		case err == nil:
			observed.Deleting = object.GetDeletionTimestamp() != nil
			observed.External = object.ExternallyManagedControlPlane()
		case apierrors.IsNotFound(err), errors.Is(err, engine.ErrNoKind):
			// The Machines show whether anything can still serve the API.
		case errors.Is(err, engine.ErrNoProvider), errors.Is(err, engine.ErrNotListed):
			observed.ReadError = err.Error()
		default:
			return observed, fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
		}
	}
	list := &clusterv1.MachineList{}
	if err := reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy); err != nil {
		return observed, fmt.Errorf("list Machines: %w", err)
	}
	observed.ServingMachines = machines.OtherServingControlPlanes(list.Items, machine)
	worker := !machines.IsControlPlane(machine)
	for i := range list.Items {
		other := &list.Items[i]
		isOtherControlPlane := other.UID != machine.UID && other.Spec.ClusterName == cluster.Name && machines.IsControlPlane(other)
		if isOtherControlPlane && (worker || !machines.Deleting(other)) {
			observed.OtherMachines++
		}
	}
	return observed, nil
}
