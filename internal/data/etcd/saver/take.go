// SPDX-License-Identifier: Apache-2.0

package saver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/versions"
)

const (
	// connectTimeout is for a process that has just started.
	connectTimeout = 5 * time.Second
	// maxLag is the number of entries by which a member may be behind. The members do not answer at the same instant.
	maxLag = 1000
)

var errUnsupported = errors.New("its etcd offers none, as in a cluster in memory")

// take returns a snapshot together with an error if only a later step failed. It reads all objects itself, because it may have been
// in the queue for long.
func (s *Saver) take(ctx context.Context, take snapshots.Take) (saved snapshots.Info, _ error) {
	ctx, cancel := context.WithTimeout(ctx, store.SaveTimeout+10*time.Minute)
	defer cancel()
	key := clusterKey(take)
	cluster, err := s.activeCluster(ctx, take)
	if err != nil {
		return saved, err
	}
	policy, err := store.PolicyFor(ctx, s.reader, cluster)
	if policy == nil {
		return saved, cmp.Or(err, errors.New("no EtcdSnapshotPolicy selects the Cluster"))
	}
	info, nodes, err := s.describe(ctx, cluster)
	if err != nil {
		return saved, err
	}
	view, err := s.workloads.Etcd(ctx, key, nodes)
	if err != nil {
		return saved, err
	}
	node, err := chooseMember(view, take.Number)
	if err != nil {
		return saved, err
	}
	var place *store.Store
	info.Time, info.Reason = time.Now().UTC().Truncate(time.Millisecond), take.Reason
	err = s.workloads.EtcdSnapshot(ctx, key, node, func(stream io.Reader, version string) error {
		recipients, err := backup.ParseRecipients(policy.Spec.Recipients)
		if err != nil {
			return fmt.Errorf("spec.recipients of EtcdSnapshotPolicy %s: %w", policy.Name, err)
		}
		if place, err = store.Open(ctx, s.reader, policy); err != nil {
			return err
		}
		info.EtcdVersion = cmp.Or(version, view.Statuses[node].Version)
		info, err = place.Save(ctx, key, info, stream, recipients)
		return err
	})
	switch {
	case place == nil && errors.Is(err, errors.ErrUnsupported): // file systems return this error too
		return saved, errUnsupported
	case err != nil:
		return saved, fmt.Errorf("save from Node %s: %w", node, err)
	}
	if err := s.checkKey(ctx, policy, info); err != nil {
		return info, fmt.Errorf("old snapshots stay, because its key is in doubt: %w", err)
	}
	if err := s.prune(ctx, take, place, info, policy.Spec.Retention); err != nil {
		return info, fmt.Errorf("old snapshots were not removed: %w", err)
	}
	return info, nil
}

func (s *Saver) activeCluster(ctx context.Context, take snapshots.Take) (*clusterv1.Cluster, error) {
	cluster := &clusterv1.Cluster{}
	if err := s.reader.Get(ctx, clusterKey(take), cluster); err != nil {
		return nil, fmt.Errorf("read the Cluster: %w", err)
	}
	if cluster.UID != take.Cluster.UID {
		return nil, errors.New("the Cluster was replaced")
	}
	if cause := snapshots.Suspended(cluster); cause != "" {
		return nil, errors.New("at that time, " + cause)
	}
	return cluster, nil
}

