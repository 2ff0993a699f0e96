// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// NodeBalancer is the name of the objects of the add-on load-balancer that serve the nodes' addresses.
	NodeBalancer = "slipway-node-addresses"
	// HostPortsRole lets that controller list Pods, whose host ports no Service gets.
	HostPortsRole = NodeBalancer + "-host-ports"
	// NodeAspect completes the name of the field manager that its controller shares with Installer. It also ends the Request of a Report.
	NodeAspect = "node-addresses"
)

// OnNodeAddresses reports whether the add-on load-balancer serves the addresses of the nodes, and has none of its own. While the
// annotation with addresses is not understood, the last choice continues.
func OnNodeAddresses(cluster metav1.Object) bool {
	settings := effective.Of(cluster)
	if settings.Addresses.Err != nil {
		return storedReport(cluster).onNodeAddresses()
	}
	return settings.NodeAddresses.Value && settings.Addresses.Value == ""
}

// ServesNodeAddresses reports whether the Cluster selects the add-on load-balancer for the addresses of the nodes.
func ServesNodeAddresses(cluster metav1.Object) bool {
	return Selected(cluster, LoadBalancer) && OnNodeAddresses(cluster)
}

func (r Report) onNodeAddresses() bool { return strings.HasSuffix(r.Request, " "+NodeAspect) }

// Runs reports whether a workload belongs to an add-on with the settings of the report.
func (r Report) Runs(w Workload, name string) bool {
	return w.Of == name && (name != LoadBalancer || (w.Name == NodeBalancer) == r.onNodeAddresses())
}

// HasNodeStatus reports whether the controller for the nodes' addresses has fields in the status of a Service.
func HasNodeStatus(service metav1.Object) bool {
	return slices.Contains(slices.Concat(ManagersOf(service, "ingress"), ManagersOf(service, "conditions")), plan.FieldManager(Installer, NodeAspect))
}
