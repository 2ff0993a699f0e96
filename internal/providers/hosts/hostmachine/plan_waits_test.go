// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestMachineWithoutHostWaitsOnlyIfOneFollows(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	outdated := metav1.Condition{Type: clusterv1.UpToDateCondition, Status: metav1.ConditionFalse}
	free := func(s *Snapshot, state hostsv1.HostState) {
		s.Hosts[0].Spec.Claim, s.Hosts[0].Status.State = nil, state
	}
	deleted := func(s *Snapshot, reason string) {
		s.Machines[0].DeletionTimestamp = &metav1.Time{Time: now}
		s.Machines[0].Status.Conditions = []metav1.Condition{{Type: clusterv1.DeletingCondition, Reason: reason}}
	}
	for name, test := range map[string]struct {
		change func(*Snapshot)
		want   plan.OutcomeKind
	}{
		"all in use":        {func(*Snapshot) {}, plan.Blocked},
		"being cleaned":     {func(s *Snapshot) { s.Hosts[0].Spec.Claim.Phase = hostsv1.ClaimReleasing }, plan.Waiting},
		"not checked yet":   {func(s *Snapshot) { free(s, "") }, plan.Waiting},
		"does not fit":      {func(s *Snapshot) { free(s, ""); s.Hosts[0].Spec.Site = "other" }, plan.Blocked},
		"chosen by another": {func(s *Snapshot) { free(s, hostsv1.HostAvailable) }, plan.Waiting},
		"quarantined":       {func(s *Snapshot) { s.Hosts[0].Spec.Claim.Phase = hostsv1.ClaimQuarantined }, plan.Blocked},
		"deletion":          {func(s *Snapshot) { deleted(s, clusterv1.DrainingNodeReason) }, plan.Waiting},
		"deletion after it": {func(s *Snapshot) { deleted(s, machines.WaitingForSuccessorReason) }, plan.Blocked},
		"rollout after it":  {func(s *Snapshot) { s.Machines[0].Status.Conditions[0] = outdated }, plan.Blocked},
		"rollout proceeds": {func(s *Snapshot) {
			s.Machines[0].Status.Conditions[0], s.Machines[1].Status.Conditions = outdated, nil
		}, plan.Waiting},
	} {
		s := Snapshot{Now: now, HostMachine: &hostsv1.HostMachine{}, Machine: &clusterv1.Machine{}, Cluster: &clusterv1.Cluster{}}
		for _, id := range []string{"a", "b"} {
			meta := metav1.ObjectMeta{Name: id}
			host, sibling, machine := hostsv1.Host{ObjectMeta: meta}, hostsv1.HostMachine{ObjectMeta: meta}, clusterv1.Machine{ObjectMeta: meta}
			host.Spec.Claim, sibling.Spec.Claim = &hostsv1.HostClaim{ID: id, Machine: id, Phase: hostsv1.ClaimActive}, &hostsv1.MachineClaim{Host: id, ID: id}
			machine.Spec.InfrastructureRef.Name = id
			machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.AvailableCondition, Status: metav1.ConditionTrue}}
			s.Hosts, s.Siblings, s.Machines = append(s.Hosts, host), append(s.Siblings, sibling), append(s.Machines, machine)
		}
		test.change(&s)
		if got := choose(s).Outcome; got.Kind != test.want || got.Reason != hostsv1.NoHostFitsReason {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestSilentHostBlocksAfterTheTimeOfAReboot(t *testing.T) {
	s := Snapshot{Now: time.Now(), HostMachine: &hostsv1.HostMachine{}, Problem: &hosts.Problem{Reason: hostsv1.HostUnreachableReason}}
	for _, test := range []struct {
		last outcomes.State
		age  time.Duration
		want plan.OutcomeKind
	}{{outcomes.Waiting, time.Minute, plan.Waiting}, {outcomes.Waiting, hosts.RebootPatience, plan.Blocked}, {outcomes.Blocked, 0, plan.Blocked}} {
		last := outcomes.New(controllerName, test.last, facts.Subject{}, hostsv1.HostUnreachableReason, "")
		s.HostMachine.Status.Conditions = conditions.Update(nil, 1, s.Now.Add(-test.age), last.Condition)
		if got := withoutAnswer(s, "").Outcome.Kind; got != test.want {
			t.Errorf("%v: got %s", test, got)
		}
	}
}
