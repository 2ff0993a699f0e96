// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

var (
	kubeadmCases = flag.Int("kubeadm-cases", 80, "number of configurations that TestAgainstKubeadm generates")
	kubeadmSeed  = flag.Uint64("kubeadm-seed", 1, "seed of TestAgainstKubeadm")
)

// generatedSetting is a field that TestAgainstKubeadm sets to valid and to odd values.
type generatedSetting struct {
	name   string
	values []string // valid and odd ones; the test also changes them at random
	set    func(in *Input, value string)
}

var generatedSettings = []generatedSetting{
	{"pods", []string{"10.244.0.0/16", "10.244.0.0/24", "10.244.0.0/26", "10.0.0.0/7", "fd00:10:244::/56", "fd00:10:244::/40", "fd00:10:244::/65", "10.244.0.0/16,fd00:10:244::/56", "10.1.0.0/16,10.2.0.0/16"},
		func(in *Input, value string) { in.Network.PodCIDRs = strings.Split(value, ",") }},
	{"services", []string{"10.96.0.0/12", "10.96.0.0/11", "10.96.0.0/28", "10.96.0.0/29", "fd00:10:96::/112", "fd00:10:96::/64", "10.96.0.0/16,fd00:10:96::/112", "fd00:10:96::/112,10.96.0.0/16"},
		func(in *Input, value string) { in.Network.ServiceCIDRs = strings.Split(value, ",") }},
	{"domain", []string{"cluster.local", "cluster.local.", "a"}, func(in *Input, value string) { in.Network.ServiceDomain = value }},
	{"gate", []string{"RootlessControlPlane", "IPv6DualStack", "NodeLocalCRISocket"}, func(in *Input, value string) {
		in.Spec.ClusterConfiguration.FeatureGates = map[string]bool{value: true}
	}},
	{"certificatesDir", []string{"/etc/pki", "etc/pki", "./pki"}, func(in *Input, value string) { in.Spec.ClusterConfiguration.CertificatesDir = value }},
	{"dataDir", []string{"/var/lib/etcddisk", "var/lib/etcddisk"}, func(in *Input, value string) { in.Spec.ClusterConfiguration.Etcd.Local.DataDir = value }},
	{"certSANs", []string{"api.example.com", "*.example.com", "192.0.2.1", "2001:db8::1", "https://api.example.com", "api.example.com:6443", "[2001:db8::1]"}, func(in *Input, value string) {
		in.Spec.ClusterConfiguration.APIServer.CertSANs = []string{value}
	}},
	{"serverCertSANs", []string{"etcd.example.com"}, func(in *Input, value string) {
		in.Spec.ClusterConfiguration.Etcd.Local.ServerCertSANs = []string{value}
	}},
	{"imageRepository", []string{"registry.example.com/kubernetes", "localhost:5000", "https://registry.example.com"}, func(in *Input, value string) { in.Spec.ClusterConfiguration.ImageRepository = value }},
	{"dnsRepository", []string{"registry.example.com/coredns"}, func(in *Input, value string) { in.Spec.ClusterConfiguration.DNS.ImageRepository = value }},
	{"controlPlaneEndpoint", []string{"api.example.com:6443", "api.example.com", "192.0.2.1:70000", "[2001:db8::1]:6443"}, func(in *Input, value string) { in.Spec.ClusterConfiguration.ControlPlaneEndpoint = value }},
	{"etcdEndpoint", []string{"https://etcd.example.com:2379", "http://etcd.example.com:2379"}, func(in *Input, value string) {
		in.Spec.ClusterConfiguration.Etcd.External = bootstrapv1.ExternalEtcd{Endpoints: []string{value}, CAFile: "/ca", CertFile: "/cert", KeyFile: "/key"}
	}},
	{"etcdFile", []string{"/etc/etcd/ca.crt", "ca.crt"}, func(in *Input, value string) {
		in.Spec.ClusterConfiguration.Etcd.External = bootstrapv1.ExternalEtcd{Endpoints: []string{"https://a:2379"}, CAFile: value, CertFile: "/cert", KeyFile: "/key"}
	}},
	{"nodeMask", []string{"24", "28", "/24", "8"}, func(in *Input, value string) {
		in.Spec.ClusterConfiguration.ControllerManager.ExtraArgs = []bootstrapv1.Arg{{Name: "node-cidr-mask-size-ipv4", Value: &value}}
	}},
	{"name", []string{"node-1.example.com", "Node-1", "node_1"}, func(in *Input, value string) { in.Spec.InitConfiguration.NodeRegistration.Name = value }},
	{"criSocket", []string{"unix:///run/containerd/containerd.sock", "/run/containerd/containerd.sock", "tcp://localhost:1"}, func(in *Input, value string) {
		in.Spec.InitConfiguration.NodeRegistration.CRISocket = value
	}},
	{"advertiseAddress", []string{"192.0.2.10", "2001:db8::1", "node-1.example.com", "0.0.0.0", "192.0.2.010"}, func(in *Input, value string) { in.Spec.InitConfiguration.LocalAPIEndpoint.AdvertiseAddress = value }},
	{"bindPort", []string{"6443", "65535", "65536", "-1"}, func(in *Input, value string) {
		if _, err := fmt.Sscan(value, &in.Spec.InitConfiguration.LocalAPIEndpoint.BindPort); err != nil {
			in.Spec.InitConfiguration.LocalAPIEndpoint.BindPort = 70000
		}
	}},
	{"tokenUsage", []string{"signing", "authentication", "nothing"}, func(in *Input, value string) {
		in.Spec.InitConfiguration.BootstrapTokens = []bootstrapv1.BootstrapToken{{Token: bootstrapv1.BootstrapTokenString{ID: "abcdef", Secret: "0123456789abcdef"}, Usages: []string{value}}}
	}},
	{"tokenGroup", []string{"system:bootstrappers:a", "a"}, func(in *Input, value string) {
		in.Spec.InitConfiguration.BootstrapTokens = []bootstrapv1.BootstrapToken{{Token: bootstrapv1.BootstrapTokenString{ID: "abcdef", Secret: "0123456789abcdef"}, Groups: []string{value}}}
	}},
	{"joinName", []string{"node-1", "node 1"}, joins(func(spec *bootstrapv1.JoinConfiguration, value string) { spec.NodeRegistration.Name = value })},
	{"caCertPath", []string{"/etc/ca.crt", "/etc/ca.pem", "ca.crt"}, joins(func(spec *bootstrapv1.JoinConfiguration, value string) { spec.CACertPath = value })},
	{"tlsBootstrapToken", []string{"abcdef.0123456789abcdef", "abc"}, joins(func(spec *bootstrapv1.JoinConfiguration, value string) { spec.Discovery.TLSBootstrapToken = value })},
	{"joinAddress", []string{"192.0.2.10", "node-1"}, joins(func(spec *bootstrapv1.JoinConfiguration, value string) {
		spec.ControlPlane = &bootstrapv1.JoinControlPlane{LocalAPIEndpoint: bootstrapv1.APIEndpoint{AdvertiseAddress: value}}
	})},
}

