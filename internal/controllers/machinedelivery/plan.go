// SPDX-License-Identifier: Apache-2.0

package machinedelivery

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// recheckInterval applies to the Secret, which is not watched, and to failures: servers ban clients whose logins fail more often.
const recheckInterval = time.Minute

// Status is empty: the result is in an annotation, which a move keeps.
type Status struct{}

// Snapshot is the input of a plan.
type Snapshot struct {
	Now     time.Time
	Machine *clusterv1.Machine
	Cluster *clusterv1.Cluster
	// SecretVersion is the resource version of the registry settings; empty without them.
	SecretVersion string
	LastFailure   *plan.Failure
}

// Plan delivers until the Machine has a receipt for the present settings.
func Plan(s Snapshot) plan.Plan[Status] { return plan.New(decide(s), Status{}) }

func decide(s Snapshot) plan.Decision {
	if paused, why := lifecycle.Paused(s.Cluster, s.Machine); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if s.Machine.DeletionTimestamp != nil {
		return plan.Converge(clusterv1.DeletingReason)
	}
	wanted, present := delivery.Receipt{Request: delivery.Request(s.Cluster, s.SecretVersion)}, delivery.ReceiptOf(s.Machine)
	if step := inplace.RecordOf(s.Machine).Step; step == inplace.Updating || step == inplace.RollingBack || restore.InProgress(s.Cluster) {
		// Both may replace containerd's configuration, so the node is checked again afterwards.
		if void := (delivery.Receipt{Request: delivery.Busy}); present != void {
			return plan.Act("Marking", "", record(s, void))
		}
		return plan.Wait("NodeBusy", "an update in place or a restore of etcd uses the node's containerd")
	}
	hasRegistries := effective.Of(s.Cluster).RegistriesSecret.Value != ""
	wanted.BeforeNode = hasRegistries && s.Machine.Status.NodeRef.Name == ""
	if present == wanted && !hasRegistries {
		return plan.Converge("Delivered")
	} else if present == wanted {
		return plan.Converge("Delivered").RecheckAt(s.Now.Add(recheckInterval))
	}
	decided := planDelivery(s, present, wanted)
	// The Machine reports a node that is off, and knows whether that is planned.
	reports := conditions.HasStatus(s.Machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionTrue)
	if present.Request == wanted.Request && present.Reason != "" && reports {
		return decided.AfterFailure(present.Reason, "images or registry settings do not reach its node: "+present.Message)
	}
	return decided
}

func planDelivery(s Snapshot, present, wanted delivery.Receipt) plan.Decision {
	deliver := plan.Operate{
		System: delivery.System, Operation: delivery.Deliver{Machine: plan.RefTo(kind, s.Machine), Request: wanted.Request},
		Reason: "the Cluster lists them",
	}
	failedBefore := present.Request == wanted.Request
	if next := present.Failed.Add(recheckInterval); failedBefore && s.Now.Before(next) && !s.Now.Before(present.Failed) {
		return plan.Wait(present.Reason, present.Message).RecheckAt(next)
	}
	// The first failure is not recorded, because that would end a waiting command.
	if failure := s.LastFailure; failure != nil && failure.Action == deliver.String() && (failure.Count > 1 || failedBefore) {
		wanted.Reason = failure.Reason
		wanted.Message = fmt.Sprintf("%.1500s", failure.Message)
		wanted.Failed = s.Now.UTC().Truncate(time.Second)
		return plan.Act("Marking", "", record(s, wanted))
	}
	return plan.Act("Delivering", "", deliver, record(s, wanted))
}

func record(s Snapshot, receipt delivery.Receipt) plan.Apply {
	intent := plan.IntentFor(kind, s.Machine)
	intent.SetAnnotations(map[string]string{delivery.ReceiptAnnotation: records.Encode(receipt)})
	return plan.Apply{Object: intent, Reason: "commands wait for the result"}
}
