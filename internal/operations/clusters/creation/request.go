// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"cmp"
	"net/netip"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations"
	addonops "github.com/slipway-project/slipway/internal/operations/addons"
)

// Request holds the flags of slipway create cluster.
type Request struct {
	Namespace, Name      string
	Version              string
	Image                string
	ControlPlanes        int
	Workers              int
	PodCIDR, ServiceCIDR string
	Provider             string
	HealthChecks         bool
	// Labels are lists of KEY=VALUE for the Cluster.
	Labels []string
	// CertNames are lists of names and addresses for the certificate of the API server.
	CertNames []string
	Pods
	// Endpoint, LoadBalancer, HostSelector and Site are for ProviderHosts.
	Endpoint, HostSelector, Site string
	LoadBalancer                 bool
	ofClass                      bool
}

// The infrastructure providers of slipway create cluster.
const (
	ProviderDocker = "docker"
	ProviderMemory = "memory"
	ProviderHosts  = "hosts"
)

const (
	// nodePodPrefixBits is the prefix length of the pod network of a node.
	nodePodPrefixBits = 24
	// maxControlPlaneMachines: more etcd members only make etcd slower.
	maxControlPlaneMachines = 7
	maxMachines             = 5000
)

// Validate returns the specification of the cluster, or a usage error.
func (r Request) Validate() (Spec, error) {
	p := Spec{Namespace: r.Namespace, Name: r.Name, Image: r.Image, HealthChecks: r.HealthChecks, Pods: r.Pods}
	if err := cmp.Or(r.Pods.validate(), r.validateNames()); err != nil {
		return p, err
	}
	switch {
	case r.Provider == ProviderMemory && r.Image != "":
		return p, operations.UsageErrorf("--image: machines in memory have no image; omit the flag, or use --provider docker")
	case r.UsesTemplate():
		return p, operations.UsageErrorf("--provider: unknown provider %q; use %s for containers, %s for your own machines, or %s for a cluster in memory",
			r.Provider, ProviderDocker, ProviderHosts, ProviderMemory)
	}
	p.InMemory = r.Provider == ProviderMemory
	var err error
	if p.Labels, err = parseLabels(r.Labels); err != nil {
		return p, err
	}
	if value, set := p.Labels[NetworkLabel]; set && (r.Network != addonops.None || value == NetworkDefault) {
		return p, operations.UsageErrorf("--label: %s selects the Pod network; for one of your own, use --network none and another value than %s", NetworkLabel,
			NetworkDefault)
	}
	if p.CertNames, err = r.certNames(localNames); err != nil {
		return p, err
	}
	if p.Hosts, err = r.validateHosts(); err != nil {
		return p, err
	}
	if p.Version, err = operations.ParseKubernetesVersion(r.Version); err != nil {
		return p, err
	}
	if err := checkEtcdMembers(r.ControlPlanes); err != nil {
		return p, err
	}
	switch {
	case r.Workers < 0:
		return p, operations.UsageErrorf("--worker-machine-count must not be negative: %d", r.Workers)
	case r.Workers > maxMachines:
		return p, operations.UsageErrorf("--worker-machine-count: %d is more than a cluster supports; use at most %d", r.Workers, maxMachines)
	}
	p.ControlPlanes, p.Workers = int32(r.ControlPlanes), int32(r.Workers)
	return p, r.validateNetworks(&p)
}

func (r Request) validateNames() error {
	// The API server accepts the same names: any name of an object that is also a value of a label.
	if problems := validation.IsDNS1123Subdomain(r.Name); len(problems) > 0 || len(r.Name) > machines.MaxNameLength {
		return operations.UsageErrorf("%q is not a valid name for a Cluster: use at most 63 lower-case letters, digits, '-' and '.', "+
			"with a letter or digit at the start, at the end and on both sides of each '.'", r.Name)
	}
	if problems := validation.IsDNS1123Label(r.Namespace); len(problems) > 0 {
		return operations.UsageErrorf("--namespace: %q is not a valid name for a namespace: use at most 63 lower-case letters, digits and '-', "+
			"and start and end with a letter or digit", r.Namespace)
	}
	return nil
}

func checkEtcdMembers(count int) error {
	switch {
	case count < 1:
		return operations.UsageErrorf("--control-plane-machine-count: %d is too few; use 1, 3, 5 or 7", count)
	case count%2 == 0:
		return operations.UsageErrorf("--control-plane-machine-count: %d is even: etcd needs a majority of its members, "+
			"so %d tolerate no more failures than %d; use %d or %d",
			count, count, count-1, count-1, count+1)
	case count > maxControlPlaneMachines:
		return operations.UsageErrorf("--control-plane-machine-count: %d is too many: each etcd member makes etcd slower; use at most %d",
			count, maxControlPlaneMachines)
	}
	return nil
}

func (r Request) validateNetworks(p *Spec) error {
	p.PodCIDR, p.ServiceCIDR = strings.TrimSpace(r.PodCIDR), strings.TrimSpace(r.ServiceCIDR)
	for _, flag := range [][2]string{{"--pod-cidr", p.PodCIDR}, {"--service-cidr", p.ServiceCIDR}} {
		if prefix, err := netip.ParsePrefix(flag[1]); err == nil && !prefix.Addr().Is4() {
			return operations.UsageErrorf("%s: %s is an IPv6 network; use one of IPv4, or set spec.clusterNetwork in the manifest of --dry-run -o yaml", flag[0], prefix)
		}
	}
	network := rules.Network{PodCIDRs: []string{p.PodCIDR}, ServiceCIDRs: []string{p.ServiceCIDR}}
	for _, finding := range rules.Networks(network, bootstrapv1.ClusterConfiguration{}) {
		finding.Path = strings.NewReplacer(rules.PodsPath+"[0]", "--pod-cidr", rules.ServicesPath+"[0]", "--service-cidr").Replace(finding.Path)
		return operations.UsageErrorf("%s", finding.Error())
	}
	pods, services := netip.MustParsePrefix(p.PodCIDR), netip.MustParsePrefix(p.ServiceCIDR)
	if pods.Overlaps(services) {
		return operations.UsageErrorf("--pod-cidr %s and --service-cidr %s overlap; choose separate ranges, such as %s and %s",
			pods, services, DefaultPodCIDR, DefaultServiceCIDR)
	}
	return checkPodRange(pods, int(p.ControlPlanes+p.Workers))
}

func checkPodRange(pods netip.Prefix, machines int) error {
	if 1<<(nodePodPrefixBits-pods.Bits()) < machines {
		return operations.UsageErrorf("--pod-cidr: %s is too small: each node needs a /%d, and there are %d nodes; use a larger range, such as %s", pods, nodePodPrefixBits, machines, DefaultPodCIDR)
	}
	return nil
}

const DefaultPodCIDR = builtin.PodCIDR

const DefaultServiceCIDR = builtin.ServiceCIDR
