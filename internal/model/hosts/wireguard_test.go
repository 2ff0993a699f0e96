// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

func TestOnlyEncryptingClustersNeedWireGuard(t *testing.T) {
	facts, host := Facts{MissingModules: []string{"wireguard"}}, &hostsv1.Host{}
	host.Status.System.Architecture, host.Status.Findings = "amd64", CheckFree(host, facts, nil)
	if at := slices.IndexFunc(host.Status.Findings, IsAboutWireGuard); at < 0 || host.Status.Findings[at].Severity != hostsv1.SeverityWarning {
		t.Fatalf("the findings are %v", host.Status.Findings)
	}
	for _, test := range []struct {
		encrypt, network string
		refused          bool
	}{{"true", DefaultNetwork, true}, {"false", DefaultNetwork, false}, {"true", "cilium", false}} {
		cluster := &clusterv1.Cluster{}
		cluster.Labels = map[string]string{NetworkLabel: test.network}
		cluster.Annotations = map[string]string{keys.AppliedAnnotation: "network.encrypt=" + test.encrypt + " ClusterSettings/a\n"}
		need := NeedOf(cluster, hostsv1.HostClusterSpec{EndpointType: hostsv1.EndpointLoadBalancer}, hostsv1.HostMachineSettings{}, false, "")
		if choice, again := need.Mismatch(host), need.Recheck(*host, facts, nil); choice == withoutWireGuard != test.refused || again != choice {
			t.Errorf("%v: got %q and %q", test, choice, again)
		}
	}
}
