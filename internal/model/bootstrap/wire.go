// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	corev1 "k8s.io/api/core/v1"
)

// The types of this file are kubeadm's configuration, as far as the API's fields need it, for both versions.
// Comments mark fields of only one version; a field whose type differs between the versions has type any.
// Source: kubernetes.io, reference/config-api; TestKubeadmAccepts compares them with kubeadm.

type wireTypeMeta struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
}

type wireCluster struct {
	wireTypeMeta
	ClusterName                 string          `json:"clusterName,omitempty"`
	KubernetesVersion           string          `json:"kubernetesVersion"`
	ControlPlaneEndpoint        string          `json:"controlPlaneEndpoint,omitempty"`
	Networking                  wireNetworking  `json:"networking"`
	Etcd                        *wireEtcd       `json:"etcd,omitempty"`
	APIServer                   *wireComponent  `json:"apiServer,omitempty"`
	ControllerManager           *wireComponent  `json:"controllerManager,omitempty"`
	Scheduler                   *wireComponent  `json:"scheduler,omitempty"`
	DNS                         *wireDNS        `json:"dns,omitempty"`
	CertificatesDir             string          `json:"certificatesDir,omitempty"`
	ImageRepository             string          `json:"imageRepository,omitempty"`
	FeatureGates                map[string]bool `json:"featureGates,omitempty"`
	EncryptionAlgorithm         string          `json:"encryptionAlgorithm,omitempty"`         // v1beta4
	CertificateValidityPeriod   string          `json:"certificateValidityPeriod,omitempty"`   // v1beta4, Go duration
	CACertificateValidityPeriod string          `json:"caCertificateValidityPeriod,omitempty"` // v1beta4, Go duration
}

type wireNetworking struct {
	ServiceSubnet string `json:"serviceSubnet,omitempty"` // at most two, joined by a comma
	PodSubnet     string `json:"podSubnet,omitempty"`     // likewise
	DNSDomain     string `json:"dnsDomain,omitempty"`
}

type wireComponent struct {
	ExtraArgs              any             `json:"extraArgs,omitempty"` // v1beta3: map; v1beta4: []wireArg
	ExtraVolumes           []wireVolume    `json:"extraVolumes,omitempty"`
	ExtraEnvs              []corev1.EnvVar `json:"extraEnvs,omitempty"`              // v1beta4
	CertSANs               []string        `json:"certSANs,omitempty"`               // API server
	TimeoutForControlPlane string          `json:"timeoutForControlPlane,omitempty"` // API server, v1beta3
}

type wireArg struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

type wireVolume struct {
	Name      string              `json:"name"`
	HostPath  string              `json:"hostPath"`
	MountPath string              `json:"mountPath"`
	ReadOnly  bool                `json:"readOnly,omitempty"`
	PathType  corev1.HostPathType `json:"pathType,omitempty"`
}

type wireDNS struct {
	ImageRepository string `json:"imageRepository,omitempty"`
	ImageTag        string `json:"imageTag,omitempty"`
}

type wireEtcd struct {
	Local    *wireLocalEtcd    `json:"local,omitempty"`
	External *wireExternalEtcd `json:"external,omitempty"`
}

type wireLocalEtcd struct {
	ImageRepository string          `json:"imageRepository,omitempty"`
	ImageTag        string          `json:"imageTag,omitempty"`
	DataDir         string          `json:"dataDir,omitempty"`
	ExtraArgs       any             `json:"extraArgs,omitempty"`
	ExtraEnvs       []corev1.EnvVar `json:"extraEnvs,omitempty"` // v1beta4
	ServerCertSANs  []string        `json:"serverCertSANs,omitempty"`
	PeerCertSANs    []string        `json:"peerCertSANs,omitempty"`
}

type wireExternalEtcd struct {
	Endpoints []string `json:"endpoints"`
	CAFile    string   `json:"caFile"`
	CertFile  string   `json:"certFile"`
	KeyFile   string   `json:"keyFile"`
}

