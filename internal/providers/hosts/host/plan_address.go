// SPDX-License-Identifier: Apache-2.0

package host

import (
	"fmt"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// addressIsDue reports whether the node has to follow its host to a new address. It waits for no window and no other node, because the
// node does not work meanwhile, and the others may need its vote.
func addressIsDue(s Snapshot) bool {
	if s.Cluster == nil || !hasClaim(s) || s.Inspection.Facts.Stopped {
		return false
	}
	paused, _ := lifecycle.Paused(s.Cluster, s.Host)
	return !paused && hosts.NextAddress(s.Host, s.Inspection.Facts).IsValid()
}

func planAddress(s Snapshot) plan.Decision {
	wanted := protocol.Address{Node: hosts.NextAddress(s.Host, s.Inspection.Facts), Endpoint: fixed.Endpoint(s.Cluster).Host, ControlPlanes: s.ControlPlanes}
	reason := "its Node has not reported that address yet"
	if s.Inspection.Facts.AddressLost {
		reason = fmt.Sprintf("the host has lost %s; replace that in DNS records and kubeconfigs", hosts.NodeAddress(s.Inspection.Facts.System).Addr())
	}
	return plan.Act("ChangingAddress", fmt.Sprintf("the node is taking the new address %s", wanted.Node),
		operations.Do(operations.SetAddress{On: on(s), Address: wanted}, reason))
}

// withAddressFailure adds the obstacle to the finding of a node that takes a new address.
func withAddressFailure(s Snapshot, found []hostsv1.Finding) []hostsv1.Finding {
	for i := range found {
		switch {
		case found[i].Cause != hosts.CauseAddressChanging:
		case s.Cluster != nil && !addressIsDue(s):
			found[i].Remedy = "resume the Cluster and the Host, because a pause holds that too"
		case s.LastFailure.OfOperation(operations.SetAddress{}):
			found[i].Message += ": " + s.LastFailure.Message
		}
	}
	return found
}
