// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/podadmission"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/objects/reconciling"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// Snapshot is the input of a plan for a Cluster.
type Snapshot struct {
	Now     time.Time
	Cluster *clusterv1.Cluster
	// ClassGates are the availability gates of the ClusterClass. They apply to Clusters without their own.
	ClassGates []clusterv1.ClusterAvailabilityGate
	// AwaitsClass is true until the Cluster has completed a change of its class.
	AwaitsClass bool
	// BeforeDelete is the state of that hook for a deleted Cluster with a class.
	BeforeDelete hooks.Progress
	// Infrastructure and ControlPlane are the objects that the Cluster refers to.
	Infrastructure, ControlPlane ReferencedObject
	// Deployments, Sets, Pools and Machines belong to the Cluster; see machines.DescendantsOf.
	Deployments []*clusterv1.MachineDeployment
	Sets        []*clusterv1.MachineSet
	Pools       []*clusterv1.MachinePool
	Machines    []*clusterv1.Machine
	// Connection is the state of the connection to the workload cluster.
	Connection engine.Probe
	// Uploaded is set only if the Cluster needs a record of its fixed fields.
	Uploaded *Uploaded
	// Addons is nil if they are not followed.
	Addons *addons.View
	// Webhook refuses new Pods. It is empty if none does, and nil if that is unknown.
	Webhook *podadmission.Webhook
	// Kubeconfig is set only if this controller has to create it.
	Kubeconfig Kubeconfig
	// LooseKeys have lost their owners, and SharedTemplates are in use without another owner. Each is set for one step of a deletion.
	LooseKeys       []owners.Secret
	SharedTemplates []*contract.Object
	LastFailure     *plan.Failure
}

// ReferencedObject is an object that the Cluster refers to.
type ReferencedObject struct {
	// Object is nil if it does not exist.
	Object *contract.Object
	// OwnedBy is another existing Cluster that owns the object; empty if there is none.
	OwnedBy string
	// Err explains why it is unknown whether the object exists.
	Err string
	// NoKind is true if the API does not have the kind, so no object can exist.
	NoKind bool
}

// usableObject returns nil for another Cluster's object, whose state does not apply to this Cluster.
func (r ReferencedObject) usableObject() *contract.Object {
	if r.OwnedBy != "" {
		return nil
	}
	return r.Object
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	snapshot := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster); err != nil {
		return snapshot, client.IgnoreNotFound(err)
	}
	snapshot.Cluster = cluster
	if cluster.Spec.Topology.IsDefined() {
		class := &clusterv1.ClusterClass{}
		if err := reader.Get(ctx, topology.ClassOf(cluster), class); client.IgnoreNotFound(err) != nil {
			return snapshot, fmt.Errorf("read ClusterClass: %w", err)
		}
		snapshot.AwaitsClass = reconciling.AwaitsClass(cluster, class)
		if len(cluster.Spec.AvailabilityGates) == 0 {
			snapshot.ClassGates = class.Spec.AvailabilityGates
		}
		if cluster.DeletionTimestamp != nil {
			snapshot.BeforeDelete = extensions.Progress(ctx, reader, hooks.BeforeClusterDelete, cluster)
		}
	}
	var err error
	if snapshot.Infrastructure, err = observeReferenced(ctx, reader, roleInfrastructure, cluster.Spec.InfrastructureRef, cluster); err != nil {
		return snapshot, err
	}
	if snapshot.ControlPlane, err = observeReferenced(ctx, reader, roleControlPlane, cluster.Spec.ControlPlaneRef, cluster); err != nil {
		return snapshot, err
	}
	if err := observeDependents(ctx, reader, &snapshot); err != nil {
		return snapshot, err
	}
	if workloads := reader.Workloads(); workloads != nil && cluster.Spec.ControlPlaneEndpoint.IsValid() && cluster.DeletionTimestamp == nil {
		snapshot.Connection = workloads.Probe(key)
		snapshot.Uploaded = observeUploaded(ctx, workloads, snapshot)
		if inspector, inspects := workloads.(engine.Inspector); inspects && runsPods(snapshot) {
			snapshot.Addons = new(inspector.Addons(key))
		}
		if prober, probes := workloads.(engine.AdmissionProber); probes && snapshot.Addons != nil {
			if failing, known := prober.FailingWebhook(key, mayLackPods(snapshot)); known {
				snapshot.Webhook = &failing
			}
		}
	}
	if needsKubeconfig(newState(snapshot)) {
		if snapshot.Kubeconfig, err = observeKubeconfig(ctx, reader, snapshot); err != nil {
			return snapshot, err
		}
	}
	if cluster.DeletionTimestamp != nil {
		err = observeDeletion(ctx, reader, &snapshot)
	}
	return snapshot, err
}