type wireInit struct {
	wireTypeMeta
	BootstrapTokens  []wireToken       `json:"bootstrapTokens,omitempty"`
	NodeRegistration *wireRegistration `json:"nodeRegistration,omitempty"`
	LocalAPIEndpoint *wireEndpoint     `json:"localAPIEndpoint,omitempty"`
	SkipPhases       []string          `json:"skipPhases,omitempty"`
	Patches          *wirePatches      `json:"patches,omitempty"`
	Timeouts         *wireTimeouts     `json:"timeouts,omitempty"` // v1beta4
}

type wireToken struct {
	Token       string   `json:"token"`
	Description string   `json:"description,omitempty"`
	TTL         string   `json:"ttl,omitempty"` // Go duration
	Usages      []string `json:"usages,omitempty"`
	Groups      []string `json:"groups,omitempty"`
}

type wireRegistration struct {
	Name      string `json:"name,omitempty"`
	CRISocket string `json:"criSocket,omitempty"`
	// nil means kubeadm's default taints, empty means no taints.
	Taints                *[]corev1.Taint   `json:"taints,omitempty"`
	KubeletExtraArgs      any               `json:"kubeletExtraArgs,omitempty"`
	IgnorePreflightErrors []string          `json:"ignorePreflightErrors,omitempty"`
	ImagePullPolicy       corev1.PullPolicy `json:"imagePullPolicy,omitempty"`
	ImagePullSerial       *bool             `json:"imagePullSerial,omitempty"` // v1beta4
}

type wireEndpoint struct {
	AdvertiseAddress string `json:"advertiseAddress,omitempty"`
	BindPort         int32  `json:"bindPort,omitempty"`
}

type wirePatches struct {
	Directory string `json:"directory,omitempty"`
}

// wireTimeouts has Go durations.
type wireTimeouts struct {
	ControlPlaneComponentHealthCheck string `json:"controlPlaneComponentHealthCheck,omitempty"`
	KubeletHealthCheck               string `json:"kubeletHealthCheck,omitempty"`
	KubernetesAPICall                string `json:"kubernetesAPICall,omitempty"`
	EtcdAPICall                      string `json:"etcdAPICall,omitempty"`
	TLSBootstrap                     string `json:"tlsBootstrap,omitempty"`
	Discovery                        string `json:"discovery,omitempty"`
}

type wireJoin struct {
	wireTypeMeta
	NodeRegistration *wireRegistration     `json:"nodeRegistration,omitempty"`
	CACertPath       string                `json:"caCertPath,omitempty"`
	Discovery        wireDiscovery         `json:"discovery"`
	ControlPlane     *wireJoinControlPlane `json:"controlPlane,omitempty"`
	SkipPhases       []string              `json:"skipPhases,omitempty"`
	Patches          *wirePatches          `json:"patches,omitempty"`
	Timeouts         *wireTimeouts         `json:"timeouts,omitempty"` // v1beta4
}

type wireJoinControlPlane struct {
	LocalAPIEndpoint *wireEndpoint `json:"localAPIEndpoint,omitempty"`
}

type wireDiscovery struct {
	BootstrapToken    *wireTokenDiscovery `json:"bootstrapToken,omitempty"`
	File              *wireFileDiscovery  `json:"file,omitempty"`
	TLSBootstrapToken string              `json:"tlsBootstrapToken,omitempty"`
	Timeout           string              `json:"timeout,omitempty"` // v1beta3, Go duration
}

type wireTokenDiscovery struct {
	Token                    string   `json:"token"`
	APIServerEndpoint        string   `json:"apiServerEndpoint"`
	CACertHashes             []string `json:"caCertHashes,omitempty"`
	UnsafeSkipCAVerification bool     `json:"unsafeSkipCAVerification,omitempty"`
}

type wireFileDiscovery struct {
	KubeConfigPath string `json:"kubeConfigPath"`
}
