// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"hash/fnv"

	"k8s.io/apimachinery/pkg/types"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
)

// ComponentsOf returns the components of a machine in the order of their start.
func ComponentsOf(controlPlane bool) []clusters.Component {
	if controlPlane {
		return []clusters.Component{clusters.VM, clusters.Node, clusters.Etcd, clusters.APIServer}
	}
	return []clusters.Component{clusters.VM, clusters.Node}
}

// ComponentConditions are the conditions of a DevMachine for its components. Another process restores
// the cluster from them.
var ComponentConditions = map[clusters.Component]string{
	clusters.VM: infrav1.VMProvisionedCondition, clusters.Node: infrav1.NodeProvisionedCondition,
	clusters.Etcd: infrav1.EtcdProvisionedCondition, clusters.APIServer: infrav1.APIServerProvisionedCondition,
}

// LostComponents reports whether a machine has started but lacks ComponentConditions: it has lost its status in a restore, or a
// move has not copied it yet.
func LostComponents(machine *infrav1.DevMachine) bool {
	return machine.Spec.ProviderID != "" && conditions.Find(machine.Status.Conditions, infrav1.VMProvisionedCondition) == nil
}

// NewMachine returns the machine of a DevMachine. It depends only on the arguments, so all processes
// get the same one. The IP address is from the range for benchmarks (RFC 2544).
func NewMachine(name string, uid types.UID, version string) clusters.Machine {
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(uid))
	place := sum.Sum32()
	return clusters.Machine{
		Name: name, UID: uid, Version: version, ProviderID: "in-memory://" + name,
		Address: fmt.Sprintf("198.%d.%d.%d", 18+place>>16&1, place>>8&255, place&255),
	}
}
