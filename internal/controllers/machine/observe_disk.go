// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// Disk is the state of the local volumes of a Machine.
type Disk struct {
	// Known is true if Record is current. Otherwise the Machine keeps the one that it has.
	Known bool
	// Record is the value for volumes.RecordAnnotation.
	Record string
	// Err is the error of a read during the deletion.
	Err string
	// Remains are the claims, Pods and PersistentVolumes of discarded volumes, after the deletion of the host.
	Remains []plan.Ref
}

// observeDisk reads past the cache during a deletion. It is the last read of a snapshot, so it includes the volumes of the drained Pods.
func observeDisk(ctx context.Context, reader engine.Reader, s *Snapshot) {
	watcher, watches := reader.Workloads().(engine.VolumeWatcher)
	if !watches || !volumes.Applies(s.Cluster) || !addons.RunsPods(s.Machine.Spec.ProviderID) || restore.InProgress(s.Cluster) {
		return
	}
	cluster, host := client.ObjectKeyFromObject(s.Cluster), cmp.Or(volumes.RecordOf(s.Machine).Host, s.Machine.Status.NodeRef.Name)
	if node := s.Node.Value; node != nil {
		host = cmp.Or(node.Labels[corev1.LabelHostname], node.Name)
	}
	switch {
	case host == "":
	case machines.Deleting(s.Machine) && (volumes.HasData(s.Machine) || addons.Selected(s.Cluster, addons.Storage) && keepsHost(newState(*s))):
		if err := readDisk(ctx, reader.Workloads(), s, host); err != nil {
			s.Disk = Disk{Err: err.Error()}
		}
	default:
		list, known := watcher.LocalVolumes(cluster, host)
		s.Disk = Disk{Known: known, Record: volumes.Encode(host, list)}
	}
}

func readDisk(ctx context.Context, workloads engine.Workloads, s *Snapshot, host string) error {
	workload, err := workloads.Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err != nil {
		return err
	}
	list := &corev1.PersistentVolumeList{}
	if err := workload.List(ctx, list); err != nil {
		return fmt.Errorf("list PersistentVolumes: %w", err)
	}
	s.Disk = Disk{Known: true, Record: volumes.Encode(host, volumes.OnHost(list.Items, host))}
	if newState(*s).hostMayExist {
		return nil
	}
	for volume := range pointers(list.Items) {
		described, _ := volumes.From(volume)
		if described.Foreign || volume.DeletionTimestamp != nil || volumes.HostOf(volume) != host || !volumes.Discards(s.Machine, volume.Name) {
			continue
		}
		users, err := usersOf(ctx, workload, volume.Spec.ClaimRef)
		if err != nil {
			return err
		}
		// The volume is last, because the others are found through it.
		s.Disk.Remains = append(append(s.Disk.Remains, users...), plan.RefTo(volumeKind, volume))
	}
	return nil
}

// usersOf returns the claim of a volume and its Pods; nothing if the name belongs to a new claim by now.
func usersOf(ctx context.Context, workload client.Reader, ref *corev1.ObjectReference) ([]plan.Ref, error) {
	if ref == nil {
		return nil, nil
	}
	// Pods are read first, so none of them can belong to a later claim.
	pods, claim := &corev1.PodList{}, &corev1.PersistentVolumeClaim{}
	if err := workload.List(ctx, pods, client.InNamespace(ref.Namespace)); err != nil {
		return nil, fmt.Errorf("list the Pods of namespace %s: %w", ref.Namespace, err)
	}
	if err := workload.Get(ctx, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, claim); err != nil || claim.UID != ref.UID {
		return nil, client.IgnoreNotFound(err)
	}
	users := []plan.Ref{plan.RefTo(claimKind, claim)}
	for pod := range pointers(pods.Items) {
		if slices.Contains(volumes.ClaimNames(pod), claim.Name) {
			users = append(users, plan.RefTo(podKind, pod))
		}
	}
	return users, nil
}