func joins(set func(*bootstrapv1.JoinConfiguration, string)) func(*Input, string) {
	return func(in *Input, value string) {
		in.Step = JoinControlPlane
		set(&in.Spec.JoinConfiguration, value)
	}
}

// stricterThanKubeadm lists parts of findings about settings that "kubeadm config validate" accepts.
var stricterThanKubeadm = map[string]string{
	"has bits set after its prefix":     "the user probably meant another network",
	"of different IP families":          "kubeadm judges each network alone; no Service would reach a Pod",
	"so no address remains for Pods":    "kubeadm judges each network alone; kube-controller-manager would assign no network to a Node",
	"and kube-apiserver does not start": "kube-apiserver refuses the address, after kubeadm has written its manifest",
}

// weakerThanKubeadm lists parts of kubeadm's errors about settings that Check accepts.
var weakerThanKubeadm = map[string]string{
	"unable to select an IP from lo network interface": "it depends on the addresses of the machine",
	"unable to resolve link-local addresses":           "it depends on the addresses of the machine",
}

// TestAgainstKubeadm generates configurations with one setting that may be odd, and compares Check with the real kubeadm.
func TestAgainstKubeadm(t *testing.T) {
	kubeadm := findKubeadm(t)
	random := rand.New(rand.NewPCG(*kubeadmSeed, 0))
	refused, accepted := 0, 0
	for number := range *kubeadmCases {
		setting := generatedSettings[number%len(generatedSettings)]
		value := setting.values[random.IntN(len(setting.values))]
		if random.IntN(3) == 0 {
			value = changeText(random, value)
		}
		in := checkableInput(kubeadm.version)
		setting.set(&in, value)
		problem := Check("spec", in)
		config, err := configurationText(t, in)
		if err != nil {
			continue // Render refuses it for a reason that needs no kubeadm
		}
		printed, err := kubeadm.validate(t, config)
		switch {
		case problem != nil && err == nil && !containsKey(problem.Error(), stricterThanKubeadm):
			t.Errorf("%s %q: kubeadm accepts it, and Check does not: %v", setting.name, value, problem)
		case problem == nil && err != nil && !containsKey(printed, weakerThanKubeadm):
			t.Errorf("%s %q: Check accepts it, and kubeadm does not: %s", setting.name, value, printed)
		case err != nil:
			refused++
		default:
			accepted++
		}
	}
	t.Logf("kubeadm %s refused %d configurations and accepted %d", kubeadm.version, refused, accepted)
	if *kubeadmCases >= 80 && (refused < 20 || accepted < 20) {
		t.Errorf("kubeadm refused %d configurations and accepted %d; the test needs more of both", refused, accepted)
	}
}

