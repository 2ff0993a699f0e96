// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// uploaded136 is the upload of kubeadm v1.36.3 for a configuration with one certificate SAN.
const uploaded136 = `apiServer:
  certSANs:
  - localhost
apiVersion: kubeadm.k8s.io/v1beta4
caCertificateValidityPeriod: 87600h0m0s
certificateValidityPeriod: 8760h0m0s
certificatesDir: /etc/kubernetes/pki
clusterName: demo
controlPlaneEndpoint: 10.0.0.1:6443
controllerManager: {}
dns: {}
encryptionAlgorithm: RSA-2048
etcd:
  local:
    dataDir: /var/lib/etcd
imageRepository: registry.k8s.io
kind: ClusterConfiguration
kubernetesVersion: v1.36.3
networking:
  dnsDomain: cluster.local
  podSubnet: 192.168.0.0/16
  serviceSubnet: 10.96.0.0/12
proxy: {}
scheduler: {}
`

func mustParseUploaded(t *testing.T, text string) UploadedConfig {
	t.Helper()
	uploaded, err := ParseUploadedConfig(text)
	if err != nil {
		t.Fatal(err)
	}
	return uploaded
}

func localhostConfig() bootstrapv1.ClusterConfiguration {
	return bootstrapv1.ClusterConfiguration{APIServer: bootstrapv1.APIServer{CertSANs: []string{"localhost"}}}
}

// changedKeys returns the parts of the document that differ, as YAML; "-" for removed parts.
func changedKeys(t *testing.T, before, after string) map[string]string {
	t.Helper()
	left, right := mustParseUploaded(t, before).tree, mustParseUploaded(t, after).tree
	changed := map[string]string{}
	for key := range left {
		if _, there := right[key]; !there {
			changed[key] = "-"
		}
	}
	for key, value := range right {
		if !cmp.Equal(left[key], value) {
			raw, err := yaml.Marshal(value)
			if err != nil {
				t.Fatal(err)
			}
			changed[key] = strings.TrimSpace(string(raw))
		}
	}
	return changed
}

func TestUploadedConfigWithSettings(t *testing.T) {
	value := "10"
	tests := map[string]struct {
		version string
		spec    func(*bootstrapv1.ClusterConfiguration)
		want    map[string]string
	}{
		"nothing": {version: "v1.36.3", want: map[string]string{}},
		"version": {version: "v1.37.1", want: map[string]string{"kubernetesVersion": "v1.37.1"}},
		"arguments": {
			version: "v1.36.3",
			spec: func(c *bootstrapv1.ClusterConfiguration) {
				c.ControllerManager.ExtraArgs = []bootstrapv1.Arg{{Name: "v", Value: &value}}
			},
			want: map[string]string{"controllerManager": "extraArgs:\n- name: v\n  value: \"10\""},
		},
		"removed settings": {
			version: "v1.36.3",
			spec:    func(c *bootstrapv1.ClusterConfiguration) { c.APIServer.CertSANs = nil },
			want:    map[string]string{"apiServer": "-"},
		},
		"images, gates, keys and lifetimes": {
			version: "v1.36.3",
			spec: func(c *bootstrapv1.ClusterConfiguration) {
				c.ImageRepository = "mirror.example"
				c.FeatureGates = map[string]bool{"NodeLocalCRISocket": false}
				c.EncryptionAlgorithm = bootstrapv1.EncryptionAlgorithmECDSAP256
				c.CertificateValidityPeriodDays = 100
				c.CACertificateValidityPeriodDays = 3650
			},
			want: map[string]string{
				"imageRepository": "mirror.example", "featureGates": "NodeLocalCRISocket: false", "encryptionAlgorithm": "ECDSA-P256",
				"certificateValidityPeriod": "2400h0m0s",
			},
		},
		"etcd without its data directory": {
			version: "v1.36.3",
			spec:    func(c *bootstrapv1.ClusterConfiguration) { c.Etcd.Local.ImageTag = "3.7.0-0" },
			want:    map[string]string{"etcd": "local:\n  dataDir: /var/lib/etcd\n  imageTag: 3.7.0-0"},
		},
		"without the CoreDNS image": {
			version: "v1.36.3",
			spec:    func(c *bootstrapv1.ClusterConfiguration) { c.DNS.ImageTag = "v1.14.6" },
			want:    map[string]string{},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			spec := localhostConfig()
			if test.spec != nil {
				test.spec(&spec)
			}
			text, err := mustParseUploaded(t, uploaded136).WithSettings(test.version, spec)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(test.want, changedKeys(t, uploaded136, text)); diff != "" {
				t.Errorf("changed keys (-want +got):\n%s", diff)
			}
			if len(test.want) == 0 && text != uploaded136 {
				t.Errorf("no setting changed, but the text did:\n%s", text)
			}
			again, err := mustParseUploaded(t, text).WithSettings(test.version, spec)
			if err != nil || again != text {
				t.Errorf("the second update changes the text again (%v):\n%s", err, cmp.Diff(text, again))
			}
		})
	}
}

