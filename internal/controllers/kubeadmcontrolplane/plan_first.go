// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// bootstrapMayHaveBegun is false for a host that does not exist or is still being prepared, and for a machine in memory without an API server.
// Other providers report only that the host exists.
func bootstrapMayHaveBegun(object *contract.Object) bool {
	if server, _ := object.Condition("APIServerProvisioned"); server != nil {
		return server.Status == metav1.ConditionTrue
	}
	bootstrap, _ := object.Condition("BootstrapCompleted")
	return object.Provisioned() || object.ProviderID() != "" && (bootstrap == nil || bootstrap.Reason == "Bootstrapping")
}

// isReleased reports whether nothing keeps the host of a deleted Machine any more.
func isReleased(machine *clusterv1.Machine) bool {
	return machines.Deleting(machine) && !machines.HasControlPlaneHook(machine)
}

// isAbandoned reports whether an API server that answers is on a host that was given up before the initialization. A record of that
// initialization would outlive the host, and forbid the next Machine to initialize.
func isAbandoned(s Snapshot) bool {
	return len(s.Orphans) == 0 && !hasJoinedMachines(s) && !slices.ContainsFunc(s.Machines, func(machine *clusterv1.Machine) bool { return !isReleased(machine) })
}

// mayInitialize reports whether kubeadm init may be running on a Machine, or may have ended unseen. Users have the kubeconfig by then,
// so the host may get their data at any moment.
func (s *state) mayInitialize(machine *machineState) bool {
	switch host := machine.Infrastructure; {
	case host == nil || host.Deleting || isReleased(machine.Machine) || !hasBootstrapData(machine.Machine):
		return false
	case host.BootstrapEnded:
		return host.BootstrapFailure == "" && !s.Workload.OK()
	case !host.BootstrapBegun && host.ReadError == "", machine.remediationRequested():
		return false
	}
	return s.Now.Before(initDeadline(s, machine)) || bootstrapsOnHost(machine)
}

// initDeadline allows a process that has just started to connect first.
func initDeadline(s *state, machine *machineState) time.Time {
	if connected := s.LastContact.Add(contactGracePeriod); s.Connecting && connected.After(machine.joinDeadline) {
		return connected
	}
	return machine.joinDeadline
}

// keepFirstMachine delays the replacement of a Machine until it is known whether a successor has to join it.
func keepFirstMachine(s *state) *plan.Decision {
	for _, machine := range s.all {
		if !s.initializing || !s.mayInitialize(machine) || !machine.deleting && len(machine.outdated) == 0 {
			continue
		}
		cause, recheck := "it has initialized the cluster, which has to answer first", s.Now.Add(recheckHealthy)
		if !machine.Infrastructure.BootstrapEnded {
			cause = "it may be initializing the cluster, which has to succeed or fail first"
		}
		decided := keepHost(machine, cause)
		if !machine.deleting {
			decided = plan.Wait(clusterv1.WaitingForControlPlaneInitializedReason, fmt.Sprintf(
				"Machine %s does not get the new spec yet: %s; to start again without its data, delete the Machine and then remove its annotation %s",
				machine.Name, cause, preTerminateHook))
		}
		if machine.Infrastructure.BootstrapEnded && s.Now.After(initDeadline(s, machine)) {
			decided.Outcome.Kind = plan.Blocked
		}
		return new(decided.RecheckAt(recheck))
	}
	return nil
}
