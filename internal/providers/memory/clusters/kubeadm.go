// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// bootstrapData is the part of a machine's bootstrap data that the simulation uses: kubeadm's
// configuration and the certificate authorities.
type bootstrapData struct {
	// isInit is true for kubeadm init, false for kubeadm join.
	isInit       bool
	controlPlane bool
	// clusterConfiguration exists only for kubeadm init.
	clusterConfiguration map[string]any
	registration         nodeRegistration
	// token is empty for discovery by file.
	token             string
	clusterCA, etcdCA credentials.Pair
}

// nodeRegistration is kubeadm's configuration for the Node.
type nodeRegistration struct {
	Name string `json:"name"`
	// Taints is nil for kubeadm's defaults.
	Taints           *[]corev1.Taint `json:"taints"`
	KubeletExtraArgs any             `json:"kubeletExtraArgs"`
}

// kubeletArgument returns the value of an argument. kubeadm has a list of names and values since
// v1beta4, and a map before.
func (r nodeRegistration) kubeletArgument(name string) string {
	switch arguments := r.KubeletExtraArgs.(type) {
	case map[string]any:
		value, _ := arguments[name].(string)
		return value
	case []any:
		for _, one := range arguments {
			if one, ok := one.(map[string]any); ok && one["name"] == name {
				value, _ := one["value"].(string)
				return value
			}
		}
	}
	return ""
}

// kubeadmDocument combines the fields of all kinds in kubeadm's configuration.
type kubeadmDocument struct {
	Kind             string           `json:"kind"`
	NodeRegistration nodeRegistration `json:"nodeRegistration"`
	ControlPlane     *struct{}        `json:"controlPlane"`
	CertificatesDir  string           `json:"certificatesDir"`
	Discovery        struct {
		BootstrapToken struct {
			Token string `json:"token"`
		} `json:"bootstrapToken"`
	} `json:"discovery"`
}

// parseBootstrapData reads user data as a machine does. kubeadm is the only command that is
// simulated.
func parseBootstrapData(data []byte, hostname, instance string) (bootstrapData, error) {
	steps, err := cloudconfig.ParseAnyFormat(data, cloudconfig.Metadata{LocalHostname: hostname, InstanceID: instance})
	if err != nil {
		return bootstrapData{}, fmt.Errorf("read bootstrap data: %w", err)
	}
	files := map[string][]byte{}
	var found bootstrapData
	folder, hasKubeadm := "/etc/kubernetes/pki", false
	for _, step := range steps {
		file, ok := step.(cloudconfig.WriteFile)
		if !ok {
			continue
		}
		files[file.Path] = file.Content
		if file.KubeadmScript || !bytes.Contains(file.Content, []byte("kubeadm.k8s.io/")) {
			continue
		}
		for _, text := range strings.Split(string(file.Content), "\n---\n") {
			document := kubeadmDocument{}
			if err := yaml.Unmarshal([]byte(text), &document); err != nil {
				return bootstrapData{}, fmt.Errorf("read bootstrap data: %s is not YAML", file.Path)
			}
			switch document.Kind {
			case "ClusterConfiguration":
				if err := yaml.Unmarshal([]byte(text), &found.clusterConfiguration); err != nil {
					return bootstrapData{}, fmt.Errorf("read bootstrap data: %s is not YAML", file.Path)
				}
				folder = cmp.Or(document.CertificatesDir, folder)
			case "InitConfiguration":
				found.isInit, found.controlPlane, found.registration, hasKubeadm = true, true, document.NodeRegistration, true
			case "JoinConfiguration":
				found.controlPlane, found.registration, hasKubeadm = document.ControlPlane != nil, document.NodeRegistration, true
				found.token = document.Discovery.BootstrapToken.Token
			}
		}
	}
	if !hasKubeadm {
		return bootstrapData{}, errors.New("read bootstrap data: it contains no kubeadm configuration, which machines in memory require")
	}
	found.registration.Name = cmp.Or(found.registration.Name, hostname)
	found.clusterCA = credentials.Pair{Cert: files[path.Join(folder, "ca.crt")], Key: files[path.Join(folder, "ca.key")]}
	found.etcdCA = credentials.Pair{Cert: files[path.Join(folder, "etcd/ca.crt")], Key: files[path.Join(folder, "etcd/ca.key")]}
	if found.controlPlane && !found.clusterCA.HasKey() {
		return bootstrapData{}, errors.New("read bootstrap data: it does not contain the key of the cluster CA, which control-plane machines in memory require")
	}
	return found, nil
}

// hasExternalEtcd reports whether etcd runs outside the cluster.
func (b bootstrapData) hasExternalEtcd() bool {
	etcd, _ := b.clusterConfiguration["etcd"].(map[string]any)
	return etcd["external"] != nil
}

// uploadedConfiguration returns the ClusterConfiguration with the defaults that kubeadm adds before it
// stores it in the cluster.
func (b bootstrapData) uploadedConfiguration() (string, error) {
	configuration := map[string]any{
		"certificatesDir": "/etc/kubernetes/pki", "imageRepository": "registry.k8s.io", "dns": map[string]any{}, "proxy": map[string]any{},
		"etcd": map[string]any{"local": map[string]any{"dataDir": "/var/lib/etcd"}},
	}
	if b.clusterConfiguration["apiVersion"] != "kubeadm.k8s.io/v1beta3" {
		configuration["encryptionAlgorithm"], configuration["certificateValidityPeriod"], configuration["caCertificateValidityPeriod"] = "RSA-2048", "8760h0m0s", "87600h0m0s"
	}
	for name, value := range b.clusterConfiguration {
		configuration[name] = value
	}
	text, err := yaml.Marshal(configuration)
	if err != nil {
		return "", fmt.Errorf("encode ClusterConfiguration: %w", err)
	}
	return string(text), nil
}
