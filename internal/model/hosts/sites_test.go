// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestSitesShareAddresses(t *testing.T) {
	all, cluster := append(fleet(""), fleet("")...), &clusterv1.Cluster{}
	all[1].Name, all[1].Spec.Site = "b", "shop"
	spec := hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointHost}
	spec.ControlPlaneEndpoint, _ = ChooseEndpoint(cluster, spec, all, nil)
	earlier := []hostsv1.HostCluster{{Spec: spec}}
	for site, refused := range map[string]bool{"": true, "shop": false} {
		spec.Site = site
		if problem := EndpointProblem(cluster, spec, all, earlier); (problem != "") != refused {
			t.Errorf("site %q: got %q", site, problem)
		}
		host := NeedOf(cluster, spec, hostsv1.HostMachineSettings{}, true, "").Among(all).Choose(Unreserved(all, earlier), nil, "")
		if (host == nil) != refused {
			t.Errorf("site %q gets %v", site, host)
		}
	}
}
