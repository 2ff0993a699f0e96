// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// VolumeBackups never takes a store that cannot be read for an empty one.
func VolumeBackups(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster) (_ []volumetasks.Backup, hasPolicy bool, _ error) {
	policies := &storagev1.VolumePolicyList{}
	err := c.List(ctx, policies, client.InNamespace(cluster.Namespace))
	if meta.IsNoMatchError(err) || err == nil && !slices.ContainsFunc(policies.Items, func(p storagev1.VolumePolicy) bool { return p.Spec.Backups != nil }) {
		return nil, false, nil
	}
	list, err := volumeops.Backups(ctx, c, nil, client.ObjectKeyFromObject(cluster))
	if err != nil {
		return nil, true, fmt.Errorf("list the backups of its volumes: %w; run the command on a machine that reaches their store", err)
	}
	return list, true, nil
}

func onlyClaims(groups [][]volumetasks.Backup, wanted func(claim string) bool) (kept [][]volumetasks.Backup) {
	for _, group := range groups {
		group = slices.DeleteFunc(slices.Clone(group), func(b volumetasks.Backup) bool { return !wanted(b.Claim) })
		if len(group) > 0 {
			kept = append(kept, group)
		}
	}
	return kept
}

// RestoreVolumes brings back the claims whose disks a finished restore of etcd has given up, and does nothing before its end. It overwrites
// no data, so it can be repeated. report gets a sentence without its period for each result, and these name each claim of the plan.
// The missing claims are without their data, and a repetition would not change that.
func RestoreVolumes(ctx context.Context, tasks volumeops.Tasks, connect Connect, report func(string)) (missing []string, _ error) {
	cluster := &clusterv1.Cluster{}
	if err := tasks.Client.Get(ctx, client.ObjectKeyFromObject(tasks.Cluster), cluster); err != nil {
		return nil, err
	}
	record, _ := restore.RecordOf(cluster)
	if record == nil || record.Step != restore.Done || record.Volumes == nil && record.Before == nil {
		return nil, nil
	}
	tasks.Cluster = cluster
	list, _, err := VolumeBackups(ctx, tasks.Client, cluster)
	if err != nil && record.Volumes != nil && (len(record.Volumes.Claims) > 0 || record.Before != nil && len(record.Before.Lost) > 0) {
		return nil, err
	} else if err != nil && (record.Volumes != nil || len(record.Before.Lost)+len(record.Before.Moved) > 0) {
		report("The backups of the volumes are unknown: " + operations.ErrorText(err))
	}
	claims := sortClaims(record, list, readStates(ctx, tasks, connect, list))
	if err != nil { // they may have backups
		claims[awaitsRestore], claims[unsaved], claims[vanished] = slices.Concat(claims[awaitsRestore], claims[unsaved], claims[vanished]), nil, nil
	}
	groups := onlyClaims(volumeops.Newest(list), func(claim string) bool { return slices.Contains(claims[returns], claim) })
	var failure error
	if len(groups) > 0 {
		failure = tasks.RestoreAll(ctx, groups, storagev1.RestoreOptions{IfMissing: true}, report)
	}
	notes := claims.notes(tasks, list)
	if len(claims[unsaved]) > 0 { // by now the controllers have had time to look for the folders on the new Machines
		notes = append(notes, unsavedNotes(cluster, claims[unsaved], readStates(ctx, tasks, connect, list))...)
	}
	missing = claims.missing()
	if record.Volumes != nil && record.Volumes.More > 0 {
		more := fmt.Sprint(record.Volumes.More, " more claims")
		notes, missing = append(notes, more+" have lost their disks. Restore them with: "+missingCommand(cluster)), append(missing, more)
	}
	for _, note := range notes {
		report(note)
	}
	if failure != nil {
		return missing, failure
	}
	return missing, checkPods(ctx, tasks.Client, cluster, claims[returns])
}

func missingCommand(cluster *clusterv1.Cluster) string {
	return shell.Command("slipway volume restore --missing --cluster %s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace))
}

// Connect returns a reader of the workload cluster, which works until the context ends.
type Connect func(context.Context) (client.Reader, error)

// readStates returns nil if this machine cannot read the claims, which the tasks do not need.
func readStates(ctx context.Context, tasks volumeops.Tasks, connect Connect, list []volumetasks.Backup) (states map[string]volumeops.State) {
	ctx, disconnect := context.WithTimeout(ctx, 30*time.Second)
	defer disconnect()
	if workload, err := connect(ctx); err == nil {
		states, _, _ = tasks.States(ctx, workload)
	}
	if tasks.MarkNewVolumes(ctx, list, states) != nil {
		return nil
	}
	return states
}

// unsavedNotes advises a deletion only where it loses nothing. A data disk can survive its host, and a user can create a claim again.
func unsavedNotes(cluster *clusterv1.Cluster, claims []string, states map[string]volumeops.State) (notes []string) {
	var lost, others []string
	for _, claim := range claims {
		if states[claim].IsLost() {
			lost = append(lost, claim)
		} else {
			others = append(others, claim)
		}
	}
	if len(lost) > 0 {
		notes = append(notes, "Lost without a backup: "+strings.Join(lost, ", ")+
			". Their Pods wait; to start them without this data, delete these claims and their Pods")
	}
	if len(others) > 0 {
		notes = append(notes, fmt.Sprintf("Without a backup, but not seen to be lost: %s. If their Pods wait, `%s` shows whether their folders are missing",
			strings.Join(others, ", "), shell.Command("slipway volume list %s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace))))
	}
	return notes
}

// checkPods keeps a repeated command from reporting success because the data is there, while the application does not run on it.
func checkPods(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, claims []string) error {
	list := &storagev1.VolumeTaskList{}
	if err := c.List(ctx, list, client.InNamespace(cluster.Namespace)); err != nil && !meta.IsNoMatchError(err) {
		return err
	}
	var problems []error
	for _, task := range list.Items {
		if task.Spec.ClusterName != cluster.Name || !slices.Contains(claims, task.Spec.Claim) {
			continue
		}
		record := volumetasks.RecordOf(&task)
		failedAfterSwitch := record.Step == volumetasks.Failed && record.Switched
		if failedAfterSwitch && meta.IsStatusConditionTrue(task.Status.GetConditions(), storagev1.PodsStoppedCondition) {
			problems = append(problems, fmt.Errorf("%s has its data, but its Pods are not ready: %s", task.Spec.Claim, task.Status.Message))
		}
	}
	return errors.Join(problems...)
}

// Finish records that a restore needs no command any more.
func Finish(ctx context.Context, c client.Client, key client.ObjectKey, id int64) error {
	return retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		cluster := &clusterv1.Cluster{}
		if err := c.Get(ctx, key, cluster); err != nil {
			return err
		}
		record, _ := restore.RecordOf(cluster)
		if record == nil || record.ID != id || record.Step != restore.Done || record.Volumes == nil && record.Before == nil {
			return nil
		}
		before := cluster.DeepCopy()
		record.Volumes, record.Before = nil, nil
		cluster.Annotations[clusterv1.EtcdRestoreAnnotation] = restore.Encode(record)
		return c.Patch(ctx, cluster, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), operations.FieldOwner)
	})
}
