// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// System is the name of the operator that carries out MoveLeader and RemoveMember.
const System = "etcd"

// MoveLeader moves the leadership to another member. It does nothing when From is not the leader.
type MoveLeader struct {
	// Ref is the Machine that is about to be removed.
	Ref     plan.Ref
	Cluster types.NamespacedName
	// Nodes are the Nodes with reachable members.
	Nodes []string
	From  Member
	To    Member
}

// Target returns the Machine that is about to be removed.
func (o MoveLeader) Target() plan.Ref { return o.Ref }

func (o MoveLeader) String() string {
	return fmt.Sprintf("move the leadership from %s to %s in cluster %s", o.From, o.To, o.Cluster)
}

// RemoveMember removes a member from the cluster. It does nothing when the member is not listed. The
// operator checks the quorum again before it removes the member, because the plan may be out of date.
type RemoveMember struct {
	// Ref is the Machine of the member, or the KubeadmControlPlane when the Machine is gone.
	Ref     plan.Ref
	Cluster types.NamespacedName
	// Nodes are the Nodes with reachable members.
	Nodes  []string
	Member Member
}

// Target returns the Machine of the member, or its KubeadmControlPlane.
func (o RemoveMember) Target() plan.Ref { return o.Ref }

func (o RemoveMember) String() string {
	return fmt.Sprintf("remove member %s from cluster %s", o.Member, o.Cluster)
}