// changeText inserts or removes characters, as in a typing error.
func changeText(random *rand.Rand, text string) string {
	at := random.IntN(len(text) + 1)
	if at < len(text) && random.IntN(3) == 0 {
		return text[:at] + text[at+1:]
	}
	const inserted = "_/:.-@%A0 "
	char := random.IntN(len(inserted))
	return text[:at] + inserted[char:char+1] + text[at:]
}

func checkableInput(version string) Input {
	return Input{
		Step: Init, ClusterName: "test", KubernetesVersion: version, ControlPlaneEndpoint: "192.0.2.1:6443",
		Spec: bootstrapv1.KubeadmConfigSpec{InitConfiguration: bootstrapv1.InitConfiguration{
			// kubeadm looks for a socket on this machine otherwise.
			NodeRegistration: bootstrapv1.NodeRegistrationOptions{CRISocket: "unix:///run/containerd/containerd.sock"},
		}, JoinConfiguration: bootstrapv1.JoinConfiguration{
			NodeRegistration: bootstrapv1.NodeRegistrationOptions{CRISocket: "unix:///run/containerd/containerd.sock"},
		}},
		Discovery: Discovery{Token: "abcdef.0123456789abcdef", TokenTTL: 60e9, CACertHashes: []string{"sha256:" + strings.Repeat("a", 64)}},
	}
}

func configurationText(t *testing.T, in Input) (string, error) {
	t.Helper()
	format, err := newKubeadmFormat(in.KubernetesVersion)
	if err != nil {
		t.Fatal(err)
	}
	if in.Step == Init {
		return initConfiguration(in, format)
	}
	return joinConfiguration(in, format)
}

func containsKey(text string, list map[string]string) bool {
	for part := range list {
		if strings.Contains(text, part) {
			return true
		}
	}
	return false
}

