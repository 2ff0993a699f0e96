// SPDX-License-Identifier: Apache-2.0

package etcdcare

import (
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Scope is the etcd cluster of an operation.
type Scope struct {
	// Ref is the KubeadmControlPlane.
	Ref     plan.Ref
	Cluster types.NamespacedName
	// Nodes are the Nodes with reachable members.
	Nodes []string
}

// Target returns the KubeadmControlPlane.
func (s Scope) Target() plan.Ref { return s.Ref }

// Compact drops the history before a revision. The API server cannot do that under NOSPACE, because it writes a key first.
type Compact struct {
	Scope
	Revision int64
}

func (o Compact) String() string {
	return fmt.Sprintf("compact cluster %s to revision %d", o.Cluster, o.Revision)
}

// Defragment rewrites the database of a member without its free pages.
type Defragment struct {
	Scope
	Member etcd.Member
	// Leads is true when the member is the leader, so that the others have had their turn.
	Leads bool
}

func (o Defragment) String() string {
	return fmt.Sprintf("defragment member %s of cluster %s", o.Member, o.Cluster)
}

// Refusal explains why a view that is newer than the plan forbids the operation; empty when it allows it.
func (o Defragment) Refusal(view etcd.View) string {
	if _, listed := view.MemberByID(o.Member.ID); !listed {
		return "it is not listed any more"
	}
	for _, node := range o.Nodes {
		if problem := view.Statuses[node].Err; problem != "" {
			return problem
		}
	}
	if leader, _ := view.Leader(); leader.ID == o.Member.ID && !o.Leads {
		return "it has become the leader"
	}
	return obstacle(view)
}

// ClearNoSpace disarms the alarm NOSPACE of all members, also of removed ones, and no other alarm.
type ClearNoSpace struct{ Scope }

func (o ClearNoSpace) String() string {
	return fmt.Sprintf("clear the alarm %s of cluster %s", NoSpace, o.Cluster)
}
