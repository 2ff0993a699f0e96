// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/util/validation"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

const defaultAPIServerPort = 6443

// validateHosts returns the spec of the HostCluster; nil for other providers.
func (r Request) validateHosts() (*hostsv1.HostClusterSpec, error) {
	switch {
	case r.Provider != ProviderHosts && (r.Endpoint != "" || r.LoadBalancer || r.HostSelector != ""):
		return nil, operations.UsageErrorf("--endpoint, --load-balancer and --host-selector are for clusters on Hosts; add --provider hosts")
	case r.Site != "" && (r.Provider != ProviderHosts || len(validation.IsDNS1123Label(r.Site)) > 0):
		return nil, operations.UsageErrorf("--site needs --provider hosts, and a name that slipway host add --site has given")
	case r.Provider != ProviderHosts:
		return nil, nil
	case r.Image != "":
		return nil, operations.UsageErrorf("--image: Hosts have no image; omit the flag")
	case r.Endpoint == "" && r.LoadBalancer:
		return nil, operations.UsageErrorf("--load-balancer needs --endpoint: the address of your load balancer")
	case r.Endpoint == "" && r.ControlPlanes > 1 && !r.ofClass:
		return nil, operations.UsageErrorf("more than one control plane needs --endpoint: a free IPv4 address of the hosts' network, that of your --load-balancer, " +
			"or a name such as api.example.com")
	}
	spec := &hostsv1.HostClusterSpec{
		EndpointType: hostsv1.EndpointVirtualIP, ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: strings.ToLower(r.Endpoint), Port: defaultAPIServerPort},
	}
	endpoint := &spec.ControlPlaneEndpoint
	if host, port, err := net.SplitHostPort(endpoint.Host); err == nil {
		number, err := strconv.ParseUint(port, 10, 16)
		endpoint.Host, endpoint.Port = host, int32(number)
		if err != nil {
			endpoint.Port = 0
		}
	}
	address, err := netip.ParseAddr(endpoint.Host)
	switch {
	case r.Endpoint == "":
		spec = &hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost}
	case endpoint.Port == 0 || err != nil && len(validation.IsDNS1123Subdomain(endpoint.Host)) > 0:
		return nil, operations.UsageErrorf("--endpoint: %q is not ADDRESS[:PORT], such as 10.0.0.100 or 10.0.0.100:6443", r.Endpoint)
	case r.LoadBalancer:
		spec.EndpointType = hostsv1.EndpointLoadBalancer
	case err != nil && hosts.NameProblem(endpoint.Host) == "":
		spec.EndpointType = hostsv1.EndpointName
	case !address.Is4() || !address.IsGlobalUnicast():
		return nil, operations.UsageErrorf("--endpoint: a virtual IP must be an IPv4 address of the hosts' network, not %q; "+
			"for a load balancer, add --load-balancer; a name needs a domain, as in api.prod.internal", endpoint.Host)
	}
	spec.Site = r.Site
	if spec.HostSelector, err = parseSelector(r.HostSelector); err != nil {
		return nil, operations.UsageErrorf("--host-selector: %s; write it as for kubectl, such as rack=a,disk!=slow", err)
	}
	return spec, nil
}

// parseSelector also accepts !=, which metav1.ParseToLabelSelector refuses. It returns nil for an empty text.
func parseSelector(text string) (*metav1.LabelSelector, error) {
	requirements, err := labels.ParseToRequirements(text)
	if err != nil || len(requirements) == 0 {
		return nil, err
	}
	operators := map[selection.Operator]metav1.LabelSelectorOperator{
		selection.Equals: metav1.LabelSelectorOpIn, selection.DoubleEquals: metav1.LabelSelectorOpIn, selection.In: metav1.LabelSelectorOpIn,
		selection.NotEquals: metav1.LabelSelectorOpNotIn, selection.NotIn: metav1.LabelSelectorOpNotIn,
		selection.Exists: metav1.LabelSelectorOpExists, selection.DoesNotExist: metav1.LabelSelectorOpDoesNotExist,
	}
	selector := &metav1.LabelSelector{}
	for _, one := range requirements {
		operator, values := operators[one.Operator()], one.Values().List()
		switch _, repeated := selector.MatchLabels[one.Key()]; {
		case operator == "":
			return nil, fmt.Errorf("%s compares numbers, which a selector in an object cannot", one.String())
		case operator == metav1.LabelSelectorOpIn && len(values) == 1 && !repeated:
			metav1.AddLabelToSelector(selector, one.Key(), values[0])
		default:
			selector.MatchExpressions = append(selector.MatchExpressions, metav1.LabelSelectorRequirement{Key: one.Key(), Operator: operator, Values: values})
		}
	}
	return selector, nil
}

// AvoidNetworks replaces the ranges of Pods and Services if they overlap a network or route of a Host, or the endpoint. It keeps the ranges
// that the user chose.
func (p *Spec) AvoidNetworks(all []hostsv1.Host, keepPods, keepServices bool) {
	var used []netip.Prefix
	var addresses []string
	if p.Hosts != nil {
		addresses = append(addresses, p.Hosts.ControlPlaneEndpoint.Host)
	}
	for i := range all {
		used, addresses = append(used, hosts.Networks(all[i].Status.System)...), append(addresses, all[i].Spec.Address)
	}
	for _, text := range addresses {
		if address, err := netip.ParseAddr(text); err == nil {
			used = append(used, netip.PrefixFrom(address, address.BitLen()))
		}
	}
	choose := func(current, other string) string {
		taken := append(slices.Clone(used), netip.MustParsePrefix(other))
		for _, candidate := range []string{current, "172.28.0.0/16", "172.29.0.0/16", "100.96.0.0/16", "100.97.0.0/16", "198.18.0.0/16", "198.19.0.0/16"} {
			if !slices.ContainsFunc(taken, netip.MustParsePrefix(candidate).Overlaps) {
				return candidate
			}
		}
		return current // no Host fits then, and the explanation names the range
	}
	if !keepPods {
		p.PodCIDR = choose(p.PodCIDR, p.ServiceCIDR)
	}
	if !keepServices {
		p.ServiceCIDR = choose(p.ServiceCIDR, p.PodCIDR)
	}
}

// apiServerPort returns the port of the API servers behind a virtual IP or a name, which forward nothing; 0 for the default.
func (p Spec) apiServerPort() int32 {
	if p.Hosts == nil || p.Hosts.EndpointType == hostsv1.EndpointLoadBalancer || p.Hosts.ControlPlaneEndpoint.Port == defaultAPIServerPort {
		return 0
	}
	return p.Hosts.ControlPlaneEndpoint.Port
}

// hostTemplateManifest sets the empty field spec.template.spec, which plan.Intent omits.
func hostTemplateManifest(p Spec, name string) *unstructured.Unstructured {
	template := plan.Intent(clustertree.HostMachineTemplateKind, &hostsv1.HostMachineTemplate{ObjectMeta: p.objectMeta(name)})
	_ = unstructured.SetNestedMap(template.Object, map[string]any{}, "spec", "template", "spec")
	return template
}
