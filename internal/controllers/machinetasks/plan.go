// SPDX-License-Identifier: Apache-2.0

package machinetasks

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/delivery"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
	"github.com/slipway-project/slipway/internal/model/nodetasks"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/restore"
)

// retryInterval follows repeated failures: servers ban clients whose logins fail more often.
const retryInterval = time.Minute

// Status is empty: the result is in an annotation, which a move keeps.
type Status struct{}

// Snapshot is the input of a plan.
type Snapshot struct {
	Now     time.Time
	Machine *clusterv1.Machine
	Cluster *clusterv1.Cluster
	// Agent is the version of this program's agent.
	Agent       string
	LastFailure *plan.Failure
}

// Plan runs the tasks that are due on a control plane.
func Plan(s Snapshot) plan.Plan[Status] { return plan.New(decide(s), Status{}) }

func decide(s Snapshot) plan.Decision {
	paused, why := lifecycle.Paused(s.Cluster, s.Machine)
	addon, requested := s.Machine.Annotations[addons.ReinstallAnnotation]
	switch step, actions := inplace.RecordOf(s.Machine).Step, tasks(s); {
	case paused:
		return plan.Wait(clusterv1.PausedReason, why)
	case s.Machine.DeletionTimestamp != nil || s.Cluster.DeletionTimestamp != nil:
		return plan.Converge(clusterv1.DeletingReason)
	case len(actions) == 0 && requested:
		return plan.Block("UnknownAddon", fmt.Sprintf("the annotation %s is %.40q; set it to coredns or kube-proxy", addons.ReinstallAnnotation, addon))
	case len(actions) == 0:
		return plan.Converge("TasksDone")
	case !hasJoined(s.Machine) || nodeIsSilent(s.Machine):
		return plan.Wait("WaitingForNode", "the Node of the Machine does not report")
	case step == inplace.Updating || step == inplace.RollingBack || restore.InProgress(s.Cluster):
		return plan.Wait("NodeBusy", "an update in place or a restore of etcd uses the node")
	case s.LastFailure != nil && s.LastFailure.Count > 1 && s.Now.Before(s.LastFailure.At.Add(retryInterval)):
		return plan.Wait(s.LastFailure.Reason, s.LastFailure.Message).RecheckAt(s.LastFailure.At.Add(retryInterval))
	default:
		return plan.Act("RunningTasks", "", actions...)
	}
}

// tasks records each one afterwards, because all can be repeated.
func tasks(s Snapshot) (actions []plan.Action) {
	ref := plan.RefTo(kind, s.Machine)
	if installed := s.Machine.Annotations[nodetasks.FailoverAnnotation]; installed != s.Agent && (installed != "" || hasPeers(s.Cluster)) {
		intent := plan.IntentFor(kind, s.Machine)
		intent.SetAnnotations(map[string]string{nodetasks.FailoverAnnotation: s.Agent})
		actions = append(actions,
			plan.Operate{System: nodetasks.System, Operation: nodetasks.InstallFailover{Machine: ref}, Reason: "Services have to survive the loss of one server"},
			plan.Apply{Object: intent, Reason: "the failover service is installed"})
	}
	if addon := s.Machine.Annotations[addons.ReinstallAnnotation]; addon == addons.CoreDNS || addon == addons.KubeProxy {
		actions = append(actions,
			plan.Operate{System: nodetasks.System, Operation: nodetasks.ReinstallAddon{Machine: ref, Name: addon}, Reason: "an annotation asks for it"},
			plan.RemoveAnnotation(kind, s.Machine, addons.ReinstallAnnotation, "kubeadm has written "+addon))
	}
	return actions
}

func hasPeers(cluster *clusterv1.Cluster) bool {
	return cluster.Status.ControlPlane != nil && ptr.Deref(cluster.Status.ControlPlane.DesiredReplicas, 0) > 1
}

func hasJoined(machine *clusterv1.Machine) bool {
	return delivery.Bootstrapped(machine) && machine.Status.NodeRef.IsDefined()
}

func nodeIsSilent(machine *clusterv1.Machine) bool {
	return conditions.HasStatus(machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionUnknown)
}
