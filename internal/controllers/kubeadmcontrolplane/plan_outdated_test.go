// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// The defaults that Cluster API's controllers store in a KubeadmConfig replace no machine; other values do.
func TestStoredDefaultsMakeSameNode(t *testing.T) {
	type config = bootstrapv1.ClusterConfiguration
	localMode := func(on bool) config { return config{FeatureGates: map[string]bool{"ControlPlaneKubeletLocalMode": on}} }
	for _, test := range []struct {
		made, wanted config
		same         bool
	}{
		{config{ControlPlaneEndpoint: "a:1"}, config{}, true},
		{config{ControlPlaneEndpoint: "a:1"}, config{ControlPlaneEndpoint: "b:1"}, false},
		{localMode(true), config{}, true},
		{localMode(false), config{}, false},
		{localMode(true), localMode(false), false},
	} {
		gates := len(test.made.FeatureGates)
		same := isSameNodeConfig(bootstrapv1.KubeadmConfigSpec{ClusterConfiguration: test.made}, bootstrapv1.KubeadmConfigSpec{ClusterConfiguration: test.wanted})
		if same != test.same || len(test.made.FeatureGates) != gates {
			t.Errorf("%+v and %+v: same is %t, want %t and unchanged arguments", test.made, test.wanted, same, test.same)
		}
	}
}
