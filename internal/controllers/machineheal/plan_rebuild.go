// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// beginRebuild only writes the record. Other operations then wait, and the next plan checks the members again.
func (s state) beginRebuild(m Machine, record healing.Record, found finding) []plan.Action {
	record.Rebuild = true
	record.Member = s.memberOf(m).ID
	record.Cause = found.message
	return write(m, record.At(healing.Removing, s.Now))
}

// remove touches the data only after the majority has agreed to continue without the member. A member that returned empty under its old ID
// could vote for a leader that lacks confirmed writes.
func (s state) remove(m Machine) []plan.Action {
	switch record, listed := m.record(), s.memberOf(m); {
	case s.rebuildRefusal(m) != "":
		return s.wait(m, s.rebuildRefusal(m))
	case listed.ID == 0:
		return s.operate(m, m, healing.Joining, "set-aside", fmt.Sprint(record.ID))
	case listed.ID != record.Member: // the record is from a backup
		return write(m, record.At(healing.Joining, s.Now))
	default:
		return s.changeMembers(m, "remove", listed.ID)
	}
}

// join adds the member as a learner, so that it counts for the quorum only when it has the data.
func (s state) join(m Machine) []plan.Action {
	switch record, own, listed := m.record(), m.Report.Etcd, s.memberOf(m); {
	case s.majorityRefusal(m) != "":
		return s.wait(m, s.majorityRefusal(m))
	case len(s.agreed.Corrupt) > 0 && len(slices.DeleteFunc(slices.Clone(s.Machines), func(o Machine) bool { return !s.intact(o) })) < len(s.agreed.Members):
		return s.wait(m, "the alarm CORRUPT stays until all other members have the same data")
	case len(s.agreed.Corrupt) > 0:
		return s.changeMembers(m, "disarm", s.agreed.Corrupt[0])
	case listed.ID == 0 && !own.Parked:
		return s.fail(m, "the new member was removed")
	case listed.ID == 0 && len(etcd.View{Members: s.agreed.Members}.Learners()) > 0,
		listed.ID == 0 && slices.ContainsFunc(s.Machines, mayBeJoining) && s.Now.Sub(record.Since) < joinHeadStart:
		return s.wait(m, "another member joins first")
	case listed.ID == 0:
		return s.changeMembers(m, "add", own.PeerURL)
	case own.Parked && listed.Started():
		return s.fail(m, "another member runs at its address")
	case own.Parked:
		return s.operate(m, m, "", "join", fmt.Sprint(record.ID), s.initialCluster(m))
	case !listed.Learner:
		return write(m, record.At(healing.Verifying, s.Now))
	case own.ID != listed.ID:
		return s.wait(m, "the new member does not answer yet")
	default:
		return s.changeMembers(m, "promote", listed.ID)
	}
}

// joinHeadStart is for a new control plane. etcd takes one learner at a time, and kubeadm gives up after two minutes, while a rebuild can wait.
const joinHeadStart = 2 * time.Minute

func mayBeJoining(m Machine) bool {
	return machines.IsControlPlane(m.Machine) && m.Spec.Bootstrap.DataSecretName != nil && !hasJoined(m.Machine)
}

// changeMembers needs a healthy majority.
func (s state) changeMembers(m Machine, verb string, member any) []plan.Action {
	by := slices.IndexFunc(s.Machines, func(other Machine) bool { return other.Name != m.Name && s.intact(other) })
	return s.operate(m, s.Machines[by], "", "member", verb, fmt.Sprint(member))
}

func (s state) initialCluster(m Machine) string {
	var entries []string
	for _, member := range s.agreed.Members {
		if member.ID == s.memberOf(m).ID {
			member.Name = m.Report.Etcd.Name
		}
		for _, address := range member.PeerURLs {
			entries = append(entries, cmp.Or(member.Name, fmt.Sprint(member.ID))+"="+address)
		}
	}
	return strings.Join(entries, ",")
}
