// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// filesRefusal names the Hosts whose machines would get new files, and that do not allow it; empty if there are none. The owners of the
// Machines and the provider would refuse too, but each for its part, while the other parts change.
//
// A return to the files that a Machine of the part still has passes, because a refusal would keep the undone files in the templates. The gate
// of the owner holds the Machines that have changed already.
func (c *changes) filesRefusal(wanted topology.Objects) string {
	var names []string
	check := func(part string, existing *contract.Object, next *unstructured.Unstructured) {
		refusing := c.Refusing[part]
		if len(refusing.Hosts) == 0 || existing == nil {
			return
		}
		files := nodefiles.In(next)
		suffices := func(has []bootstrapv1.File) bool { return !nodefiles.Brings(has, files) }
		if !suffices(nodefiles.In(existing.Unstructured)) && !slices.ContainsFunc(refusing.Running, suffices) {
			names = append(names, refusing.Hosts...)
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
