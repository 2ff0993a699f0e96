// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"net/netip"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
	"github.com/slipway-project/slipway/internal/model/machines"
)

// clusterRequest holds the flags of slipway create cluster.
type clusterRequest struct {
	namespace, name      string
	version              string
	image                string
	controlPlanes        int
	workers              int
	podCIDR, serviceCIDR string
	provider             string
	healthChecks         bool
}

// The infrastructure providers of slipway create cluster.
const (
	providerDocker = "docker"
	providerMemory = "memory"
)

const (
	// nodePodPrefixBits is the prefix length of the pod network of a node.
	nodePodPrefixBits = 24
	// maxControlPlaneMachines: more etcd members only make etcd slower.
	maxControlPlaneMachines = 7
)

// validate returns the specification of the cluster, or a usage error.
func (r clusterRequest) validate() (clusterSpec, error) {
	p := clusterSpec{Namespace: r.namespace, Name: r.name, NodeImage: r.image, HealthChecks: r.healthChecks}
	// The API server accepts the same names: any name of an object that is also a value of a label.
	if problems := validation.IsDNS1123Subdomain(r.name); len(problems) > 0 || len(r.name) > machines.MaxNameLength {
		return p, usageErrorf("%q is not a valid name for a Cluster: use at most 63 lower-case letters, digits, '-' and '.', with a letter or digit at the start, at the end and on both sides of each '.'", r.name)
	}
	if problems := validation.IsDNS1123Label(r.namespace); len(problems) > 0 {
		return p, usageErrorf("--namespace: %q is not a valid name for a namespace: use at most 63 lower-case letters, digits and '-', and start and end with a letter or digit", r.namespace)
	}
	switch {
	case r.provider == providerMemory && r.image != "":
		return p, usageErrorf("--image: machines in memory have no image; omit the flag, or use --provider docker")
	case r.provider != providerMemory && r.provider != providerDocker && r.provider != "":
		return p, usageErrorf("--provider: unknown provider %q; use %s for containers or %s for a cluster in memory", r.provider, providerDocker, providerMemory)
	}
	p.InMemory = r.provider == providerMemory
	var err error
	if p.Version, err = parseKubernetesVersion(r.version); err != nil {
		return p, err
	}
	switch {
	case r.controlPlanes < 1:
		return p, usageErrorf("--control-plane-machine-count: %d is too few; use 1, 3, 5 or 7", r.controlPlanes)
	case r.controlPlanes%2 == 0:
		return p, usageErrorf("--control-plane-machine-count: %d is even: etcd needs a majority of its members, so %d tolerate no more failures than %d; use %d or %d",
			r.controlPlanes, r.controlPlanes, r.controlPlanes-1, r.controlPlanes-1, r.controlPlanes+1)
	case r.controlPlanes > maxControlPlaneMachines:
		return p, usageErrorf("--control-plane-machine-count: %d is too many: each etcd member makes etcd slower; use at most %d", r.controlPlanes, maxControlPlaneMachines)
	case r.workers < 0:
		return p, usageErrorf("--worker-machine-count must not be negative: %d", r.workers)
	case r.workers > 5000:
		return p, usageErrorf("--worker-machine-count: %d is more than a cluster supports; use at most 5000", r.workers)
	}
	p.ControlPlanes, p.Workers = int32(r.controlPlanes), int32(r.workers)
	return p, r.validateNetworks(&p)
}

func (r clusterRequest) validateNetworks(p *clusterSpec) error {
	p.PodCIDR, p.ServiceCIDR = strings.TrimSpace(r.podCIDR), strings.TrimSpace(r.serviceCIDR)
	for _, flag := range [][2]string{{"--pod-cidr", p.PodCIDR}, {"--service-cidr", p.ServiceCIDR}} {
		if prefix, err := netip.ParsePrefix(flag[1]); err == nil && !prefix.Addr().Is4() {
			return usageErrorf("%s: %s is an IPv6 network, and Slipway supports IPv4 only; use a network such as 10.244.0.0/16", flag[0], prefix)
		}
	}
	network := rules.Network{PodCIDRs: []string{p.PodCIDR}, ServiceCIDRs: []string{p.ServiceCIDR}}
	for _, finding := range rules.Networks(network, bootstrapv1.ClusterConfiguration{}) {
		finding.Path = strings.NewReplacer(rules.PodsPath+"[0]", "--pod-cidr", rules.ServicesPath+"[0]", "--service-cidr").Replace(finding.Path)
		return usageErrorf("%s", finding.Error())
	}
	pods, services := netip.MustParsePrefix(p.PodCIDR), netip.MustParsePrefix(p.ServiceCIDR)
	if pods.Overlaps(services) {
		return usageErrorf("--pod-cidr %s and --service-cidr %s overlap; choose separate ranges, such as %s and %s",
			pods, services, defaultPodCIDR, defaultServiceCIDR)
	}
	if machines := int(p.ControlPlanes + p.Workers); 1<<(nodePodPrefixBits-pods.Bits()) < machines {
		return usageErrorf("--pod-cidr: %s is too small: each node needs a /%d, and there are %d nodes; use a larger range, such as %s", pods, nodePodPrefixBits, machines, defaultPodCIDR)
	}
	return nil
}
