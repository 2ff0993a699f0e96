// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestRangesAvoidRoutesAndOtherInterfaces(t *testing.T) {
	system := hostsv1.HostSystem{NodeAddress: "10.0.0.5/24", OtherAddresses: []string{"10.96.0.5/24"}, Routes: []string{"10.244.0.0/16", "172.28.1.0/24"}}
	spec := Spec{PodCIDR: DefaultPodCIDR, ServiceCIDR: DefaultServiceCIDR}
	spec.AvoidNetworks([]hostsv1.Host{{Status: hostsv1.HostStatus{System: system}}}, false, false)
	if spec.PodCIDR != "172.29.0.0/16" || spec.ServiceCIDR != "100.96.0.0/16" {
		t.Errorf("Pods get %s, and Services %s", spec.PodCIDR, spec.ServiceCIDR)
	}
}
