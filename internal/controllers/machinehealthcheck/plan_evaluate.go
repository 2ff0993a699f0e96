// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

const inCare = "its host is in maintenance, or in a planned reboot"

type healthState int

const (
	undetermined healthState = iota
	healthy
	unhealthy
)

// target is a checked Machine with its result.
type target struct {
	machine *clusterv1.Machine
	health  healthState
	// evaluated is false if the last result is kept, because the Machine cannot be checked now.
	evaluated bool
	// reason and message explain a Machine that is not healthy.
	reason, message string
	// due is when an undetermined Machine becomes unhealthy if nothing changes; zero for never.
	due time.Time
	// recheck is when an expression may get another value; zero for never.
	recheck time.Time
	// expressionProblem describes an expression that has failed.
	expressionProblem string
}

func countHealth(targets []target, health healthState) int {
	count := 0
	for _, t := range targets {
		if t.health == health {
			count++
		}
	}
	return count
}

// evaluate applies the rules of the package in their order. The node is nil if the Machine has none.
func evaluate(s Snapshot, machine *clusterv1.Machine, node *Node) target {
	t := target{machine: machine, evaluated: true}
	if _, requested := machine.Annotations[clusterv1.RemediateMachineAnnotation]; requested {
		return t.unhealthyBecause(clusterv1.HasRemediateAnnotationReason, "it has the annotation "+clusterv1.RemediateMachineAnnotation)
	}
	// Until the node restarts its components, the update is not the cause of a problem. After a failure the owner decides.
	if update := inplace.RecordOf(machine); update.Damaged || update.Active() && !update.Cancelable() {
		t.message = "it is being updated in place"
		return t
	}
	if hostcare.RecordOf(machine).SuspendsRepair() {
		t.message = inCare
		return t
	}
	if !canEvaluate(s, machine) || s.Cluster.DeletionTimestamp != nil {
		return lastResult(machine)
	}
	if machines.ProvenGone(s.HealthCheck, machine) {
		return t.unhealthyBecause(clusterv1.UnhealthyMachineReason, "its provider reports that it no longer exists")
	}
	t = checkMachineConditions(s, t)
	if t.health == unhealthy {
		return t
	}
	nodeName := machine.Status.NodeRef.Name
	switch {
	case inUninitializedControlPlane(s, machine) && nodeName != "":
		t.message = cmp.Or(t.message, fmt.Sprintf("its Node %s is checked after the control plane is initialized", nodeName))
	case node == nil && nodeName != "":
		return t.unhealthyBecause(clusterv1.NodeDeletedReason, fmt.Sprintf("Node %s was deleted", nodeName))
	case node == nil:
		t = checkNodeStartup(s, t)
	default:
		t = checkAPIServer(s, checkNodeConditions(s, node, t))
	}
	t = checkExpressions(s, node, t)
	if t.health == undetermined && t.message == "" {
		t.health = healthy
	}
	if machines.Deleting(machine) && t.health != unhealthy {
		t.health = undetermined
		t.message = "it is being deleted"
		t.due = time.Time{}
	}
	return t
}

// lastResult returns the result of the last check. A result that was based on the annotation is dropped, because the user has
// removed it.
func lastResult(machine *clusterv1.Machine) target {
	t := target{machine: machine, message: "it was not checked yet"}
	last := conditions.Find(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition)
	switch {
	case last == nil || last.Reason == clusterv1.HasRemediateAnnotationReason:
	case last.Status == metav1.ConditionTrue:
		t.health = healthy
	case last.Status == metav1.ConditionFalse:
		t.health, t.reason, t.message = unhealthy, last.Reason, last.Message
	}
	return t
}

func (t target) unhealthyBecause(reason, message string) target {
	t.health = unhealthy
	t.reason = reason
	t.message = message
	t.due = time.Time{}
	return t
}

