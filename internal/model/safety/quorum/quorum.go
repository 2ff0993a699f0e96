// SPDX-License-Identifier: Apache-2.0

// Package quorum decides whether a control plane may stop: for an update in place, a reboot, a maintenance or a repair. Callers differ only in
// their evidence, which is etcd's own answer or the conditions of Machines.
package quorum

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// Vote is the evidence about the etcd member of a Machine.
type Vote uint8

const (
	// Doubtful cannot be relied on, but etcd may need it: a condition can be false while the member votes.
	Doubtful Vote = iota
	// Healthy counts for the majority.
	Healthy
	// None is etcd's own answer, so a stop costs no vote. It also applies with an external etcd.
	None
)

// Member is one Machine of a control plane.
type Member struct {
	Name      string
	Vote      Vote
	ServesAPI bool
}

// ControlPlane is the evidence about all of them.
type ControlPlane struct {
	// Voters includes members that are down or have no Machine.
	Voters  int
	Members []Member
}

// StopRefusal explains why the etcd member and the API server of a Machine must keep running; empty if they may stop. Only its user can accept
// the outage of a single control plane.
func (c ControlPlane) StopRefusal(name string) string {
	switch {
	case !slices.ContainsFunc(c.Members, func(m Member) bool { return m.Name == name }):
		return ""
	case len(c.Members) == 1:
		return "it is the only control plane, so the API would stop"
	case !c.Without(name).HasQuorum() && slices.ContainsFunc(c.Members, func(m Member) bool { return m.Name == name && m.Vote != None }):
		return fmt.Sprintf("etcd would lose its quorum meanwhile: there are %s", c.Without(""))
	case !slices.ContainsFunc(c.Members, func(m Member) bool { return m.Name != name && m.ServesAPI }):
		return "no other API server is healthy"
	}
	return ""
}

// Without counts the votes while a Machine is stopped. Its member still counts as a voter.
func (c ControlPlane) Without(name string) etcd.Projection {
	left := etcd.Projection{Voters: c.Voters}
	for _, member := range c.Members {
		if member.Name != name && member.Vote == Healthy {
			left.Healthy++
		}
	}
	return left
}

// OfMachines takes the evidence from the conditions and records of one cluster's Machines. No failed one counts, so all of these may stop at once.
func OfMachines(all []clusterv1.Machine) ControlPlane { return Of(all, works) }

// Of is OfMachines with another test of a Machine.
func Of(all []clusterv1.Machine, works func(*clusterv1.Machine) bool) (c ControlPlane) {
	for i := range all {
		if machine := &all[i]; machines.IsControlPlane(machine) {
			member := Member{Name: machine.Name}
			if works(machine) {
				member.Vote, member.ServesAPI = Healthy, true
			}
			c.Voters, c.Members = c.Voters+1, append(c.Members, member)
		}
	}
	return c
}

func works(machine *clusterv1.Machine) bool {
	list, care := machine.Status.Conditions, hostcare.RecordOf(machine)
	if care.SuspendsRepair() && care.Holds() { // a maintenance that has not begun waits for a repair
		return false
	}
	return machines.ServesAPI(machine) && !healing.RecordOf(machine).Rebuilding() &&
		conditions.HasStatus(list, controlplanev1.APIServerPodHealthyCondition, metav1.ConditionTrue) &&
		!conditions.HasStatus(list, clusterv1.HealthCheckSucceededCondition, metav1.ConditionFalse)
}
