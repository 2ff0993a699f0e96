// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import corev1 "k8s.io/api/core/v1"

// ReleaseSettings are the fields that a HelmChartProxy copies to its HelmReleaseProxies.
type ReleaseSettings struct {
	// repoURL is the repository without the name of the chart, such as https://charts.example.com or oci://registry.example.com/charts.
	// +optional
	// +kubebuilder:validation:MaxLength=2048
	// +kubebuilder:validation:XValidation:rule="self.matches('^(https?|oci)://[^/ ]')",message="repoURL is not the URL of a repository: begin it with https://, http:// or oci://"
	RepoURL string `json:"repoURL,omitempty"`

	// chartName is the name of the chart in the repository.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	ChartName string `json:"chartName,omitempty"`

	// version is a version of the chart, or a range such as 1.2.x. A HelmChartProxy follows the newest version in the range, or the newest
	// of all if this field is empty.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	Version string `json:"version,omitempty"`

	// archive holds a file of helm package, in place of a repository.
	// +optional
	Archive *ContentReference `json:"archive,omitempty"`

	// releaseName is the name of the release; by default the name of the HelmChartProxy. Another name uninstalls the earlier release.
	// +optional
	// +kubebuilder:validation:MaxLength=53
	// +kubebuilder:validation:Pattern=`^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$`
	ReleaseName string `json:"releaseName,omitempty"`

	// namespace is the namespace of the release in the workload cluster. Another namespace uninstalls the earlier release.
	// +optional
	// +kubebuilder:default="default"
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$`
	ReleaseNamespace string `json:"namespace,omitempty"`

	// valuesFrom hold further values as YAML. Each entry overrides the inline values and the entries before it.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	ValuesFrom []ContentReference `json:"valuesFrom,omitempty"`

	// dependsOn names HelmChartProxies in the same namespace. On each Cluster, their releases must be ready before this one is installed
	// or upgraded, and they are uninstalled after it.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=63
	DependsOn []string `json:"dependsOn,omitempty"`

	// reconcileStrategy is Continuous, the default, or InstallOnce, which never upgrades or uninstalls an installed release.
	// +optional
	// +kubebuilder:validation:Enum="";Continuous;InstallOnce
	ReconcileStrategy string `json:"reconcileStrategy,omitempty"`

	// options correspond to flags of the command helm.
	// +optional
	// +kubebuilder:default={}
	Options HelmOptions `json:"options,omitempty,omitzero"`

	// credentials log in to the repository.
	// +optional
	Credentials *Credentials `json:"credentials,omitempty"`

	// plainHTTP reaches an OCI registry without TLS.
	// +optional
	PlainHTTP bool `json:"plainHTTP,omitempty"`

	// tlsConfig configures the check of the repository's certificate.
	// +optional
	TLSConfig *TLSConfig `json:"tlsConfig,omitempty"`
}

// The values of reconcileStrategy.
const (
	ReconcileStrategyContinuous  = "Continuous"
	ReconcileStrategyInstallOnce = "InstallOnce"
)

// ContentReference names an entry of a Secret or ConfigMap in the same namespace.
type ContentReference struct {
	// kind is Secret or ConfigMap. A Secret must have the type Opaque.
	// +required
	// +kubebuilder:validation:Enum=Secret;ConfigMap
	Kind string `json:"kind"`

	// name is the name of the object.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`

	// key is the name of the entry. An object with one entry needs none.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key,omitempty"`
}

// Credentials name a file in the format of Docker's config.json.
type Credentials struct {
	// secret holds the file. A Secret in another namespace needs the annotation slipway.dev/share-with-namespaces.
	// +required
	Secret corev1.SecretReference `json:"secret"`

	// key is the name of the entry; by default config.json or .dockerconfigjson, or else the two entries username and password.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key,omitempty"`
}

// TLSConfig configures the check of a repository's certificate.
type TLSConfig struct {
	// caSecret holds the authorities in its entry ca.crt. A Secret in another namespace needs the annotation slipway.dev/share-with-namespaces.
	// +optional
	CASecretRef *corev1.SecretReference `json:"caSecret,omitempty"`

	// insecureSkipTLSVerify accepts any certificate.
	// +optional
	InsecureSkipTLSVerify bool `json:"insecureSkipTLSVerify,omitempty"`
}
