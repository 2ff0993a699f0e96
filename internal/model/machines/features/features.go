// SPDX-License-Identifier: Apache-2.0

// Package features lists the features that need a login, the agent or the images of Slipway on a machine, which only the built-in providers
// offer. Commands refuse them for other providers, and controllers report their settings, in the same words.
package features

import (
	"fmt"
	"slices"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

var builtInKinds = []string{"DockerCluster", "DockerMachine", "DockerMachinePool", "DevCluster", "DevMachine", "DevMachinePool", "HostCluster", "HostMachine"}

// OfOtherProvider reports whether the kind of an infrastructure cluster, machine, pool or template is not built in. It is false without a kind.
func OfOtherProvider(kind string) bool {
	return kind != "" && !slices.Contains(builtInKinds, strings.TrimSuffix(kind, clusterv1.TemplateSuffix))
}

// Feature is missing on the machines of other providers.
type Feature struct {
	// lack continues "Slipway cannot", up to the machines.
	lack, alternative string
}

// The features.
var (
	Logs       = Feature{"log in to", `use the provider's console or SSH, and there read /var/log/cloud-init-output.log and "journalctl -u kubelet"`}
	Repair     = Feature{"repair", "delete the Machine, and its control plane or MachineSet replaces it"}
	InPlace    = Feature{"update in place", "replace them, with --in-place=never, or install a runtime extension that updates them"}
	Images     = Feature{"load images into", "push the images to a registry that the nodes reach"}
	Registries = Feature{"set the registries of",
		"give Pods imagePullSecrets, or write containerd's hosts.toml with the files of the KubeadmControlPlane and the KubeadmConfigTemplates"}
	Network = Feature{"bring the image of its Pod network to", "install another Pod network, which may enforce NetworkPolicies, with a HelmChartProxy"}
	Addons  = Feature{"bring the images of its add-ons to", "install a CSI driver, a cloud controller or metrics-server with a HelmChartProxy"}
	Volumes = Feature{"move, save or restore local volumes on", "use the provider's CSI driver and its VolumeSnapshots"}
)

// Check returns the refusal for a kind of another provider, with the alternative.
func (f Feature) Check(kind string) error {
	if !OfOtherProvider(kind) {
		return nil
	}
	return fmt.Errorf("Slipway cannot %s the machines of another provider (%s); %s", f.lack, kind, f.alternative)
}

// CheckCluster is Check for the infrastructure of a Cluster.
func (f Feature) CheckCluster(cluster *clusterv1.Cluster) error {
	return f.Check(cluster.Spec.InfrastructureRef.Kind)
}

// CheckMachines is CheckCluster for a feature that works on single machines, such as Hosts in the cluster of a cloud.
func (f Feature) CheckMachines(cluster *clusterv1.Cluster, machines []clusterv1.Machine) error {
	if slices.ContainsFunc(machines, func(machine clusterv1.Machine) bool { return !OfOtherProvider(machine.Spec.InfrastructureRef.Kind) }) {
		return nil
	}
	return f.CheckCluster(cluster)
}