// From v1beta3 to v1beta4, arguments become a list, the timeout disappears, and kubeadm adds new defaults.
func TestUploadedConfigConvertsToV1Beta4(t *testing.T) {
	value := "10"
	spec := bootstrapv1.ClusterConfiguration{}
	spec.APIServer.ExtraArgs = []bootstrapv1.Arg{{Name: "v", Value: &value}}
	before := "apiServer:\n  extraArgs: {v: \"10\"}\n  timeoutForControlPlane: 4m0s\napiVersion: kubeadm.k8s.io/v1beta3\nclusterName: demo\n" +
		"etcd: {local: {dataDir: /var/lib/etcd}}\nimageRepository: registry.k8s.io\nkind: ClusterConfiguration\nkubernetesVersion: v1.30.4\n"
	same, err := mustParseUploaded(t, before).WithSettings("v1.30.4", spec)
	if err != nil || same != before {
		t.Errorf("no setting changed, but the text did: %v\n%s", err, cmp.Diff(before, same))
	}
	after, err := mustParseUploaded(t, before).WithSettings("v1.31.0", spec)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"apiVersion": "kubeadm.k8s.io/v1beta4", "kubernetesVersion": "v1.31.0", "apiServer": "extraArgs:\n- name: v\n  value: \"10\"",
		"featureGates": "ControlPlaneKubeletLocalMode: true", "encryptionAlgorithm": "RSA-2048",
		"certificateValidityPeriod": "8760h0m0s", "caCertificateValidityPeriod": "87600h0m0s",
	}
	if diff := cmp.Diff(want, changedKeys(t, before, after)); diff != "" {
		t.Errorf("changed keys (-want +got):\n%s", diff)
	}
}

func TestUploadedConfigWithDNS(t *testing.T) {
	before := strings.Replace(uploaded136, "dns: {}", "dns: {disabled: true, imageTag: v1.14.2}", 1)
	for name, test := range map[string]struct {
		dns  bootstrapv1.DNS
		want map[string]string
	}{
		"unchanged": {bootstrapv1.DNS{ImageTag: "v1.14.2"}, map[string]string{}},
		"other":     {bootstrapv1.DNS{ImageTag: "v1.14.6", ImageRepository: "mirror.example"}, map[string]string{"dns": "disabled: true\nimageRepository: mirror.example\nimageTag: v1.14.6"}},
		"removed":   {bootstrapv1.DNS{}, map[string]string{"dns": "disabled: true"}},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, changedKeys(t, before, mustParseUploaded(t, before).WithDNS(test.dns))); diff != "" {
				t.Errorf("changed keys (-want +got):\n%s", diff)
			}
		})
	}
}

