// SPDX-License-Identifier: Apache-2.0

// Package etcdrestore reports that a Cluster has lost the quorum of its etcd, answers requests for a restore, and carries them out. Package
// restore describes the requests and the steps.
//
// A restore ends with one Machine in the control plane. The KubeadmControlPlane adds the others as usual, and creates the first one if none
// has survived.
package etcdrestore

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// Systems reads machines and the stores of snapshots.
type Systems interface {
	// Inspect looks for etcd on machines, and returns a result for each name.
	Inspect(ctx context.Context, machines []*clusterv1.Machine) map[string]restore.Member
	// FindSnapshot returns a snapshot that can run on a machine with this version and configuration; for an empty name the newest one.
	FindSnapshot(ctx context.Context, cluster *clusterv1.Cluster, name, version string, spec bootstrapv1.KubeadmConfigSpec) (restore.Snapshot, error)
	// Unattended reports whether the cluster's policy allows a restore without a user.
	Unattended(ctx context.Context, cluster *clusterv1.Cluster) bool
}

// Workers is implemented by Systems whose workers can be lost.
type Workers interface {
	// Reach returns a result for each name. A worker that answers is Empty.
	Reach(ctx context.Context, workers []*clusterv1.Machine) map[string]restore.Member
}

// Controller returns the controller. own is the Cluster in which it runs, if any.
//
// It watches only Clusters. Machines send no events about etcd, so it has to poll anyway, and healthy clusters cost it nothing.
func Controller(systems Systems, own engine.Key) engine.Controller[Snapshot, Status] {
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}).WhenChanged(watchedClusterFields),
			engine.Watches(&clusterv1.Machine{}, func(context.Context, engine.Reader, client.Object) []engine.Key { return nil }),
			engine.ReadsUncached(&controlplanev1.KubeadmControlPlane{}),
			engine.ReadsUncached(&bootstrapv1.KubeadmConfig{}),
			engine.ReadsUncached(&corev1.Secret{}),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Writes(machineKind, "patch", "delete"),
			engine.Writes(configKind, "patch"),
			engine.Writes(secretKind, "patch"),
			engine.WritesWorkload(nodeKind, "patch", "delete"),
			engine.WritesWorkload(podKind, "delete"),
			engine.Operates(restore.System),
		},
		Observe: observer{systems, own}.observe,
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan: Plan,
	}
}

// watchedClusterFields leaves out most of the status, which changes with each Machine.
func watchedClusterFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok || !isConcerned(cluster) {
		return ""
	}
	return fmt.Sprint(cluster.Generation, cluster.DeletionTimestamp != nil, cluster.Annotations, isInitialized(cluster), isUnreachable(cluster),
		conditions.Find(cluster.Status.Conditions, clusterv1.EtcdQuorumLostCondition), conditions.Find(cluster.Status.Conditions, clusterv1.RestoringEtcdCondition))
}