// unhealthyAfter adds a problem that makes the Machine unhealthy after a timeout. Of several, the first to expire is shown.
func (t target) unhealthyAfter(s Snapshot, since time.Time, timeout time.Duration, reason, problem string) target {
	due := unhealthyAt(s, since, timeout)
	if !s.Now.Before(due) {
		if timeout > 0 {
			problem = fmt.Sprintf("%s, for more than %s", problem, timeout)
		}
		return t.unhealthyBecause(reason, problem)
	}
	return t.unhealthyFrom(due, problem)
}

func (t target) unhealthyFrom(due time.Time, problem string) target {
	if t.due.IsZero() || due.Before(t.due) {
		t.due, t.message = due, fmt.Sprintf("%s; unhealthy at %s if nothing changes", problem, timestamp(due))
	}
	return t
}

// unhealthyAt returns when a timeout expires. The last outage of the connection does not count.
func unhealthyAt(s Snapshot, since time.Time, timeout time.Duration) time.Time {
	due := since.Add(timeout)
	outageStart, outageEnd := s.Connection.PreviousSuccess, s.Connection.ReachableSince
	switch {
	case !since.Before(outageEnd), !outageStart.IsZero() && !due.After(outageStart):
		return due
	case since.Before(outageStart):
		return outageEnd.Add(timeout - outageStart.Sub(since))
	default:
		return outageEnd.Add(timeout)
	}
}

func checkMachineConditions(s Snapshot, t target) target {
	if machines.Deleting(t.machine) {
		return t
	}
	for _, watched := range s.HealthCheck.Spec.Checks.UnhealthyMachineConditions {
		condition := conditions.Find(t.machine.Status.Conditions, watched.Type)
		if condition == nil || condition.Status != watched.Status || describesConnection(condition) {
			continue
		}
		notBefore, counts := countsSince(t.machine, watched.Type)
		if !counts {
			continue
		}
		since := latest(condition.LastTransitionTime.Time, notBefore)
		problem := fmt.Sprintf("condition %s is %s since %s", condition.Type, condition.Status, timestamp(condition.LastTransitionTime.Time))
		t = t.unhealthyAfter(s, since, seconds(watched.TimeoutSeconds), clusterv1.UnhealthyMachineReason, problem)
		if t.health == unhealthy {
			return t
		}
	}
	return t
}

// countsSince returns whether and since when a condition of a Machine counts. Only the infrastructure is created before it may join.
func countsSince(machine *clusterv1.Machine, conditionType string) (time.Time, bool) {
	if conditionType == clusterv1.InfrastructureReadyCondition {
		return time.Time{}, true
	}
	return machines.JoinAllowedSince(machine)
}

// describesConnection reports whether a condition is caused by the connection and not by the Machine.
func describesConnection(condition *metav1.Condition) bool {
	return condition.Reason == clusterv1.ConnectionDownReason || condition.Reason == clusterv1.InspectionFailedReason
}

func checkNodeConditions(s Snapshot, node *Node, t target) target {
	for _, watched := range s.HealthCheck.Spec.Checks.UnhealthyNodeConditions {
		i := slices.IndexFunc(node.Conditions, func(c corev1.NodeCondition) bool { return c.Type == watched.Type })
		if i < 0 || node.Conditions[i].Status != watched.Status {
			continue
		}
		since := node.Conditions[i].LastTransitionTime.Time
		if watched.Type == corev1.NodeReady {
			since = latest(since, notReadySince(s, t.machine))
		}
		problem := fmt.Sprintf("condition %s of Node %s is %s since %s", watched.Type, node.Name, watched.Status, timestamp(since))
		t = t.unhealthyAfter(s, since, seconds(watched.TimeoutSeconds), clusterv1.UnhealthyNodeReason, problem)
		if t.health == unhealthy {
			return t
		}
	}
	return t
}

