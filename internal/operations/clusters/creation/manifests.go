// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

var (
	KubeadmConfigTemplateKind = bootstrapv1.GroupVersion.WithKind("KubeadmConfigTemplate")
)

const (
	// The label networkLabel=networkDefault on a Cluster selects Slipway's pod network.
	NetworkLabel   = hosts.NetworkLabel
	NetworkDefault = hosts.DefaultNetwork
	// poolLabel distinguishes the Machines of MachineDeployments.
	poolLabel = "pool"
	// Nodes see the disk of the host. Its usage must not evict Pods (neverEvict), and must not remove images from nodes that
	// cannot pull them (neverRemoveImages).
	neverEvict        = "nodefs.available<0%,nodefs.inodesFree<0%,imagefs.available<0%"
	neverRemoveImages = "100"
)

// Spec is a validated Request.
type Spec struct {
	Namespace, Name string
	Version         string // v1.37.1
	ControlPlanes   int32
	Workers         int32
	PodCIDR         string
	ServiceCIDR     string
	WithResourceSet bool // create the ClusterResourceSet of the pod network
	Image           string
	HealthChecks    bool // create MachineHealthChecks
	// Labels are the user's labels of the Cluster.
	Labels map[string]string
	// CertNames are the user's names for the certificate of the API server.
	CertNames []string
	Pods
	// AddressSubnet is the subnet of Hosts that contains Addresses; may be empty.
	AddressSubnet string
	// InMemory creates machines in the memory of the controllers' process, not containers.
	InMemory bool
	// OtherProvider is true for a class or a template whose infrastructure is not built in.
	OtherProvider bool
	// Hosts is the spec of the HostCluster; nil for other providers.
	Hosts *hostsv1.HostClusterSpec
}

// infrastructureKinds returns the kinds of the infrastructure cluster and of its machine templates.
func (p Spec) infrastructureKinds() (cluster, template schema.GroupVersionKind) {
	if p.Hosts != nil {
		return clustertree.HostClusterKind, clustertree.HostMachineTemplateKind
	}
	if p.InMemory {
		return clustertree.DevClusterKind, clustertree.DevMachineTemplateKind
	}
	return clustertree.DockerClusterKind, clustertree.DockerMachineTemplateKind
}

// InfrastructureRef returns the reference to the infrastructure cluster.
func (p Spec) InfrastructureRef() clusterv1.ContractVersionedObjectReference {
	kind, _ := p.infrastructureKinds()
	return ref(kind, p.Name)
}

// Manifests returns the objects of a cluster in the order in which they are applied. The Cluster is first, so
// that it can own the others. The MachineDeployment is last: with it, the cluster is complete.
func Manifests(p Spec) []*unstructured.Unstructured {
	objects := []*unstructured.Unstructured{
		plan.Intent(clustertree.ClusterKind, ClusterManifest(p)),
		infrastructureManifest(p),
		MachineTemplateManifest(p, p.templateName("control-plane")),
		plan.Intent(clustertree.KubeadmControlPlaneKind, controlPlaneManifest(p)),
	}
	if p.WithResourceSet {
		objects = append(objects, plan.Intent(clustertree.ClusterResourceSetKind, builtin.NetworkSet(p.Namespace, network.ConfigMapName)))
	}
	objects = append(objects,
		MachineTemplateManifest(p, p.templateName("workers")),
		plan.Intent(KubeadmConfigTemplateKind, ConfigTemplateManifest(p, p.workersName())),
	)
	if p.HealthChecks {
		for _, healthCheck := range healthCheckManifests(p) {
			objects = append(objects, plan.Intent(clustertree.MachineHealthCheckKind, healthCheck))
		}
	}
	return append(objects, plan.Intent(clustertree.MachineDeploymentKind, workersManifest(p)))
}

// templateName returns the name of a machine template. It contains the version, because an upgrade replaces the
// template.
func (p Spec) templateName(role string) string {
	return p.Name + "-" + role + "-" + nodeimages.VersionInName(p.Version)
}

