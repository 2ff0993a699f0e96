// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestEndpointProblem(t *testing.T) {
	spec := func(kind hostsv1.EndpointType) func(string, int32) hostsv1.HostClusterSpec {
		return func(host string, port int32) hostsv1.HostClusterSpec {
			return hostsv1.HostClusterSpec{EndpointType: kind, ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: host, Port: port}}
		}
	}
	virtual, balancer, all := spec(hostsv1.EndpointVirtualIP), spec(hostsv1.EndpointLoadBalancer), fleet("")
	all[0].Spec.Address, all[0].Status.System.Hostname = "192.0.2.5", "one.example.com"
	named, ofClass := spec(hostsv1.EndpointName), clusterv1.ClusterSpec{Topology: clusterv1.Topology{ClassRef: clusterv1.ClusterClassRef{Name: "a"}}}
	others := []hostsv1.HostCluster{
		{ObjectMeta: metav1.ObjectMeta{Name: "old"}, Spec: virtual("10.0.0.10", 6443)},
		{ObjectMeta: metav1.ObjectMeta{Name: "shared"}, Spec: balancer("10.0.0.11", 443)},
		{ObjectMeta: metav1.ObjectMeta{Name: "hidden", Namespace: "other"}, Spec: virtual("10.0.0.12", 6443)},
	}
	general := clusterv1.ClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: "10.0.0.3", Port: 6443}}
	for _, test := range []struct {
		spec    hostsv1.HostClusterSpec
		cluster clusterv1.ClusterSpec
		want    string
	}{
		{spec: virtual("10.0.0.2", 0)},
		{spec: virtual("", 0), cluster: general},
		{spec: virtual("10.0.0.2", 0), cluster: clusterv1.ClusterSpec{ClusterNetwork: clusterv1.ClusterNetwork{APIServerPort: 443}}},
		{spec: balancer("api.example.com", 443)},
		{spec: balancer("10.0.0.11", 444)},
		{spec: balancer("10.0.0.5", 6443)},
		{spec: virtual("", 0), want: "the endpoint is missing"},
		{spec: virtual("10.0.0.2", 6443), cluster: general, want: "set the endpoint in one place"},
		{spec: virtual("10.0.0.10", 0), want: "HostCluster old has the endpoint"},
		{spec: balancer("10.0.0.10", 443), want: "HostCluster old has the endpoint"},
		{spec: virtual("10.0.0.11", 0), want: "HostCluster shared has the endpoint"},
		{spec: balancer("10.0.0.11", 443), want: "HostCluster shared has the endpoint"},
		{spec: virtual("10.0.0.12", 0), want: "a cluster in another namespace has"},
		{spec: virtual("api.example.com", 0), want: "set spec.endpointType to LoadBalancer"},
		{spec: virtual("fd00::1", 0), want: "must be an IPv4 address"},
		{spec: virtual("127.0.0.1", 0), want: "must be an IPv4 address"},
		{spec: virtual("10.0.0.2", 443), want: "listen on port 6443, not 443"},
		{spec: virtual("10.0.0.5", 0), want: "the address of Host h00"},
		{spec: virtual("192.0.2.5", 0), want: "no Host can carry the virtual IP 192.0.2.5"},
		{spec: virtual("198.51.100.7", 0), want: `"endpointType: Name"`},
		{spec: virtual("198.51.100.7", 0), cluster: ofClass, want: `"- {name: endpointType, value: Name}"`},
		{spec: named("api.example.com", 0)},
		{spec: named("api.example.com", 443), want: "listen on port 6443, not 443"},
		{spec: named("api", 0), want: "is a DNS name in lower case"},
		{spec: named("10.0.0.2", 0), want: "is a DNS name in lower case"},
		{spec: named("10.0.0.1oo", 0), want: "is a DNS name in lower case"},
		{spec: named("api.example.com.", 0), want: "is a DNS name in lower case"},
		{spec: named("api.localhost", 0), want: "is a DNS name in lower case"},
		{spec: named("one.example.com", 0), want: "is the name of Host h00"},
		{spec: virtual("10.0.0.0", 0), want: "first or last address of the network 10.0.0.0/24"},
		{spec: virtual("10.0.0.255", 0), want: "first or last address"},
	} {
		if got := EndpointProblem(&clusterv1.Cluster{Spec: test.cluster}, test.spec, all, others); !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("%+v: got %q, want %q", test.spec, got, test.want)
		}
	}
}
