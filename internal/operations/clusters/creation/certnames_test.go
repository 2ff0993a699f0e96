// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"fmt"
	"strings"
	"testing"
)

func TestCertNames(t *testing.T) {
	var many []string
	for i := range 99 {
		many = append(many, fmt.Sprint("api", i))
	}
	for _, test := range []struct {
		provider string
		names    []string
		want     string
	}{
		{"", nil, "[localhost 127.0.0.1]"},
		{"", []string{"API.example", "*.example, 2001:db8::1", "api.example", "localhost"}, "[localhost 127.0.0.1 api.example *.example 2001:db8::1]"},
		{"", []string{""}, "neither"},
		{"", []string{"api.example:6443"}, "neither"},
		{"", []string{"{{ v1.local_hostname }}"}, "neither"},
		{"", many, "at most 98"},
		{ProviderMemory, []string{"api.example"}, "containers or hosts"},
	} {
		spec, err := Request{
			Namespace: "default", Name: "demo", Version: "v1.37.1", ControlPlanes: 1, PodCIDR: DefaultPodCIDR, ServiceCIDR: DefaultServiceCIDR,
			Provider: test.provider, CertNames: test.names,
		}.Validate()
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(controlPlaneManifest(spec).Spec.KubeadmConfigSpec.ClusterConfiguration.APIServer.CertSANs)
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%q: got %s, want %s", test.names, got, test.want)
		}
	}
}