// observeDeletion reads the objects that the garbage collector decides on after the next step.
func observeDeletion(ctx context.Context, reader engine.Reader, s *Snapshot) (err error) {
	switch next := decide(newState(*s)); {
	case len(next.Actions) == 0:
	case next.Outcome.Reason == clusterv1.WaitingForControlPlaneDeletionReason:
		s.LooseKeys, err = observeLooseKeys(ctx, reader, *s)
	case next.Outcome.Reason == clusterv1.DeletionCompletedReason:
		s.SharedTemplates, err = observeSharedTemplates(ctx, reader, s.Cluster)
	}
	return err
}

func observeReferenced(ctx context.Context, reader engine.Reader, role string, field clusterv1.ContractVersionedObjectReference, cluster *clusterv1.Cluster) (ReferencedObject, error) {
	if !field.IsDefined() {
		return ReferencedObject{}, nil
	}
	object, err := reader.Contract(ctx, role, contract.RefFrom(field), cluster.Namespace)
	switch {
	case err == nil:
		other, err := otherOwningCluster(ctx, reader, object, cluster)
		return ReferencedObject{Object: object, OwnedBy: other}, err
	case errors.Is(err, engine.ErrNoProvider), errors.Is(err, engine.ErrNotListed):
		return ReferencedObject{Err: err.Error(), NoKind: errors.Is(err, engine.ErrNoKind)}, nil
	case apierrors.IsNotFound(err):
		return ReferencedObject{}, nil
	default:
		return ReferencedObject{}, fmt.Errorf("read %s %s: %w", field.Kind, field.Name, err)
	}
}

// otherOwningCluster returns another existing Cluster that owns an object. Deleted owners, as after a restore,
// do not count.
func otherOwningCluster(ctx context.Context, reader engine.Reader, object *contract.Object, cluster *clusterv1.Cluster) (string, error) {
	for _, reference := range object.GetOwnerReferences() {
		if reference.Kind != kind.Kind || !strings.HasPrefix(reference.APIVersion, kind.Group+"/") || reference.UID == cluster.UID {
			continue
		}
		other := &clusterv1.Cluster{}
		err := reader.Get(ctx, engine.Key{Namespace: cluster.Namespace, Name: reference.Name}, other)
		if err == nil && other.UID == reference.UID {
			return other.Name, nil
		}
		if err != nil && !apierrors.IsNotFound(err) {
			return "", fmt.Errorf("read Cluster %s: %w", reference.Name, err)
		}
	}
	return "", nil
}

// observeDependents lists objects with the Cluster's name in their spec and keeps the ones that belong to it.
func observeDependents(ctx context.Context, reader engine.Reader, snapshot *Snapshot) error {
	namespace, name := client.InNamespace(snapshot.Cluster.Namespace), snapshot.Cluster.Name
	var named machines.Descendants
	// Plans do not change their input, so the lists need not be copied from the cache.
	deployments := &clusterv1.MachineDeploymentList{}
	if err := reader.List(ctx, deployments, namespace, indexes.ForCluster(name), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list MachineDeployments: %w", err)
	}
	for i := range deployments.Items {
		if deployments.Items[i].Spec.ClusterName == name {
			named.MachineDeployments = append(named.MachineDeployments, &deployments.Items[i])
		}
	}
	sets := &clusterv1.MachineSetList{}
	if err := reader.List(ctx, sets, namespace, indexes.ForCluster(name), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list MachineSets: %w", err)
	}
	for i := range sets.Items {
		if sets.Items[i].Spec.ClusterName == name {
			named.MachineSets = append(named.MachineSets, &sets.Items[i])
		}
	}
	pools := &clusterv1.MachinePoolList{}
	if err := reader.List(ctx, pools, namespace, indexes.ForCluster(name), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list MachinePools: %w", err)
	}
	for i := range pools.Items {
		if pools.Items[i].Spec.ClusterName == name {
			named.MachinePools = append(named.MachinePools, &pools.Items[i])
		}
	}
	slices.SortFunc(named.MachinePools, func(a, b *clusterv1.MachinePool) int { return strings.Compare(a.Name, b.Name) })
	list := &clusterv1.MachineList{}
	if err := reader.List(ctx, list, namespace, indexes.ForCluster(name), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list Machines: %w", err)
	}
	for i := range list.Items {
		if list.Items[i].Spec.ClusterName == name {
			named.Machines = append(named.Machines, &list.Items[i])
		}
	}
	var controlPlane metav1.Object
	if snapshot.ControlPlane.Object != nil {
		controlPlane = snapshot.ControlPlane.Object
	}
	family := machines.DescendantsOf(snapshot.Cluster, controlPlane, named)
	snapshot.Deployments, snapshot.Sets, snapshot.Pools, snapshot.Machines = family.MachineDeployments, family.MachineSets, family.MachinePools, family.Machines
	return nil
}
