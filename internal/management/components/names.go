// SPDX-License-Identifier: Apache-2.0

package components

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Providers that Slipway implements, as in the label cluster.x-k8s.io/provider.
const (
	coreProvider = "cluster-api"
	// DockerProvider covers both built-in infrastructure providers, because Cluster API has one for their kinds.
	DockerProvider = "infrastructure-docker"
)

// CoreProviders cannot be switched off.
var CoreProviders = []string{coreProvider, "bootstrap-kubeadm", "control-plane-kubeadm"}

// providerTypes maps the prefix of a provider's name to its type in the inventory.
var providerTypes = map[string]string{
	"infrastructure": "InfrastructureProvider", "bootstrap": "BootstrapProvider", "control-plane": "ControlPlaneProvider",
	"ipam": "IPAMProvider", "addon": "AddonProvider", "runtime-extension": "RuntimeExtensionProvider",
}

// splitName returns the prefix and the rest of a name such as infrastructure-aws; no prefix if it has no known one.
func splitName(name string) (prefix, short string) {
	for prefix := range providerTypes {
		if short, found := strings.CutPrefix(name, prefix+"-"); found {
			return prefix, short
		}
	}
	return "", name
}

// FullName adds the prefix of infrastructure providers to a name without one.
func FullName(name string) string {
	if prefix, _ := splitName(name); prefix == "" && name != coreProvider {
		return "infrastructure-" + name
	}
	return name
}

// repositories are the GitHub repositories of providers, by the names that clusterctl uses.
var repositories = map[string]string{
	"infrastructure-aws":                  "kubernetes-sigs/cluster-api-provider-aws",
	"infrastructure-azure":                "kubernetes-sigs/cluster-api-provider-azure",
	"infrastructure-cloudstack":           "kubernetes-sigs/cluster-api-provider-cloudstack",
	"infrastructure-digitalocean":         "kubernetes-sigs/cluster-api-provider-digitalocean",
	DockerProvider:                        "kubernetes-sigs/cluster-api",
	"infrastructure-gcp":                  "kubernetes-sigs/cluster-api-provider-gcp",
	"infrastructure-hetzner":              "syself/cluster-api-provider-hetzner",
	"infrastructure-ibmcloud":             "kubernetes-sigs/cluster-api-provider-ibmcloud",
	"infrastructure-kubevirt":             "kubernetes-sigs/cluster-api-provider-kubevirt",
	"infrastructure-metal3":               "metal3-io/cluster-api-provider-metal3",
	"infrastructure-nutanix":              "nutanix-cloud-native/cluster-api-provider-nutanix",
	"infrastructure-oci":                  "oracle/cluster-api-provider-oci",
	"infrastructure-openstack":            "kubernetes-sigs/cluster-api-provider-openstack",
	"infrastructure-proxmox":              "ionos-cloud/cluster-api-provider-proxmox",
	"infrastructure-scaleway":             "scaleway/cluster-api-provider-scaleway",
	"infrastructure-vsphere":              "kubernetes-sigs/cluster-api-provider-vsphere",
	"bootstrap-k0sproject-k0smotron":      "k0sproject/k0smotron",
	"bootstrap-k3s":                       "k3s-io/cluster-api-k3s",
	"control-plane-k3s":                   "k3s-io/cluster-api-k3s",
	"infrastructure-k0sproject-k0smotron": "k0sproject/k0smotron",
	"bootstrap-rke2":                      "rancher/cluster-api-provider-rke2",
	"bootstrap-talos":                     "siderolabs/cluster-api-bootstrap-provider-talos",
	"control-plane-k0sproject-k0smotron":  "k0sproject/k0smotron",
	"control-plane-kamaji":                "clastix/cluster-api-control-plane-provider-kamaji",
	"control-plane-rke2":                  "rancher/cluster-api-provider-rke2",
	"control-plane-talos":                 "siderolabs/cluster-api-control-plane-provider-talos",
	"ipam-in-cluster":                     "kubernetes-sigs/cluster-api-ipam-provider-in-cluster",
	"ipam-metal3":                         "metal3-io/ip-address-manager",
	"addon-helm":                          "kubernetes-sigs/cluster-api-addon-provider-helm",
}

// KnownNames returns the providers that need no URL.
func KnownNames() []string { return slices.Sorted(maps.Keys(repositories)) }

// publishedURL returns the address of a provider's latest components, in the form of clusterctl's configuration.
func publishedURL(name string) (string, error) {
	if slices.Contains(CoreProviders, name) {
		return "", builtInError(name)
	}
	repository, known := repositories[name]
	if !known {
		var names []string
		for _, one := range KnownNames() {
			names = append(names, strings.TrimPrefix(one, "infrastructure-"))
		}
		slices.Sort(names)
		return "", fmt.Errorf("%s is neither a file nor a known provider; give the file or the URL of its components, or one of: %s",
			strings.TrimPrefix(name, "infrastructure-"), strings.Join(names, ", "))
	}
	file, _ := splitName(name)
	file += "-components"
	if name == DockerProvider {
		file += "-development"
	}
	return "https://github.com/" + repository + "/releases/latest/" + file + ".yaml", nil
}

func builtInError(name string) error {
	if name == DockerProvider {
		return fmt.Errorf("Slipway serves the kinds of %s itself; to use another provider for them, run slipway up or slipway controllers with --disable=docker,memory", name)
	}
	return fmt.Errorf("Slipway itself is the provider %s; it changes with the version of slipway", name)
}