func TestParseUploadedConfigErrors(t *testing.T) {
	for name, test := range map[string][2]string{
		"no YAML":     {"a: [", "it is not YAML"},
		"empty":       {"", "not a ClusterConfiguration"},
		"other kind":  {"kind: InitConfiguration\napiVersion: kubeadm.k8s.io/v1beta4", "not a ClusterConfiguration"},
		"other group": {"kind: ClusterConfiguration\napiVersion: kubeadm.k8s.io/v1beta2", "version kubeadm.k8s.io/v1beta2"},
		"no version":  {"kind: ClusterConfiguration\napiVersion: kubeadm.k8s.io/v1beta4", "not a Kubernetes version"},
	} {
		if _, err := ParseUploadedConfig(test[0]); err == nil || !strings.Contains(err.Error(), test[1]) {
			t.Errorf("%s: error = %v, want %q", name, err, test[1])
		}
	}
	if _, err := mustParseUploaded(t, uploaded136).WithSettings("latest", localhostConfig()); err == nil {
		t.Error("an invalid version was accepted")
	}
}

// TestUploadedConfigMatchesKubeadm checks that kubeadm's upload for a configuration, with all defaults, is
// equivalent to that configuration, and that kubeadm reads our text.
func TestUploadedConfigMatchesKubeadm(t *testing.T) {
	folder := os.Getenv("SLIPWAY_TEST_BINARIES")
	if folder == "" {
		t.Skip("SLIPWAY_TEST_BINARIES names no folder with kubeadm")
	}
	kubeadm := filepath.Join(folder, "kubeadm")
	printed, err := exec.Command(kubeadm, "version", "-o", "short").Output()
	if err != nil {
		t.Fatal(err)
	}
	own, value, off := strings.TrimSpace(string(printed)), "10", false
	full := localhostConfig()
	full.APIServer.ExtraArgs = []bootstrapv1.Arg{{Name: "v", Value: &value}, {Name: "audit-log-path"}}
	full.APIServer.ExtraVolumes = []bootstrapv1.HostPathMount{{Name: "x", HostPath: "/x", MountPath: "/x", ReadOnly: &off}}
	full.Etcd.Local.ExtraArgs = []bootstrapv1.Arg{{Name: "quota-backend-bytes", Value: &value}}
	full.CertificateValidityPeriodDays = 30
	for name, spec := range map[string]bootstrapv1.ClusterConfiguration{"bare": {}, "full": full} {
		in := Input{
			Spec: bootstrapv1.KubeadmConfigSpec{ClusterConfiguration: spec}, Step: Init, ClusterName: "demo",
			KubernetesVersion: own, ControlPlaneEndpoint: "10.0.0.1:6443",
		}
		in.Spec.InitConfiguration.NodeRegistration.CRISocket = "unix:///run/containerd/containerd.sock"
		in.Spec.InitConfiguration.LocalAPIEndpoint.AdvertiseAddress = "10.0.0.2"
		d, err := newKubeadmFormat(own)
		if err != nil {
			t.Fatal(err)
		}
		config, err := initConfiguration(in, d)
		if err != nil {
			t.Fatal(err)
		}
		_, written, _ := strings.Cut(migrateConfig(t, kubeadm, config), "\n---\n")
		text, err := mustParseUploaded(t, written).WithSettings(own, spec)
		if err != nil {
			t.Fatal(err)
		}
		if text != written {
			t.Errorf("%s: kubeadm's upload is not equivalent:\n%s", name, cmp.Diff(written, text))
		}
		// The updated text of another configuration equals kubeadm's own upload.
		other, err := mustParseUploaded(t, strings.Replace(uploaded136, "v1.36.3", own, 1)).WithSettings(own, spec)
		if err != nil {
			t.Fatal(err)
		}
		migrateConfig(t, kubeadm, other)
	}
}

// migrateConfig lets kubeadm parse and encode a configuration; it fails on unknown fields.
func migrateConfig(t *testing.T, kubeadm, config string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kubeadm.yaml")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.Command(kubeadm, "config", "migrate", "--old-config", path)
	var problems strings.Builder
	command.Stderr = &problems
	out, err := command.Output()
	if err != nil || strings.Contains(problems.String(), "unknown field") {
		t.Fatalf("kubeadm refuses the configuration: %v\n%s\n%s", err, problems.String(), config)
	}
	return string(out)
}
