// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// followMessages follows the advice in the objects like a user, who sees neither the hosts nor the controllers.
func (s *site) followMessages() {
	if len(s.arriving) > 0 {
		return
	}
	s.addHosts()
	for _, host := range s.hosts() {
		failed := func(check hostsv1.Check) bool {
			return slices.ContainsFunc(host.Status.Findings, func(finding hostsv1.Finding) bool { return finding.Check == check })
		}
		switch one := s.center.server(host.Name); {
		case failed(hostsv1.CheckHostKey):
			s.SetField(hosts.HostKind, host.Name, one.hostKey(), "spec", "hostKey")
		case host.Status.State == hostsv1.HostQuarantined, host.Status.State == hostsv1.HostForeign && !s.center.knows(host):
			s.releaseHost(host)
		case host.Spec.Claim != nil && (failed(hostsv1.CheckClaim) || host.DeletionTimestamp != nil):
			s.replaceMachine(host.Spec.Claim.Machine)
		case failed(hostsv1.CheckServices):
			one.kubeletStopped = false
		}
	}
	for _, machine := range s.hostMachines() {
		if hasReason(machine.Status.Conditions, hostsv1.HostLostReason, infrav1.FailedReason) || machine.DeletionTimestamp != nil {
			s.replaceMachine(machine.Name)
		}
	}
	for _, machine := range slices.Clone(s.Store.All(core.MachineKind.GroupKind())) {
		if s.Find(hosts.MachineKind, machine.GetName()) == nil {
			s.replaceMachine(machine.GetName())
		}
	}
}

func (s *site) replaceMachine(name string) {
	if machine := s.Find(core.MachineKind, name); machine != nil && machine.GetDeletionTimestamp() == nil {
		s.Logf("%s: the user deletes Machine %s", s.name, name)
		s.DeleteObject(machine)
	}
}

// knows reports whether a management cluster has the machine of a Host's foreign claim.
func (d *datacenter) knows(host *hostsv1.Host) bool {
	return slices.ContainsFunc(d.sites, func(s *site) bool {
		return slices.ContainsFunc(s.hostMachines(), func(machine *hostsv1.HostMachine) bool {
			return machine.Spec.Claim != nil && *machine.Spec.Claim == hostsv1.MachineClaim{Host: host.Name, ID: host.Status.ForeignClaimID}
		})
	})
}

// releaseHost is slipway host release --force.
func (s *site) releaseHost(host *hostsv1.Host) {
	id := host.Status.ForeignClaimID
	if host.Spec.Claim != nil {
		id = host.Spec.Claim.ID
	}
	if id == "" {
		return
	}
	s.Logf("%s: the user releases Host %s", s.name, host.Name)
	s.center.forfeited[claimKey{host.Name, id}] = true
	s.Edit(hosts.HostKind, host.Name, func(object *unstructured.Unstructured) {
		_ = unstructured.SetNestedField(object.Object, id, "spec", "claim", "id")
		_ = unstructured.SetNestedField(object.Object, string(hostsv1.ClaimReleasing), "spec", "claim", "phase")
	})
}
