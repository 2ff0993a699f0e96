// SPDX-License-Identifier: Apache-2.0

package machinetasks

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/nodetasks"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// retryInterval follows maxAttempts failures: servers ban clients whose logins fail more often.
	retryInterval, maxAttempts = time.Minute, 3
	// failedFormat replaces the agent's version, because the engine forgets a failure when a plan waits. The error follows on the next line.
	failedFormat = "failed at " + time.RFC3339

	notInstalledReason = "FailoverNotInstalled"
)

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
	addon, installed := s.Machine.Annotations[addons.ReinstallAnnotation], s.Machine.Annotations[nodetasks.FailoverAnnotation]
	requested := addon == addons.CoreDNS || addon == addons.KubeProxy
	due := requested || installed != s.Agent && (installed != "" || hasPeers(s.Cluster))
	switch step := inplace.RecordOf(s.Machine).Step; {
	case paused:
		return plan.Wait(clusterv1.PausedReason, why)
	case s.Machine.DeletionTimestamp != nil || s.Cluster.DeletionTimestamp != nil:
		return plan.Converge(clusterv1.DeletingReason)
	case !due && addon != "":
		return plan.Block("UnknownAddon", fmt.Sprintf("the annotation %s is %.40q; set it to coredns or kube-proxy", addons.ReinstallAnnotation, addon))
	case !due:
		return plan.Converge("TasksDone")
	case !hasJoined(s.Machine) || nodeIsSilent(s.Machine):
		return plan.Wait("WaitingForNode", "the Node of the Machine does not report").AsPlanned() // the Machine reports whether that is a failure
	case step == inplace.Updating || step == inplace.RollingBack || restore.InProgress(s.Cluster):
		return plan.Wait("NodeBusy", "an update in place or a restore of etcd uses the node")
	case requested:
		return reinstall(s, addon)
	}
	return installFailover(s, installed)
}

// reinstall drops a request that keeps failing, which would otherwise take effect at a time that the user does not expect.
func reinstall(s Snapshot, addon string) plan.Decision {
	task := nodetasks.ReinstallAddon{Machine: plan.RefTo(kind, s.Machine), Name: addon}
	end := func(reason string) plan.Action {
		return plan.RemoveAnnotation(kind, s.Machine, addons.ReinstallAnnotation, reason)
	}
	if s.LastFailure.OfOperation(task) && s.LastFailure.Count >= maxAttempts {
		return plan.Act("Marking", "", end(addon+" was not reinstalled: "+addons.Excerpt(s.LastFailure.Message)))
	}
	run := plan.Operate{System: nodetasks.System, Operation: task, Reason: "an annotation asks for it"}
	return plan.Act("RunningTasks", "", run, end("kubeadm has written "+addon))
}

func installFailover(s Snapshot, installed string) plan.Decision {
	task := nodetasks.InstallFailover{Machine: plan.RefTo(kind, s.Machine)}
	record := func(value, reason string) plan.Action {
		intent := plan.IntentFor(kind, s.Machine)
		intent.SetAnnotations(map[string]string{nodetasks.FailoverAnnotation: value})
		return plan.Apply{Object: intent, Reason: reason}
	}
	stamp, detail, _ := strings.Cut(installed, "\n")
	failed, err := time.Parse(failedFormat, stamp)
	failedBefore := err == nil
	message := "the failover service cannot be installed, so Services recover later from the loss of a server: " +
		cmp.Or(detail, "the events of the Machine have the cause")
	install := plan.Operate{System: nodetasks.System, Operation: task, Reason: "Services have to survive the loss of one server"}
	decided := plan.Act("RunningTasks", "", install, record(s.Agent, "the failover service is installed"))
	switch {
	case failedBefore && s.Now.Sub(failed).Abs() < retryInterval:
		decided = plan.Wait(notInstalledReason, message).RecheckAt(failed.Add(retryInterval))
	case s.LastFailure.OfOperation(task) && (failedBefore || s.LastFailure.Count >= maxAttempts):
		decided = plan.Act("Marking", "", record(s.Now.UTC().Format(failedFormat)+"\n"+addons.Excerpt(s.LastFailure.Message), "to delay the next attempt"))
	}
	if failedBefore {
		return decided.AfterFailure(notInstalledReason, message)
	}
	return decided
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
