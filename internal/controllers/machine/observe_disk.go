// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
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
	switch hosts, err := hostsOf(ctx, reader, s); {
	case err != nil:
		s.Disk = Disk{Err: err.Error()}
	case len(hosts) == 0:
	case machines.Deleting(s.Machine) && (volumes.HasData(s.Machine) || addons.Selected(s.Cluster, addons.Storage) && keepsHost(newState(*s))):
		if err := readDisk(ctx, reader.Workloads(), s, hosts); err != nil {
			s.Disk = Disk{Err: err.Error()}
		}
	default:
		var all []volumes.Volume
		s.Disk.Known = true
		for _, host := range hosts {
			list, known := watcher.LocalVolumes(client.ObjectKeyFromObject(s.Cluster), host)
			all, s.Disk.Known = append(all, list...), s.Disk.Known && known
		}
		s.Disk.Record = volumes.Encode(hosts[0], all)
	}
}

// hostsOf returns the labels kubernetes.io/hostname of a Machine's volumes. The first one decides whose keys and backups the machine gets. A
// kubelet may change that label, so the recorded one stays, and that of another Machine is ignored. The volumes of a later one are guarded too.
func hostsOf(ctx context.Context, reader client.Reader, s *Snapshot) ([]string, error) {
	first, node := volumes.RecordOf(s.Machine).Host, s.Node.Value
	present := cmp.Or(first, s.Machine.Status.NodeRef.Name)
	if node != nil {
		present = cmp.Or(node.Labels[corev1.LabelHostname], node.Name)
	}
	if node != nil && present != cmp.Or(first, node.Name) {
		list := &clusterv1.MachineList{}
		if err := reader.List(ctx, list, client.InNamespace(s.Machine.Namespace), indexes.ForCluster(s.Cluster.Name), client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("list Machines: %w", err)
		}
		if slices.ContainsFunc(list.Items, func(other clusterv1.Machine) bool {
			return other.Name != s.Machine.Name && other.Spec.ClusterName == s.Cluster.Name &&
				cmp.Or(volumes.RecordOf(&other).Host, other.Status.NodeRef.Name) == present
		}) {
			present = cmp.Or(first, node.Name)
		}
	}
	if present == "" {
		return nil, nil
	}
	return slices.Compact([]string{cmp.Or(first, present), present}), nil
}

func readDisk(ctx context.Context, workloads engine.Workloads, s *Snapshot, hosts []string) error {
	workload, err := workloads.Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err != nil {
		return err
	}
	list := &corev1.PersistentVolumeList{}
	if err := workload.List(ctx, list); err != nil {
		return fmt.Errorf("list PersistentVolumes: %w", err)
	}
	var all []volumes.Volume
	for _, host := range hosts {
		all = append(all, volumes.OnHost(list.Items, host)...)
	}
	s.Disk = Disk{Known: true, Record: volumes.Encode(hosts[0], all)}
	if newState(*s).hostMayExist {
		return nil
	}
	for volume := range pointers(list.Items) {
		described, _ := volumes.From(volume)
		onThisDisk := !described.Foreign && slices.Contains(hosts, volumes.HostOf(volume))
		if !onThisDisk || volume.DeletionTimestamp != nil || !volumes.Discards(s.Machine, volume.Name) {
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
