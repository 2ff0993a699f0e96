// SPDX-License-Identifier: Apache-2.0

package precedence

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// Running returns the operations that the records of a Cluster, which may be nil, and of its Machines show. A record that cannot be read counts.
func Running(cluster *clusterv1.Cluster, list ...*clusterv1.Machine) (running Set) {
	if cluster != nil {
		progress, unreadable := authorities.ProgressOf(cluster)
		running = running.With(Restore, restore.InProgress(cluster)).With(Rotation, unreadable != nil || progress.Step > 0).
			With(Move, ptr.Deref(cluster.Spec.Paused, false) && metav1.HasAnnotation(cluster.ObjectMeta, clusterv1.MoveAnnotation))
	}
	for _, machine := range list {
		if record := inplace.RecordOf(machine); record.Active() && machines.IsControlPlane(machine) && !machines.Deleting(machine) {
			running = running.With(UpdateOf(cluster, machine), record.Damaged || !record.Cancelable())
		}
		if record := hostcare.RecordOf(machine); record.Holds() && machines.IsControlPlane(machine) && !machines.Deleting(machine) {
			running = running.With(Maintenance, record.Maintenance).With(Reboot, !record.Maintenance)
		}
		running = running.With(VolumeTask, volumes.HasCopy(machine))
		running = running.With(Rebuild, healing.RecordOf(machine).Rebuilding() && machines.IsControlPlane(machine) && !machines.Deleting(machine))
	}
	return running
}

// UpdateOf distinguishes a Correction from an Update. During a restore, only the Machine that has got the data can bring the API back.
func UpdateOf(cluster *clusterv1.Cluster, machine *clusterv1.Machine) Operation {
	if !machines.IsControlPlane(machine) || !inplace.RecordOf(machine).Damaged {
		return Update
	}
	if record, _ := restore.RecordOf(cluster); restore.InProgress(cluster) && (record == nil || record.Step == restore.Fencing || !record.IsTarget(machine)) {
		return Update
	}
	return Correction
}

// Hold returns the decision of a controller whose operation the records of a Cluster hold; nil if it may continue.
func Hold(own Operation, cluster *clusterv1.Cluster) *plan.Decision {
	switch answer, cause := (Running(cluster) &^ (1 << own)).Decide(own); {
	case answer < Waits:
		return nil
	case cause == Restore:
		return new(restore.Hold(cluster))
	default:
		return new(plan.Wait(clusterv1.PausedReason, fmt.Sprintf("%s of Cluster %s is in progress", cause, cluster.Name)))
	}
}

// Unheld returns the time for which neither a pause nor a restore of etcd has held the work on a Machine, at most the given one.
func Unheld(age time.Duration, cluster *clusterv1.Cluster, machine *clusterv1.Machine, now time.Time) time.Duration {
	if restored, _ := restore.RecordOf(cluster); restored != nil {
		age = min(age, now.Sub(restored.Since))
	}
	if paused := conditions.Find(machine.Status.Conditions, clusterv1.PausedCondition); paused != nil && paused.Status == metav1.ConditionTrue {
		return 0 // the condition follows the end of the pause
	} else if paused != nil {
		return min(age, now.Sub(paused.LastTransitionTime.Time))
	}
	return age
}
