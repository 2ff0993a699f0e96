// SPDX-License-Identifier: Apache-2.0

package machineheal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/model/safety/quorum"
)

// logRoom is the space for the first files of a new member's log.
const logRoom = 256 << 20

type state struct {
	Snapshot
	// agreed is the answer that most members share, at least two of them; else the zero value.
	agreed healing.Member
}

func newState(snapshot Snapshot) state {
	s, most := state{Snapshot: snapshot}, 1
	for _, m := range s.Machines {
		if !m.answers() {
			continue
		}
		if count := len(slices.DeleteFunc(slices.Clone(s.Machines), func(other Machine) bool { return !other.agrees(m.Report.Etcd) })); count > most {
			s.agreed, most = m.Report.Etcd, count
		}
	}
	return s
}

func (m Machine) answers() bool { return m.hasEtcd() && m.Report != nil && m.Report.Etcd.Err == "" }

func (m Machine) agrees(with healing.Member) bool {
	return m.answers() && m.Report.Etcd.ClusterID == with.ClusterID && m.Report.Etcd.Hash == with.Hash &&
		slices.EqualFunc(m.Report.Etcd.Members, with.Members, func(a, b etcd.Member) bool { return a.ID == b.ID })
}

// memberOf finds a Machine in the majority's list. The ID is 0 if it is not listed. Addresses count, because damaged data has no or another ID.
func (s state) memberOf(m Machine) etcd.Member {
	for _, member := range s.agreed.Members {
		sameAddress := m.Report != nil && slices.Contains(member.PeerURLs, strings.Split(m.Report.Etcd.PeerURL, ",")[0])
		// After a swap of addresses, the list has another member at that of the Machine for a while.
		sameAddress = sameAddress && (member.Name == "" || m.Report.Etcd.Name == "" || member.Name == m.Report.Etcd.Name)
		if sameAddress || m.agrees(s.agreed) && m.Report.Etcd.ID == member.ID {
			return member
		}
	}
	return etcd.Member{}
}

func (s state) hasOtherData(m Machine) bool {
	return m.answers() && m.Report.Etcd.Hash != "" && s.agreed.Hash != "" && m.Report.Etcd.Hash != s.agreed.Hash
}

// damage returns the evidence that the member of a Machine needs new data; empty without any.
func (s state) damage(m Machine) string {
	if !m.hasEtcd() || m.Report == nil || m.Report.Etcd.PeerURL == "" {
		return ""
	}
	// A corrupt leader raises the alarm for a follower, so the hashes decide if they differ.
	explainsAlarm := func(other Machine) bool {
		return other.Name != m.Name && (s.hasOtherData(other) || other.record().Rebuilding())
	}
	switch own, listed := m.Report.Etcd, s.memberOf(m); {
	case own.Damage != "":
		return own.Damage
	case s.hasOtherData(m):
		return "the alarm CORRUPT is raised, and its data differs from that of the other members"
	case slices.ContainsFunc(slices.Concat(own.Corrupt, s.agreed.Corrupt), func(id uint64) bool { return id == 0 || id == cmp.Or(listed.ID, own.ID) }) &&
		!slices.ContainsFunc(s.Machines, explainsAlarm):
		return "the alarm CORRUPT is raised"
	case s.agreed.Members == nil:
	case m.answers() && (own.ClusterID != s.agreed.ClusterID || len(own.Members) == 1):
		return "it has lost its data, and runs as a cluster of its own"
	case listed.ID == 0:
		return "the other members have removed it"
	case listed.Learner:
		return "it has not got its vote"
	}
	return ""
}

// intact reports whether the vote and the data of a Machine's member can be relied on.
func (s state) intact(m Machine) bool {
	return s.agreed.Members != nil && m.agrees(s.agreed) && s.damage(m) == "" && m.record().Step != healing.Removing &&
		!inplace.RecordOf(m).Restarts() && !hostcare.RecordOf(m).In(hostcare.Stopping, hostcare.Away, hostcare.Unknown)
}

// votes returns the members for the repair of a Machine. A removed member still counts among all.
func (s state) votes(m Machine) quorum.ControlPlane {
	var evidence quorum.ControlPlane
	for _, other := range s.Machines {
		if other.hasEtcd() && other.Status.NodeRef.IsDefined() && (!machines.Deleting(other.Machine) || s.memberOf(other).ID != 0) {
			// The API server of a broken member serves no clients, and an alarm stops all of them.
			member := quorum.Member{Name: other.Name, ServesAPI: !m.answers() || s.damage(m) != "" || machines.ServesAPI(other.Machine)}
			if other.Name != m.Name && s.intact(other) {
				member.Vote = quorum.Healthy
			}
			evidence.Members = append(evidence.Members, member)
		}
	}
	evidence.Voters = max(len(evidence.Members), len(etcd.View{Members: s.agreed.Members}.Voters()))
	return evidence
}

// majorityRefusal is empty if the other members are a healthy majority.
func (s state) majorityRefusal(m Machine) string {
	evidence := s.votes(m)
	if left := evidence.Without(m.Name); !left.HasQuorum() {
		return fmt.Sprintf("the other members are no healthy majority (%s)", left)
	}
	return evidence.StopRefusal(m.Name)
}

// otherOperations decides whether a rebuild may run beside the present operations of the cluster.
func (s state) otherOperations() (precedence.Answer, precedence.Operation) {
	var running precedence.Set
	for _, other := range s.Machines {
		running |= precedence.Running(s.Cluster, other.Machine)
	}
	return running.Decide(precedence.Rebuild)
}

// rebuildRefusal explains why the member of a Machine that has answered must keep its data and its place; empty if it need not.
func (s state) rebuildRefusal(m Machine) string {
	answer, cause := s.otherOperations()
	switch own, needed := m.Report.Etcd, s.agreed.Size*2+logRoom; {
	case !m.hasEtcd() || own.PeerURL == "":
		return "it runs no etcd member"
	case answer >= precedence.Waits:
		return cause.String() + " is in progress"
	case own.Obstacle != "" || s.majorityRefusal(m) != "":
		return cmp.Or(own.Obstacle, s.majorityRefusal(m))
	case own.Room < needed:
		return fmt.Sprintf("the new data needs room beside the old; free %d GiB on the machine", needed>>30+1)
	}
	// etcd accepts no new member while a voter is down, and the rebuild would hold the replacement of that one.
	for _, member := range s.agreed.Members {
		if !slices.ContainsFunc(s.Machines, func(other Machine) bool {
			return s.memberOf(other).ID == member.ID &&
				(other.Name == m.Name || s.intact(other) || other.record().Rebuilding() || s.findsDamage(other))
		}) {
			return fmt.Sprintf("etcd member %s has to be healthy first", member)
		}
	}
	return ""
}

func (s state) findsDamage(m Machine) bool { return m.obstacle() == "" && s.damage(m) != "" }
