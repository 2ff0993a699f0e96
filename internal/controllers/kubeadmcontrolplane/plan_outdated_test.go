// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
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

func TestNewManifestKeepsEarlierMachinesInMemory(t *testing.T) {
	const ecdsa = bootstrapv1.EncryptionAlgorithmECDSAP256
	local := bootstrapv1.APIServer{CertSANs: []string{"localhost", "127.0.0.1"}}
	for name, test := range map[string]struct {
		providerID string
		wanted     bootstrapv1.ClusterConfiguration
		outdated   bool
	}{
		"the earlier manifest":  {"in-memory://a", bootstrapv1.ClusterConfiguration{EncryptionAlgorithm: ecdsa}, false},
		"the new manifest":      {"in-memory://a", bootstrapv1.ClusterConfiguration{APIServer: local}, false},
		"another field manager": {"in-memory://a", bootstrapv1.ClusterConfiguration{APIServer: local, EncryptionAlgorithm: ecdsa}, false},
		"a real machine":        {"docker:////a", bootstrapv1.ClusterConfiguration{APIServer: local, EncryptionAlgorithm: ecdsa}, true},
		"chosen keys":           {"in-memory://a", bootstrapv1.ClusterConfiguration{APIServer: local, EncryptionAlgorithm: "RSA-4096"}, true},
		"chosen names":          {"in-memory://a", bootstrapv1.ClusterConfiguration{APIServer: bootstrapv1.APIServer{CertSANs: []string{"a"}}}, true},
		"a further change":      {"in-memory://a", bootstrapv1.ClusterConfiguration{APIServer: local, ImageRepository: "example.com"}, true},
	} {
		machine, config, plane := &clusterv1.Machine{}, &bootstrapv1.KubeadmConfig{}, &controlplanev1.KubeadmControlPlane{}
		machine.Name, machine.Spec.ProviderID = "m", test.providerID
		config.Spec.ClusterConfiguration.EncryptionAlgorithm = ecdsa
		plane.Spec.KubeadmConfigSpec.ClusterConfiguration = test.wanted
		objects := map[string]MachineObjects{"m": {Config: config}}
		s := newState(Snapshot{Now: testTime, ControlPlane: plane, Machines: []*clusterv1.Machine{machine}, Objects: objects})
		if got := outdatedReasons(s, s.all[0]); (len(got) > 0) != test.outdated {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
