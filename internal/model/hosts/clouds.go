// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
)

// clouds maps texts in the firmware to the clouds whose networks deliver only the addresses that they have assigned.
var clouds = []struct{ text, name string }{
	{"amazon", "Amazon EC2"}, {"7783-7084-3265-9085-8269-3286-77", "Azure"}, {"google compute engine", "Google Cloud"}, {"digitalocean", "DigitalOcean"},
	{"hetzner", "Hetzner"}, {"oraclecloud", "Oracle Cloud"}, {"alibaba cloud", "Alibaba Cloud"}, {"huaweicloud", "Huawei Cloud"}, {"vultr", "Vultr"},
	{"linode", "Akamai Cloud"}, {"akamai", "Akamai Cloud"}, {"upcloud", "UpCloud"}, {"scaleway", "Scaleway"}, {"exoscale", "Exoscale"},
	{"openstack", "OpenStack"},
}

// CloudOf returns the cloud that the vendor, product, BIOS version or asset tag of a machine names; empty for any other machine.
func CloudOf(firmware []string) string {
	all := strings.ToLower(strings.Join(firmware, "\n"))
	for _, cloud := range clouds {
		if strings.Contains(all, cloud.text) {
			return cloud.name
		}
	}
	return ""
}

// inCloud returns a Host in a cloud that would announce an address; nil if there is none.
func inCloud(address netip.Addr, cluster string, all []hostsv1.Host) *hostsv1.Host {
	at := slices.IndexFunc(all, func(host hostsv1.Host) bool {
		system := host.Status.System
		return system.Cloud != "" && (serves(&host, cluster) || host.Spec.Claim == nil && addressNear(system, address).IsValid())
	})
	if at < 0 {
		return nil
	}
	return &all[at]
}

func deliversOnlyOwn(host *hostsv1.Host) string {
	return fmt.Sprintf("Host %s runs on %s, whose network usually delivers only the addresses that it has assigned to a machine",
		host.Name, host.Status.System.Cloud)
}

// CloudWarnings names the addresses of a new cluster to which a cloud may deliver nothing. It is no error, because a user can have allowed them there.
func CloudWarnings(cluster *clusterv1.Cluster, infrastructure hostsv1.HostClusterSpec, all []hostsv1.Host) (warnings []string) {
	all = AtSite(all, infrastructure.Site)
	virtual, isVirtual := virtualIP(cluster, infrastructure)
	if host := inCloud(virtual, cluster.Name, all); isVirtual && host != nil {
		warnings = append(warnings, fmt.Sprintf("%s. Nobody would then reach the virtual IP %s, and an endpoint never changes. "+
			"Unless you have allowed that address for all control planes, %s.", deliversOnlyOwn(host), virtual, nameAdvice(cluster)))
	}
	ranges, _ := addons.ParseRanges(addons.Addresses(cluster)) // the add-on reports a mistake
	for _, announced := range ranges {
		if host := inCloud(announced.First, cluster.Name, all); host != nil {
			return append(warnings, fmt.Sprintf(`%s. Nobody would then reach LoadBalancer Services at %s. To serve them on the addresses of the nodes, `+
				`write "loadBalancer: {nodeAddresses: true}" in the ClusterSettings, without addresses.`, deliversOnlyOwn(host), announced))
		}
	}
	return warnings
}
