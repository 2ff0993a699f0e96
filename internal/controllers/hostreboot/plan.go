// SPDX-License-Identifier: Apache-2.0

package hostreboot

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

const name = "hostreboot"

var (
	kind        = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)
	machineKind = clusterv1.GroupVersion.WithKind(clusterv1.MachineKind)
	secretKind  = corev1.SchemeGroupVersion.WithKind("Secret")
)

// Status is empty, because the Machine's controller derives its conditions from the record.
type Status struct{}

// Plan decides the next step of the reboots and the maintenance in a Cluster.
func Plan(snapshot Snapshot) plan.Plan[Status] {
	s := newState(snapshot)
	if decided := cmp.Or(stopForDeleted(s), hold(s.Cluster)); decided != nil {
		return plan.New(*decided, Status{})
	}
	return plan.New(decide(s).RecheckAt(nextRecheck(s)), Status{})
}

func hold(cluster *clusterv1.Cluster) *plan.Decision {
	if paused, why := lifecycle.Paused(cluster, cluster); paused {
		return new(plan.Wait(clusterv1.PausedReason, why))
	}
	return precedence.Hold(precedence.Reboot, cluster)
}

// stopForDeleted keeps a bad patch from the next host if a user or a restore removes a Machine before the deadline of its reboot.
func stopForDeleted(s state) *plan.Decision {
	run := s.run
	if paused, _ := lifecycle.Paused(s.Cluster, s.Cluster); paused || !run.Active() || run.Stopped != "" {
		return nil
	}
	for _, machine := range s.Machines {
		if record := hostcare.RecordOf(machine); machines.Deleting(machine) && record.MayBeOff() && record.Run == run.ID && record.Attempt == run.Attempt {
			run.Stopped = fmt.Sprintf("Machine %s was deleted before Host %s had returned from its reboot", machine.Name, record.Host)
			run.Waiting = ""
			return new(s.writeRun(run, run.Stopped))
		}
	}
	return nil
}

// decide takes one step, so that the next one sees its result. An action that has failed delays no other host.
func decide(s state) plan.Decision {
	var all []plan.Decision
	for _, m := range s.all {
		switch {
		case m.frozen() != "":
		case m.record.Step == hostcare.Unknown:
			all = append(all, plan.Block(hostcare.StoppedReason, "Machine "+m.Name+": "+m.record.Message(m)))
		case m.record.Maintenance:
			all = append(all, maintain(s, m))
		case m.wantsMaintenance() && !m.record.SuspendsRepair(): // a reboot that has touched the host ends first
			all = append(all, beginMaintenance(s, m))
		case m.record.Step != "":
			all = append(all, reboot(s, m))
		case hasStoppedAsking(s, m):
			all = append(all, forgetRequest(m))
		}
	}
	return slices.MinFunc(append(all, followRun(s)), func(a, b plan.Decision) int { return rank(s, a) - rank(s, b) })
}

func rank(s state, decision plan.Decision) int {
	acts := len(decision.Actions) > 0
	return slices.Index([]bool{acts && !slices.ContainsFunc(decision.Actions, s.LastFailure.Of), acts, decision.Outcome.Kind == plan.Blocked, true}, true)
}

// nextRecheck polls only while a Machine has a record or a Secret is missing, because neither hosts nor Secrets send events.
func nextRecheck(s state) (next time.Time) {
	times := []time.Time{s.Opens}
	if !s.Patch.OK() {
		times = append(times, s.Now.Add(maxPollInterval))
	}
	for _, m := range s.all {
		if m.record.Step != "" {
			times = append(times, s.Now.Add(min(max(s.Now.Sub(m.record.Since)/30, minPollInterval), maxPollInterval)))
		}
		if last := hostcare.LastOf(m); m.asks() || last.StillAsks {
			times = append(times, last.Time.Add(policyPause), s.run.Ended.Add(policyPause))
		}
	}
	for _, due := range times {
		if due.After(s.Now) {
			next = plan.Earliest(next, due)
		}
	}
	return next
}

// begin takes a Machine out of service. It tests the resource version, because its owner may begin an update at the same time.
func begin(s state, m member, record hostcare.Record, reason string) plan.Decision {
	step := hostcare.Draining
	if machines.IsControlPlane(m.Machine) && !m.record.OutOfService() {
		step = hostcare.Asking
	}
	patch := hostcare.Write(m, record.At(step, s.Now), reason)
	if m.record.Step != "" { // the first record has this test already
		patch.Operations = slices.Insert(patch.Operations, 0, plan.PatchOperation{Op: "test", Path: "/metadata/resourceVersion", Value: m.ResourceVersion})
	}
	return plan.Act(record.Reason(), "", patch)
}

// obstacle explains why a Machine cannot be drained now, for a reboot or a maintenance; empty if it can.
func obstacle(m member) string {
	switch owner := metav1.GetControllerOfNoCopy(m); {
	case !m.Status.NodeRef.IsDefined():
		return "it has not joined yet"
	case inplace.RecordOf(m).Active():
		return "it is being updated in place"
	case machines.IsControlPlane(m.Machine) && (owner == nil || owner.Kind != controlplanev1.KubeadmControlPlaneKind):
		return "it has no KubeadmControlPlane, which would check the quorum"
	}
	return ""
}

func drainIfAdmitted(s state, m member) plan.Decision {
	if s.permissionExpired(m) {
		return s.advance(m, hostcare.Asking, "its permission has expired")
	}
	return s.advance(m, hostcare.Draining, "the control plane can spare it")
}

// lostCordon covers kubectl uncordon, and a restore of etcd from before the drain.
func lostCordon(m member) bool { return m.Node.Value != nil && !m.Node.Value.Spec.Unschedulable }

// notBack explains why a host cannot take Pods again; empty if it can.
func notBack(m member) string {
	switch {
	case !m.Report.OK():
		return m.Report.Err
	case m.Report.Value.Starting != "":
		return "not running yet: " + m.Report.Value.Starting
	case !m.Node.OK():
		return m.Node.Err
	case !conditions.NodeReady(m.Node.Value):
		return fmt.Sprintf("Node %s is not Ready", m.Status.NodeRef.Name)
	}
	return ""
}

// isInService reads the Node too, because the conditions of the Machine may be from before its drain.
func isInService(m member) bool {
	return conditions.NodeReady(m.Node.Value) && m.Node.Value.Annotations[inplace.CordonAnnotation] == "" &&
		conditions.HasStatus(m.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue)
}