// checkAPIServer gives a failed API server the timeout of a silent Node. With kubeadm alone, the one causes the other; on containers and
// hosts the kubelet changes to another server. A missing mirror Pod alone proves nothing, because a webhook can refuse it.
func checkAPIServer(s Snapshot, t target) target {
	server := conditions.Find(t.machine.Status.Conditions, controlplanev1.APIServerPodHealthyCondition)
	failed := server != nil && (server.Reason == controlplanev1.FailedReason || server.Reason == controlplanev1.ProvisioningReason)
	if parts := conditions.Find(t.machine.Status.Conditions, healing.Condition); parts != nil && parts.Reason == healing.ManifestMissingReason {
		failed = failed || server != nil && server.Reason == controlplanev1.DoesNotExistReason
	}
	builtIn := repair.OnHost(t.machine) || slices.Contains([]string{"DockerMachine", "DevMachine"}, t.machine.Spec.InfrastructureRef.Kind)
	nodeIsReady := conditions.HasStatus(t.machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionTrue)
	if !failed || !builtIn || t.health == unhealthy || !nodeIsReady {
		return t
	}
	// The time begins again when the host returns, and with each step of a rebuild.
	since := latest(server.LastTransitionTime.Time, conditions.Find(t.machine.Status.Conditions, clusterv1.NodeReadyCondition).LastTransitionTime.Time)
	if record := healing.RecordOf(t.machine); record.Rebuild {
		since = latest(since, record.Since)
	}
	for _, watched := range s.HealthCheck.Spec.Checks.UnhealthyNodeConditions {
		if watched.Type == corev1.NodeReady && watched.Status == corev1.ConditionUnknown {
			timeout := max(seconds(watched.TimeoutSeconds), minAPIServerTimeout)
			return t.unhealthyAfter(s, since, timeout, clusterv1.UnhealthyMachineReason, "its API server is not ready since "+timestamp(since))
		}
	}
	return t
}

// minAPIServerTimeout covers the start of an API server, and lets the rebuild of an etcd member begin first.
const minAPIServerTimeout = 5 * time.Minute

// notReadySince returns when the Machine reported that its Node is not ready. The times in a Node come from another clock. If
// that clock is slow by more than the timeout, each new Node would seem unhealthy before it is ready, and be replaced.
func notReadySince(s Snapshot, machine *clusterv1.Machine) time.Time {
	ready := conditions.Find(machine.Status.Conditions, clusterv1.NodeReadyCondition)
	switch {
	case ready == nil:
		return time.Time{}
	case ready.Status == metav1.ConditionTrue:
		return s.Now // the condition is about to change
	default:
		return ready.LastTransitionTime.Time
	}
}

// checkNodeStartup limits the time that a Machine needs to get a Node.
func checkNodeStartup(s Snapshot, t target) target {
	since, allowed := machines.NodeStartupSince(s.Cluster, t.machine)
	if !allowed {
		t.message = cmp.Or(t.message, "it is waiting for its bootstrap data; the timeout for its Node starts then")
		return t
	}
	problem := "it has no Node since " + timestamp(since)
	timeout := machines.NodeStartupTimeout(s.HealthCheck)
	if timeout == 0 {
		t.message = cmp.Or(t.message, problem)
		return t
	}
	return t.unhealthyAfter(s, since, timeout, clusterv1.NodeStartupTimeoutReason, problem)
}

type nodeIndex struct{ byID, byName map[string]*Node }

func newNodeIndex(nodes []Node) nodeIndex {
	index := nodeIndex{make(map[string]*Node, len(nodes)), make(map[string]*Node, len(nodes))}
	for i := range nodes {
		index.byName[nodes[i].Name] = &nodes[i]
		if id := nodes[i].ProviderID; id != "" {
			index.byID[id] = &nodes[i]
		}
	}
	return index
}

// nodeOf returns the Node with the provider ID of a Machine, or the one with the recorded name unless it has another provider
// ID. It is nil if there is none.
func (i nodeIndex) nodeOf(machine *clusterv1.Machine) *Node {
	id := machine.Spec.ProviderID
	if node := i.byID[id]; node != nil {
		return node
	}
	node := i.byName[machine.Status.NodeRef.Name]
	if node != nil && id != "" && node.ProviderID != "" {
		return nil
	}
	return node
}

func seconds(count *int32) time.Duration { return time.Duration(ptr.Deref(count, 0)) * time.Second }

func latest(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