func TestCheck(t *testing.T) {
	text := func(value string) *string { return &value }
	for _, c := range []struct {
		name string
		set  func(*Input)
		want string // a part of the error; empty if the configuration is valid
	}{
		{"two families", func(in *Input) {
			in.Network = Network{PodCIDRs: []string{"10.244.0.0/16", "fd00:10:244::/56"}, ServiceCIDRs: []string{"10.96.0.0/16", "fd00:10:96::/112"}}
		}, ""},
		{"different families", func(in *Input) {
			in.Network = Network{PodCIDRs: []string{"10.244.0.0/16"}, ServiceCIDRs: []string{"fd00:10:96::/112"}}
		}, `services.cidrBlocks: "fd00:10:96::/112" and the Pod network 10.244.0.0/16 are of different IP families`},
		{"large IPv6 services", func(in *Input) { in.Network.ServiceCIDRs = []string{"fd00:10:96::/64"} }, "use a prefix from /108 to /124"},
		{"small Pod network", func(in *Input) { in.Network.PodCIDRs = []string{"10.244.0.0/26"} }, "each node gets a /24"},
		{"small Pod network with smaller nodes", func(in *Input) {
			in.Network.PodCIDRs = []string{"10.244.0.0/26"}
			in.Spec.ClusterConfiguration.ControllerManager.ExtraArgs = []bootstrapv1.Arg{{Name: "node-cidr-mask-size-ipv4", Value: text("28")}}
		}, ""},
		{"same networks", func(in *Input) {
			in.Network = Network{PodCIDRs: []string{"10.96.0.0/16"}, ServiceCIDRs: []string{"10.96.0.0/16"}}
		}, "no address remains for Pods"},
		{"services within Pods", func(in *Input) {
			in.Network = Network{PodCIDRs: []string{"10.0.0.0/8"}, ServiceCIDRs: []string{"10.96.0.0/16"}}
		}, ""},
		{"absolute domain", func(in *Input) { in.Network.ServiceDomain = "cluster.local." }, `serviceDomain: "cluster.local." is not a DNS domain`},
		{"old gate", func(in *Input) { in.Spec.ClusterConfiguration.FeatureGates = map[string]bool{"IPv6DualStack": true} },
			`spec.clusterConfiguration.featureGates: "IPv6DualStack" is not a feature gate of kubeadm v1.37.3`},
		{"gate of an unknown version", func(in *Input) {
			in.KubernetesVersion, in.Spec.ClusterConfiguration.FeatureGates = "v1.23.0", map[string]bool{"IPv6DualStack": true}
		}, ""},
		{"tag with a space", func(in *Input) { in.Spec.ClusterConfiguration.DNS.ImageTag = "v1 14" }, "not a tag of an image"},
		{"taint", func(in *Input) {
			in.Spec.InitConfiguration.NodeRegistration.Taints = &[]corev1.Taint{{Key: "dedicated", Effect: "NoRun"}}
		}, `taints[0].effect: "NoRun" is not an effect`},
		{"single preflight checks", func(in *Input) {
			in.Spec.InitConfiguration.NodeRegistration.IgnorePreflightErrors = []string{"All", "Swap"}
		}, "keep one of the two"},
		{"families of the API server", func(in *Input) {
			in.Network.ServiceCIDRs, in.Spec.InitConfiguration.LocalAPIEndpoint.AdvertiseAddress = []string{"10.96.0.0/16"}, "2001:db8::1"
		}, "kube-apiserver does not start"},
		{"escape sequence", func(in *Input) { in.Spec.ClusterConfiguration.CertificatesDir = "\x1b[2J" }, `"\x1b[2J" is not an absolute path`},
		{"name from the cloud", func(in *Input) {
			in.Spec.InitConfiguration.NodeRegistration.Name = "{{ ds.meta_data.local_hostname }}"
		}, ""},
		{"name with braces", func(in *Input) { in.Spec.InitConfiguration.NodeRegistration.Name = "{{ name }}" }, "is not a name for a Node"},
		{"placeholder that a command replaces", func(in *Input) {
			in.Spec.InitConfiguration.NodeRegistration.Name = "@HOST@"
			in.Spec.PreKubeadmCommands = []string{`sed -i "s/@HOST@/$(hostname)/" /run/kubeadm/kubeadm.yaml`}
		}, ""},
		{"placeholder that a secret script replaces", func(in *Input) {
			in.Spec.InitConfiguration.NodeRegistration.Name = "@HOST@"
			in.Spec.Files = []bootstrapv1.File{{Path: "/prepare", ContentFrom: bootstrapv1.FileSource{Secret: bootstrapv1.SecretFileSource{Name: "s", Key: "k"}}}}
			in.Spec.PreKubeadmCommands = []string{"sh /prepare"}
		}, ""},
		{"a token is not shown", func(in *Input) {
			in.Step, in.Spec.JoinConfiguration.Discovery.TLSBootstrapToken = JoinWorker, "secret"
		}, "tlsBootstrapToken: it is not of the form"},
	} {
		t.Run(c.name, func(t *testing.T) {
			in := checkableInput("v1.37.3")
			c.set(&in)
			err := Check("spec", in)
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("Check returned %v; want %q", err, c.want)
			}
		})
	}
}
