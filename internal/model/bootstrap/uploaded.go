// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/yaml"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/parsed"
)

// UploadedConfig is the ClusterConfiguration that kubeadm init uploads to the workload cluster (ConfigMap
// kube-system/kubeadm-config, key ClusterConfiguration) and that kubeadm join reads.
type UploadedConfig struct {
	text string
	// tree is shared with other callers, and never changed.
	tree map[string]any
}

// ParseUploadedConfig does not name the ConfigMap in errors; the caller does.
func ParseUploadedConfig(text string) (UploadedConfig, error) {
	return uploadedConfigs.GetOrParse([]byte(text), parseUploadedConfig)
}

var uploadedConfigs parsed.Cache[UploadedConfig]

func parseUploadedConfig(text []byte) (UploadedConfig, error) {
	tree := map[string]any{}
	if err := yaml.Unmarshal(text, &tree); err != nil {
		return UploadedConfig{}, fmt.Errorf("it is not YAML: %w", err)
	}
	apiVersion, kind := tree["apiVersion"], tree["kind"]
	if kind != "ClusterConfiguration" || (apiVersion != "kubeadm.k8s.io/v1beta3" && apiVersion != "kubeadm.k8s.io/v1beta4") {
		return UploadedConfig{}, fmt.Errorf("it is of kind %v, version %v, and not a ClusterConfiguration of kubeadm.k8s.io/v1beta3 or v1beta4", kind, apiVersion)
	}
	uploaded := UploadedConfig{text: string(text), tree: tree}
	if _, err := version.ParseSemantic(uploaded.KubernetesVersion()); err != nil {
		return UploadedConfig{}, errors.New("its kubernetesVersion is not a Kubernetes version such as v1.37.1")
	}
	return uploaded, nil
}

// KubernetesVersion returns the version of control planes that join now, such as v1.37.1.
func (u UploadedConfig) KubernetesVersion() string {
	text, _ := u.tree["kubernetesVersion"].(string)
	return text
}

// setKubeadmDefaults fills in kubeadm's own defaults. A setting that the user removes from the configuration
// returns to its default. Source: the defaults of kubeadm's v1beta4; TestUploadedConfigMatchesKubeadm compares
// them with kubeadm.
func setKubeadmDefaults(format *kubeadmFormat, out *wireCluster) {
	out.ImageRepository = cmp.Or(out.ImageRepository, DefaultImageRepository)
	if out.Etcd == nil {
		out.Etcd = &wireEtcd{Local: &wireLocalEtcd{}}
	}
	if local := out.Etcd.Local; local != nil {
		local.DataDir = cmp.Or(local.DataDir, "/var/lib/etcd")
	}
	if format.isV1Beta4 {
		const year = 365 * 24 * time.Hour
		out.EncryptionAlgorithm = cmp.Or(out.EncryptionAlgorithm, string(bootstrapv1.EncryptionAlgorithmRSA2048))
		out.CertificateValidityPeriod = cmp.Or(out.CertificateValidityPeriod, year.String())
		out.CACertificateValidityPeriod = cmp.Or(out.CACertificateValidityPeriod, (10 * year).String())
	}
}

// DefaultImageRepository is kubeadm's default image repository.
const DefaultImageRepository = "registry.k8s.io"

// settingKeys are the keys that WithSettings updates.
var settingKeys = []string{
	"apiVersion", "kubernetesVersion", "imageRepository", "featureGates", "apiServer", "controllerManager", "scheduler", "etcd",
	"encryptionAlgorithm", "certificateValidityPeriod", "caCertificateValidityPeriod",
}

// WithSettings returns the text for machines of the given version and configuration. If nothing changes in
// meaning, it returns the original text unchanged. The identity of the cluster stays (name, networks, endpoint,
// certificates directory), and so do the add-ons; for CoreDNS see WithDNS. Errors are like Render's.
func (u UploadedConfig) WithSettings(kubernetesVersion string, spec bootstrapv1.ClusterConfiguration) (string, error) {
	format, err := newKubeadmFormat(kubernetesVersion)
	if err != nil {
		return "", err
	}
	wanted := &wireCluster{wireTypeMeta: format.typeMeta("ClusterConfiguration"), KubernetesVersion: "v" + format.kubernetes.String()}
	if err := format.fillSettings("spec.kubeadmConfigSpec.clusterConfiguration", spec, wanted); err != nil {
		return "", err
	}
	setKubeadmDefaults(format, wanted)
	raw, err := json.Marshal(wanted)
	if err != nil {
		return "", fmt.Errorf("encode kubeadm configuration: %w", err)
	}
	fields := map[string]any{}
	if err := json.Unmarshal(raw, &fields); err != nil {
		return "", fmt.Errorf("encode kubeadm configuration: %w", err)
	}
	if !format.isV1Beta4 {
		// In v1beta3 this section has a setting of each machine: how long kubeadm waits.
		keepControlPlaneTimeout(u.tree, fields)
	}
	return u.replaceKeys(settingKeys, fields), nil
}

func keepControlPlaneTimeout(before, wanted map[string]any) {
	const name = "timeoutForControlPlane"
	server, _ := before["apiServer"].(map[string]any)
	if server[name] == nil {
		return
	}
	fields, ok := wanted["apiServer"].(map[string]any)
	if !ok {
		fields = map[string]any{}
	}
	fields[name] = server[name]
	wanted["apiServer"] = fields
}

// WithDNS returns the text with the configured CoreDNS image, or without an image if none is configured:
// kubeadm join then uses its built-in version. Everything else stays.
func (u UploadedConfig) WithDNS(dns bootstrapv1.DNS) string {
	section, _ := u.tree["dns"].(map[string]any)
	section = maps.Clone(section)
	if section == nil {
		section = map[string]any{}
	}
	for name, value := range map[string]string{"imageRepository": dns.ImageRepository, "imageTag": dns.ImageTag} {
		delete(section, name)
		if value != "" {
			section[name] = value
		}
	}
	return u.replaceKeys([]string{"dns"}, map[string]any{"dns": section})
}

func (u UploadedConfig) replaceKeys(keys []string, wanted map[string]any) string {
	tree, changed := maps.Clone(u.tree), false
	for _, key := range keys {
		if equality.Semantic.DeepEqual(normalizeValue(tree[key], key), normalizeValue(wanted[key], key)) {
			continue
		}
		changed = true
		delete(tree, key)
		if wanted[key] != nil {
			tree[key] = wanted[key]
		}
	}
	if !changed {
		return u.text
	}
	return encodeYAML(tree, 0)
}

// normalizeValue removes values that kubeadm treats as unset (empty strings, lists and maps, false flags) and
// parses durations. A disabled feature gate is kept, because it is disabled on purpose.
func normalizeValue(value any, key string) any {
	switch v := value.(type) {
	case map[string]any:
		out := map[string]any{}
		for name, field := range v {
			if key == "featureGates" {
				out[name] = field
			} else if field := normalizeValue(field, name); field != nil {
				out[name] = field
			}
		}
		if len(out) > 0 {
			return out
		}
	case []any:
		var out []any
		for _, item := range v {
			out = append(out, normalizeValue(item, ""))
		}
		if len(out) > 0 {
			return out
		}
	case string:
		if period, err := time.ParseDuration(v); err == nil && slices.Contains([]string{"certificateValidityPeriod", "caCertificateValidityPeriod"}, key) {
			return period
		}
		if v != "" {
			return v
		}
	case bool:
		if v {
			return v
		}
	case nil:
	default:
		return v
	}
	return nil
}
