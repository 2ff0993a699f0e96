// SPDX-License-Identifier: Apache-2.0

package etcdsnapshot

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Snapshot is the input of Plan, not a snapshot of etcd.
type Snapshot struct {
	Now time.Time
	// Cluster is nil if it does not exist, or has neither a policy nor traces of one.
	Cluster *clusterv1.Cluster
	Policy  *etcdv1.EtcdSnapshotPolicy
	// OtherPolicies select the Cluster too, without effect.
	OtherPolicies []string
	// Unsupported explains why the Cluster has no etcd to save.
	Unsupported string
	// MemberHealthy is true if a Machine reports a healthy member.
	MemberHealthy bool
	// HealthySince is the time since which the first of these members has been healthy.
	HealthySince time.Time
	Demand       snapshots.Demand
	Job          *snapshots.Job
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key, jobs Jobs) (Snapshot, error) {
	s, cluster, policies := Snapshot{Now: reader.Now()}, &clusterv1.Cluster{}, &etcdv1.EtcdSnapshotPolicyList{}
	if err := reader.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	if err := reader.List(ctx, policies, client.InNamespace(key.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return s, fmt.Errorf("list EtcdSnapshotPolicies: %w", err)
	}
	selecting := snapshots.Selecting(policies.Items, cluster)
	if len(selecting) == 0 {
		if _, recorded := snapshots.RecordOf(cluster); recorded || conditions.Find(cluster.Status.Conditions, etcdv1.EtcdSnapshotCurrentCondition) != nil {
			s.Cluster = cluster.DeepCopy()
		}
		return s, nil
	}
	s.Cluster, s.Policy, s.Job = cluster.DeepCopy(), selecting[0], jobs.Job(key)
	for _, other := range selecting[1:] {
		s.OtherPolicies = append(s.OtherPolicies, other.Name)
	}
	err := observeControlPlane(ctx, reader, &s)
	return s, err
}

func observeControlPlane(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	namespace, ref, controlPlane := s.Cluster.Namespace, s.Cluster.Spec.ControlPlaneRef, &controlplanev1.KubeadmControlPlane{}
	if !ref.IsDefined() && s.Cluster.Spec.Topology.IsDefined() {
		return nil
	}
	if ref.APIGroup != controlplanev1.GroupVersion.Group || ref.Kind != "KubeadmControlPlane" {
		s.Unsupported = "the Cluster has no KubeadmControlPlane"
		return nil
	}
	if err := reader.Get(ctx, engine.Key{Namespace: namespace, Name: ref.Name}, controlPlane); err != nil {
		return client.IgnoreNotFound(err)
	}
	if credentials.HasExternalEtcd(controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration) {
		s.Unsupported = "the cluster's etcd is external"
		return nil
	}
	list := &clusterv1.MachineList{}
	if err := reader.List(ctx, list, client.InNamespace(namespace), indexes.ForCluster(s.Cluster.Name), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list Machines: %w", err)
	}
	var versions []string
	for i := range list.Items {
		if machine := &list.Items[i]; machines.IsControlPlane(machine) && metav1.IsControlledBy(machine, controlPlane) {
			versions = append(versions, inplace.DataVersion(machine))
			if hasHealthyMember(machine) {
				healthy := conditions.Find(machine.Status.Conditions, controlplanev1.EtcdMemberHealthyCondition)
				s.MemberHealthy, s.HealthySince = true, plan.Earliest(s.HealthySince, healthy.LastTransitionTime.Time)
			}
		}
	}
	identity, err := snapshots.NewIdentity(s.Cluster.Name, controlPlane.Spec.KubeadmConfigSpec, func(name string) (map[string][]byte, error) {
		secret := &corev1.Secret{}
		err := reader.APIReader().Get(ctx, engine.Key{Namespace: namespace, Name: name}, secret)
		return secret.Data, client.IgnoreNotFound(err)
	})
	if err != nil {
		return fmt.Errorf("read the keys of the cluster: %w", err)
	}
	s.Demand = snapshots.Demand{
		Request: snapshots.RequestOf(s.Cluster), Upgrade: snapshots.PendingUpgrade(controlPlane, versions), Basis: snapshots.Basis(s.Policy.Spec, identity),
	}
	return nil
}

func hasHealthyMember(machine *clusterv1.Machine) bool {
	return conditions.HasStatus(machine.Status.Conditions, controlplanev1.EtcdMemberHealthyCondition, metav1.ConditionTrue)
}
