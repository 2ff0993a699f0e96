// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// Paths of the networks in findings.
const (
	PodsPath     = "the Cluster's spec.clusterNetwork.pods.cidrBlocks"
	ServicesPath = "the Cluster's spec.clusterNetwork.services.cidrBlocks"
	domainPath   = "the Cluster's spec.clusterNetwork.serviceDomain"
)

// Limits of kubeadm and kube-apiserver.
const (
	maxServiceBits = 20 // of the addresses of Services
	maxNodeBits    = 16 // between the prefix of the Pod network and that of a node
	minHostBits    = 4  // the smallest network has 16 addresses
)

// Network is the Cluster's spec.clusterNetwork. kubeadm's defaults apply to empty fields.
type Network struct {
	PodCIDRs      []string // one, or one per IP family
	ServiceCIDRs  []string // likewise
	ServiceDomain string
}

// Networks returns the networks that cannot work. The flags in cluster override some of them.
func Networks(network Network, cluster bootstrapv1.ClusterConfiguration) []Finding {
	pods, findings := parseNetworks(PodsPath, network.PodCIDRs)
	services, more := parseNetworks(ServicesPath, network.ServiceCIDRs)
	findings = append(findings, more...)
	if domain := network.ServiceDomain; domain != "" && len(validation.IsDNS1123Subdomain(domain)) > 0 {
		findings = append(findings, Finding{domainPath, domain, "is not a DNS domain for kubeadm; use lower-case letters, digits, '-' and '.', and begin and end with a letter or digit, such as cluster.local"})
	}
	if len(findings) > 0 {
		return findings
	}
	for i, service := range services {
		bits := service.Addr().BitLen()
		if host := bits - service.Bits(); host > maxServiceBits || host < minHostBits {
			findings = append(findings, Finding{fmt.Sprintf("%s[%d]", ServicesPath, i), network.ServiceCIDRs[i],
				fmt.Sprintf("has a size that Kubernetes does not support; use a prefix from /%d to /%d", bits-maxServiceBits, bits-minHostBits)})
		}
	}
	manager := cluster.ControllerManager.ExtraArgs
	allocate, _ := lastValue(manager, "allocate-node-cidrs")
	for i, pod := range pods {
		reason := ""
		if bits := pod.Addr().BitLen(); bits-pod.Bits() < minHostBits {
			reason = fmt.Sprintf("is too small; use a prefix of at most /%d", bits-minHostBits)
		} else if allocate != "false" {
			reason = divisionProblem(pod, manager)
		}
		if reason != "" {
			findings = append(findings, Finding{fmt.Sprintf("%s[%d]", PodsPath, i), network.PodCIDRs[i], reason})
		}
	}
	_, otherPods := lastValue(manager, "cluster-cidr")
	_, otherServices := lastValue(cluster.APIServer.ExtraArgs, "service-cluster-ip-range")
	if len(findings) > 0 || allocate == "false" || otherPods || otherServices {
		return findings
	}
	return conflicts(network, pods, services)
}

// divisionProblem explains why kube-controller-manager cannot divide a network among the nodes; empty if it can.
func divisionProblem(pod netip.Prefix, manager []bootstrapv1.Arg) string {
	flag, node := "node-cidr-mask-size-ipv4", 24
	if pod.Addr().Is6() {
		flag, node = "node-cidr-mask-size-ipv6", 64
	}
	if value, _ := lastValue(manager, flag); value != "" {
		number, err := strconv.Atoi(value)
		if err != nil {
			return fmt.Sprintf("cannot be divided among nodes, because the flag %s of kube-controller-manager is %q; set it to a number", flag, value)
		}
		node = number
	}
	switch {
	case pod.Bits() > node:
		return fmt.Sprintf("is too small: each node gets a /%d; use a larger network, or set the flag %s of kube-controller-manager", node, flag)
	case node-pod.Bits() > maxNodeBits:
		return fmt.Sprintf("is too large: each node gets a /%d, so kubeadm allows at most a /%d; use a smaller network, or set the flag %s of kube-controller-manager", node, node-maxNodeBits, flag)
	}
	return ""
}

// conflicts returns networks that kubeadm accepts, and with which no Pod gets an address or is reached. A Pod network that
// contains the network of Services works: kube-controller-manager leaves that part out.
func conflicts(network Network, pods, services []netip.Prefix) []Finding {
	if len(pods) > 0 && len(services) > 0 && !shareFamily(pods, services) {
		return []Finding{{ServicesPath, strings.Join(network.ServiceCIDRs, ", "),
			fmt.Sprintf("and the Pod network %s are of different IP families, so no Service reaches a Pod; use the same family for both", strings.Join(network.PodCIDRs, ", "))}}
	}
	for i, pod := range pods {
		for _, service := range services {
			if service.Overlaps(pod) && service.Bits() <= pod.Bits() {
				return []Finding{{fmt.Sprintf("%s[%d]", PodsPath, i), network.PodCIDRs[i],
					fmt.Sprintf("is in the network of Services, %s, so no address remains for Pods; use separate networks, such as 10.244.0.0/16 and 10.96.0.0/16", service)}}
			}
		}
	}
	return nil
}

// parseNetworks parses one network, or one of each IP family.
func parseNetworks(path string, cidrs []string) ([]netip.Prefix, []Finding) {
	var prefixes []netip.Prefix
	for i, cidr := range cidrs {
		at := fmt.Sprintf("%s[%d]", path, i)
		prefix, err := netip.ParsePrefix(cidr)
		if err != nil {
			return nil, []Finding{{at, cidr, "is not a CIDR; give it like 10.244.0.0/16"}}
		}
		if prefix != prefix.Masked() {
			return nil, []Finding{{at, cidr, "has bits set after its prefix; write " + prefix.Masked().String()}}
		}
		prefixes = append(prefixes, prefix)
	}
	if len(prefixes) > 2 || len(prefixes) == 2 && prefixes[0].Addr().Is4() == prefixes[1].Addr().Is4() {
		return nil, []Finding{{path, strings.Join(cidrs, ", "), "has several networks of one IP family; give one, or one of IPv4 and one of IPv6"}}
	}
	return prefixes, nil
}

func shareFamily(a, b []netip.Prefix) bool {
	for _, one := range a {
		for _, other := range b {
			if one.Addr().Is4() == other.Addr().Is4() {
				return true
			}
		}
	}
	return false
}

// lastValue returns the value of a flag. The last one counts if it is repeated.
func lastValue(args []bootstrapv1.Arg, name string) (value string, found bool) {
	for _, arg := range args {
		if arg.Name == name {
			value, found = "", true
			if arg.Value != nil {
				value = *arg.Value
			}
		}
	}
	return value, found
}