// workersName returns the name of the MachineDeployment, which is a value of a label and so as short as the name of the
// Cluster.
func (p Spec) workersName() string {
	const role = "-workers"
	if len(p.Name+role) <= machines.MaxNameLength {
		return p.Name + role
	}
	unique := "-" + machines.StableSuffix(p.Name) + role
	return strings.TrimRight(p.Name[:machines.MaxNameLength-len(unique)], "-.") + unique
}

// NodeImage returns the node image of the machines.
func (p Spec) NodeImage() string {
	if p.Image != "" {
		return p.Image
	}
	return containers.NodeImage(p.Version)
}

func (p Spec) objectMeta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: p.Namespace, Name: name}
}

func ref(kind schema.GroupVersionKind, name string) clusterv1.ContractVersionedObjectReference {
	return clusterv1.ContractVersionedObjectReference{APIGroup: kind.Group, Kind: kind.Kind, Name: name}
}

func (p Spec) nodeRegistration() bootstrapv1.NodeRegistrationOptions {
	if p.Hosts != nil {
		// A host has a disk of its own, which the kubelet protects. The socket is kubeadm's default: the configuration must not be empty.
		return bootstrapv1.NodeRegistrationOptions{CRISocket: "unix:///var/run/containerd/containerd.sock"}
	}
	return bootstrapv1.NodeRegistrationOptions{KubeletExtraArgs: []bootstrapv1.Arg{
		{Name: "eviction-hard", Value: new(neverEvict)},
		{Name: "image-gc-high-threshold", Value: new(neverRemoveImages)},
	}}
}

func ClusterManifest(p Spec) *clusterv1.Cluster {
	meta := p.objectMeta(p.Name)
	meta.Labels, meta.Annotations = p.podMetadata()
	return &clusterv1.Cluster{
		ObjectMeta: meta,
		Spec: clusterv1.ClusterSpec{
			ClusterNetwork: clusterv1.ClusterNetwork{
				Pods:          clusterv1.NetworkRanges{CIDRBlocks: []string{p.PodCIDR}},
				Services:      clusterv1.NetworkRanges{CIDRBlocks: []string{p.ServiceCIDR}},
				ServiceDomain: "cluster.local",
				APIServerPort: p.apiServerPort(),
			},
			InfrastructureRef: p.InfrastructureRef(),
			ControlPlaneRef:   ref(clustertree.KubeadmControlPlaneKind, p.Name+"-control-plane"),
		},
	}
}

func infrastructureManifest(p Spec) *unstructured.Unstructured {
	if p.Hosts != nil {
		return plan.Intent(clustertree.HostClusterKind, &hostsv1.HostCluster{ObjectMeta: p.objectMeta(p.Name), Spec: *p.Hosts})
	}
	if !p.InMemory {
		return plan.Intent(clustertree.DockerClusterKind, &infrav1.DockerCluster{ObjectMeta: p.objectMeta(p.Name)})
	}
	return withInMemoryBackend(plan.Intent(clustertree.DevClusterKind, &infrav1.DevCluster{ObjectMeta: p.objectMeta(p.Name)}), "spec")
}

func MachineTemplateManifest(p Spec, name string) *unstructured.Unstructured {
	if p.Hosts != nil {
		return hostTemplateManifest(p, name)
	}
	if !p.InMemory {
		return plan.Intent(clustertree.DockerMachineTemplateKind, &infrav1.DockerMachineTemplate{
			ObjectMeta: p.objectMeta(name),
			Spec: infrav1.DockerMachineTemplateSpec{Template: infrav1.DockerMachineTemplateResource{
				Spec: infrav1.DockerMachineSpec{CustomImage: p.NodeImage()},
			}},
		})
	}
	return withInMemoryBackend(plan.Intent(clustertree.DevMachineTemplateKind, &infrav1.DevMachineTemplate{ObjectMeta: p.objectMeta(name)}), "spec", "template", "spec")
}

