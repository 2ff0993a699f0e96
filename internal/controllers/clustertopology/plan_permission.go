// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// filesRefusal names the Hosts whose machines would get new files, and that do not allow it; empty if there are none. The owners of the
// Machines and the provider would refuse too, but each for its part, while the other parts change.
func (c *changes) filesRefusal(wanted topology.Objects) string {
	var names []string
	check := func(part string, existing *contract.Object, next *unstructured.Unstructured) {
		if len(c.RefusingHosts[part]) > 0 && existing != nil && nodefiles.Brings(nodefiles.In(existing.Unstructured), nodefiles.In(next)) {
			names = append(names, c.RefusingHosts[part]...)
		}
	}
	check("", c.ControlPlane, wanted.ControlPlane)
	for _, workers := range wanted.Workers {
		check(machines.LabelValue(workers.Object.GetName()), c.groups[workers.Group].Bootstrap, workers.Bootstrap)
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return hosts.FilesRefusal(c.Cluster.Namespace, names)
}
