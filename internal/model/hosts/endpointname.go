// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// mostAPIServers is the limit of the HostCluster's status.
const mostAPIServers = 32

// NameProblem returns why a text cannot be an endpoint of the type Name; empty if it can. Resolvers treat the refused names specially.
func NameProblem(name string) string {
	last := name[strings.LastIndex(name, ".")+1:]
	isQualifiedName := len(validation.IsDNS1123Subdomain(name)) == 0 && last != name && last[0] >= 'a'
	reserved := last == "localhost" || strings.HasSuffix(name, ".cluster.local")
	if !isQualifiedName || reserved {
		return fmt.Sprintf("an endpoint of the type %s is a DNS name in lower case with a domain, such as api.example.com or api.prod.internal, not %q",
			hostsv1.EndpointName, name)
	}
	return ""
}

// nameOfHost refuses a name that a Host needs for itself, because the nodes would lead it to their API.
func nameOfHost(name string, all []hostsv1.Host) string {
	for i := range all {
		if strings.EqualFold(all[i].Spec.Address, name) || all[i].Status.System.Hostname == name {
			return fmt.Sprintf("%s is the name of Host %s; choose a name that only the API has, such as api.%[1]s", name, all[i].Name)
		}
	}
	return ""
}

// nameAdvice has the lines that give a new Cluster an endpoint of the type Name.
func nameAdvice(cluster *clusterv1.Cluster) string {
	name := "api." + cluster.Name + ".internal"
	lines := fmt.Sprintf(`"endpointType: Name" and "controlPlaneEndpoint: {host: %s}" in the spec of the HostCluster`, name)
	if cluster.Spec.Topology.IsDefined() {
		lines = fmt.Sprintf(`"- {name: endpoint, value: %s}" and "- {name: endpointType, value: Name}" under spec.topology.variables`, name)
	}
	return fmt.Sprintf("give servers with one routed address each a name: write %s, or use --endpoint %s", lines, name)
}

// ServersBehind returns the control planes behind the server of a kubeconfig; none unless that is a name, or the former address of a Host.
func ServersBehind(infrastructure *hostsv1.HostCluster, server string) []hostsv1.APIServer {
	if endpoint := infrastructure.Spec.ControlPlaneEndpoint; server != credentials.ServerURL(endpoint.Host, endpoint.Port) {
		return nil
	}
	return infrastructure.Status.APIServers
}

// APIServers returns the control planes of a cluster, sorted by the names of their Hosts. They count from their claim on, because the
// first one needs the endpoint for its bootstrap.
func APIServers(cluster string, all []hostsv1.Host, holders []hostsv1.HostMachine) (servers []hostsv1.APIServer) {
	for _, host := range Serving(all, cluster) {
		isControlPlane := slices.ContainsFunc(holders, func(holder hostsv1.HostMachine) bool {
			return metav1.HasLabel(holder.ObjectMeta, clusterv1.MachineControlPlaneLabel) && Holds(&holder, &host)
		})
		if isControlPlane && NodeAddress(host.Status.System).IsValid() {
			servers = append(servers, hostsv1.APIServer{Host: host.Name, Address: endpointOn(&host)})
		}
	}
	slices.SortFunc(servers, func(a, b hostsv1.APIServer) int { return strings.Compare(a.Host, b.Host) })
	return servers[:min(len(servers), mostAPIServers)]
}