// withInMemoryBackend sets the empty field spec.backend.inMemory, which plan.Intent omits.
func withInMemoryBackend(object *unstructured.Unstructured, spec ...string) *unstructured.Unstructured {
	_ = unstructured.SetNestedMap(object.Object, map[string]any{}, append(spec, "backend", "inMemory")...)
	return object
}

func controlPlaneManifest(p Spec) *controlplanev1.KubeadmControlPlane {
	_, template := p.infrastructureKinds()
	configuration := bootstrapv1.ClusterConfiguration{APIServer: bootstrapv1.APIServer{CertSANs: slices.Concat(localNames, p.CertNames)}}
	return &controlplanev1.KubeadmControlPlane{
		ObjectMeta: p.controlPlaneMeta(),
		Spec: controlplanev1.KubeadmControlPlaneSpec{
			Replicas: &p.ControlPlanes,
			Version:  p.Version,
			MachineTemplate: controlplanev1.KubeadmControlPlaneMachineTemplate{
				Spec: controlplanev1.KubeadmControlPlaneMachineTemplateSpec{
					InfrastructureRef: ref(template, p.templateName("control-plane")),
				},
			},
			// kubeadm's certificates expire after a year; new machines have new ones.
			Rollout: controlplanev1.KubeadmControlPlaneRolloutSpec{
				Before: controlplanev1.KubeadmControlPlaneRolloutBeforeSpec{CertificatesExpiryDays: CertificatesExpiryDays},
			},
			KubeadmConfigSpec: bootstrapv1.KubeadmConfigSpec{
				ClusterConfiguration: configuration,
				InitConfiguration:    bootstrapv1.InitConfiguration{NodeRegistration: p.nodeRegistration()},
				JoinConfiguration:    bootstrapv1.JoinConfiguration{NodeRegistration: p.nodeRegistration()},
			},
		},
	}
}

func workersManifest(p Spec) *clusterv1.MachineDeployment {
	name := p.workersName()
	_, template := p.infrastructureKinds()
	pool := map[string]string{poolLabel: "workers"}
	return &clusterv1.MachineDeployment{
		ObjectMeta: p.objectMeta(name),
		Spec: clusterv1.MachineDeploymentSpec{
			ClusterName: p.Name,
			Replicas:    &p.Workers,
			Selector:    metav1.LabelSelector{MatchLabels: pool},
			Template: clusterv1.MachineTemplateSpec{
				ObjectMeta: clusterv1.ObjectMeta{Labels: pool},
				Spec: clusterv1.MachineSpec{
					ClusterName:       p.Name,
					Version:           p.Version,
					InfrastructureRef: ref(template, p.templateName("workers")),
					Bootstrap:         clusterv1.Bootstrap{ConfigRef: ref(KubeadmConfigTemplateKind, name)},
				},
			},
		},
	}
}

// ConfigTemplateManifest returns the bootstrap configuration of workers.
func ConfigTemplateManifest(p Spec, name string) *bootstrapv1.KubeadmConfigTemplate {
	return &bootstrapv1.KubeadmConfigTemplate{
		ObjectMeta: p.objectMeta(name),
		Spec: bootstrapv1.KubeadmConfigTemplateSpec{Template: bootstrapv1.KubeadmConfigTemplateResource{
			Spec: bootstrapv1.KubeadmConfigSpec{JoinConfiguration: bootstrapv1.JoinConfiguration{NodeRegistration: p.nodeRegistration()}},
		}},
	}
}

// MachineSpecPaths lists the fields with the version and the machine template reference.
var MachineSpecPaths = map[schema.GroupVersionKind]struct{ Version, Template []string }{
	clustertree.KubeadmControlPlaneKind: {[]string{"spec", "version"}, []string{"spec", "machineTemplate", "spec", "infrastructureRef"}},
	clustertree.MachineDeploymentKind:   {[]string{"spec", "template", "spec", "version"}, []string{"spec", "template", "spec", "infrastructureRef"}},
}
