// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// ManagementID is a part of each operation: the ID of the management cluster that created the cluster's containers. Empty means this
// one.
type ManagementID string

func (id ManagementID) managementID() string { return string(id) }

func managementIDOf(operation plan.Operation) string {
	if operation, ok := operation.(interface{ managementID() string }); ok {
		return operation.managementID()
	}
	return ""
}

// CheckManagementID returns a violated invariant for each operation with another ID.
func CheckManagementID(id string, actions []plan.Action) (violations []string) {
	for _, action := range actions {
		if operate, ok := action.(plan.Operate); ok && managementIDOf(operate.Operation) != id {
			violations = append(violations, fmt.Sprintf("%s: use the ID of the management cluster that created the cluster", operate))
		}
	}
	return violations
}

// TakeCluster records in the engine that a moved cluster belongs to this management cluster. Ref is the DockerCluster.
type TakeCluster struct {
	ManagementID
	Ref     plan.Ref
	Cluster types.NamespacedName
}

func (o TakeCluster) Target() plan.Ref { return o.Ref }

func (o TakeCluster) String() string {
	return fmt.Sprintf("record that the containers of cluster %s belong to this management cluster", o.Cluster)
}

// ReleaseCluster records in the engine that a cluster is leaving this management cluster. Ref is the DockerCluster.
type ReleaseCluster struct {
	ManagementID
	Ref     plan.Ref
	Cluster types.NamespacedName
}

func (o ReleaseCluster) Target() plan.Ref { return o.Ref }

func (o ReleaseCluster) String() string {
	return fmt.Sprintf("record that the containers of cluster %s belong to no management cluster", o.Cluster)
}