// describe also returns the Nodes of the control plane.
func (s *Saver) describe(ctx context.Context, cluster *clusterv1.Cluster) (info snapshots.Info, members []string, err error) {
	controlPlane, machines := &controlplanev1.KubeadmControlPlane{}, &clusterv1.MachineList{}
	if err := s.reader.Get(ctx, engine.Key{Namespace: cluster.Namespace, Name: cluster.Spec.ControlPlaneRef.Name}, controlPlane); err != nil {
		return info, nil, fmt.Errorf("read the KubeadmControlPlane: %w", err)
	}
	if err := s.reader.List(ctx, machines, client.InNamespace(cluster.Namespace),
		client.MatchingLabels{clusterv1.ClusterNameLabel: cluster.Name}, client.HasLabels{clusterv1.MachineControlPlaneLabel}); err != nil {
		return info, nil, fmt.Errorf("list Machines: %w", err)
	}
	for _, machine := range machines.Items {
		if machine.Status.NodeRef.Name == "" {
			continue
		}
		members = append(members, machine.Status.NodeRef.Name)
		if version := versions.Full(inplace.DataVersion(&machine)); info.KubernetesVersion == "" || versions.Compare(version, info.KubernetesVersion) > 0 {
			info.KubernetesVersion = version
		}
	}
	if len(members) == 0 {
		return info, nil, errors.New("no Machine of the control plane has a Node")
	}
	info.ClusterUID = lifecycle.FirstUID(cluster)
	if info.Identity, err = store.ReadIdentity(ctx, s.reader, cluster, controlPlane.Spec.KubeadmConfigSpec); err != nil {
		return info, nil, err
	}
	info.Nodes, err = s.nodeNames(ctx, client.ObjectKeyFromObject(cluster))
	return info, members, err
}

func (s *Saver) nodeNames(ctx context.Context, cluster engine.Key) (names []string, err error) {
	var workload client.Reader
	_ = wait.PollUntilContextTimeout(ctx, connectTimeout/20, connectTimeout, true, func(context.Context) (bool, error) { // err has the cause
		workload, err = s.workloads.Reader(ctx, cluster)
		return err == nil, nil
	})
	if err != nil {
		return nil, err
	}
	nodes := &corev1.NodeList{}
	if err := workload.List(ctx, nodes); err != nil {
		return nil, fmt.Errorf("list Nodes: %w", err)
	}
	for i := range nodes.Items {
		names = append(names, nodes.Items[i].Name)
	}
	slices.Sort(names)
	return names, nil
}

// chooseMember returns the Node of a voter with current data. Attempts rotate among them, so that one damaged member does not spoil all
// snapshots. NOSPACE is no obstacle.
func chooseMember(view etcd.View, attempt int) (string, error) {
	var newest uint64
	for _, status := range view.Statuses {
		newest = max(newest, status.RaftAppliedIndex)
	}
	var nodes []string
	for _, member := range view.Voters() {
		status := view.Statuses[view.NodeOf(member)]
		upToDate := status.ID == member.ID && status.Leader != 0 && newest-status.RaftAppliedIndex <= maxLag
		if upToDate && !slices.Contains(member.Alarms, "CORRUPT") {
			nodes = append(nodes, view.NodeOf(member))
		}
	}
	if len(nodes) == 0 {
		return "", errors.New("no member of etcd has a leader and current, intact data; see the condition EtcdMemberHealthy of the Machines")
	}
	slices.Sort(nodes)
	return nodes[max(attempt, 0)%len(nodes)], nil
}

// checkKey finds a wrong keySecret before the day on which a restore needs it.
func (s *Saver) checkKey(ctx context.Context, policy *etcdv1.EtcdSnapshotPolicy, info snapshots.Info) error {
	keys, err := store.PolicyKey(ctx, s.reader, policy)
	if keys == nil {
		return err
	}
	if _, err := age.DecryptHeader(info.Header, keys...); err != nil {
		return fmt.Errorf("Secret %s does not open it; add the public key of that Secret to spec.recipients", policy.Spec.KeySecret.Name)
	}
	return nil
}

// prune reads the Cluster before each removal, because a restore may have started that needs the snapshot.
func (s *Saver) prune(ctx context.Context, take snapshots.Take, place *store.Store, verified snapshots.Info, retention etcdv1.Retention) error {
	if take.Reason == snapshots.OnRequest {
		return nil // users request one before they restore an old one
	}
	list, err := place.List(ctx, clusterKey(take))
	if err != nil {
		return err
	}
	for _, name := range snapshots.Expired(list, verified, retention) {
		if cluster, err := s.activeCluster(ctx, take); err != nil || cluster.Annotations[clusterv1.EtcdRestoreRequestAnnotation] != "" {
			return nil // the next snapshot continues
		}
		if err := place.Remove(ctx, clusterKey(take), name); err != nil {
			return err
		}
	}
	return nil
}
