// SPDX-License-Identifier: Apache-2.0

package hostreboot

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

const (
	drainTimeout = 30 * time.Minute
	// drainPause follows a drain that was given up. Other hosts have their turn meanwhile.
	drainPause = 2 * time.Hour
	// patchTimeout is longer than the limit on the host, which knows the cause.
	patchTimeout = 65 * time.Minute
	readyTimeout = 10 * time.Minute
	// permissionLifetime limits the age of the control plane's check of its quorum.
	permissionLifetime = 2 * time.Minute
	// policyPause follows the reboot of a host, and the cancellation of a Run.
	policyPause = 12 * time.Hour

	minPollInterval, maxPollInterval = time.Second, 20 * time.Second
)

type state struct {
	Snapshot
	run hostcare.Run
	// all are the Machines on Hosts that are not being deleted, in the order of their reboots.
	all []member
}

// member is a Machine with its Host, which may be nil.
type member struct {
	*clusterv1.Machine
	Observed
	host   *hostsv1.Host
	record hostcare.Record
	// age is the time in the step for which this process could work on it.
	age time.Duration
}

func newState(snapshot Snapshot) state {
	s, claims := state{Snapshot: snapshot, run: hostcare.RunOf(snapshot.Cluster)}, map[string]*hostsv1.Host{}
	for _, host := range s.Hosts {
		claims[host.Spec.Claim.Machine] = host
	}
	for _, machine := range slices.SortedFunc(slices.Values(s.Machines), hostcare.Compare) {
		if hostcare.OnHost(machine) && !machines.Deleting(machine) {
			m := member{Machine: machine, Observed: s.Observed[machine.Name], host: claims[machine.Spec.InfrastructureRef.Name], record: hostcare.RecordOf(machine)}
			m.age = precedence.Unheld(min(s.Now.Sub(m.record.Since), s.Now.Sub(s.Watching)), s.Cluster, machine, s.Now)
			s.all = append(s.all, m)
		}
	}
	return s
}

func (m member) on() hostcare.On { return hostcare.On{Machine: plan.RefTo(machineKind, m)} }

func (m member) asks() bool { return m.host != nil && m.host.Status.System.RebootRequired }

func (m member) wantsMaintenance() bool {
	return m.host != nil && metav1.HasAnnotation(m.host.ObjectMeta, hostsv1.MaintenanceAnnotation)
}

// frozen explains why nothing may happen to a Machine; empty if it may.
func (m member) frozen() string {
	if m.host == nil {
		return "it has no Host"
	}
	if metav1.HasAnnotation(m.ObjectMeta, clusterv1.PausedAnnotation) || metav1.HasAnnotation(m.host.ObjectMeta, clusterv1.PausedAnnotation) {
		return "it or its Host has the annotation " + clusterv1.PausedAnnotation
	}
	return ""
}

func (m member) wait() plan.Decision { return m.record.Wait(m) }

func (m member) write(record hostcare.Record, reason string) plan.Decision {
	return plan.Act(record.Reason(), "", hostcare.Write(m, record, reason))
}

// owns reports whether the reboot of a Machine belongs to the current Run.
func (s state) owns(m member) bool { return s.run.Active() && m.record.Run == s.run.ID }

// awaits reports whether a Machine has yet to reboot for a Run.
func (s state) awaits(run hostcare.Run, m member) bool {
	if run.Policy == "" {
		return run.Awaits(m.Machine)
	}
	last := hostcare.LastOf(m)
	return m.asks() && !last.StillAsks && !s.Now.Before(last.Time.Add(policyPause))
}

func (s state) isSingleControlPlane(m member) bool {
	return machines.IsControlPlane(m.Machine) &&
		!slices.ContainsFunc(s.Machines, func(other *clusterv1.Machine) bool { return other != m.Machine && machines.IsControlPlane(other) })
}

// permissionExpired also counts the time in which no management cluster ran.
func (s state) permissionExpired(m member) bool {
	return s.Now.Sub(m.record.Since) > permissionLifetime
}

func (s state) advance(m member, step hostcare.Step, reason string) plan.Decision {
	return hostcare.Advance(m, step, s.Now, reason)
}

func (s state) writeRun(run hostcare.Run, reason string) plan.Decision {
	return plan.Act(hostcare.RebootingReason, "", inplace.Swap(kind, s.Cluster, hostcare.RequestAnnotation, records.Encode(run), reason))
}

// operate puts an operation before a decision. After a failure, it records the cause first, and leaves the decision to the next plan.
func (s state) operate(m member, operation plan.Operation, reason string, then plan.Decision) plan.Decision {
	actions := []plan.Action{plan.Operate{System: hostcare.System, Operation: operation, Reason: reason}}
	if s.LastFailure.Of(actions[0]) {
		return plan.Act(m.record.Reason(), "", append(hostcare.Stay(m, s.LastFailure.Message).Actions, actions...)...)
	}
	return plan.Act(m.record.Reason(), "", append(actions, then.Actions...)...)
}
