// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// HelmOptions correspond to flags of the command helm.
type HelmOptions struct {
	// disableHooks skips the hooks of the chart.
	// +optional
	DisableHooks bool `json:"disableHooks,omitempty"`

	// wait counts a release as deployed only when its objects are ready. Waves, and charts on which others depend, always wait.
	// +optional
	Wait bool `json:"wait,omitempty"`

	// legacyWait waits as Helm 3 does: it ignores custom resources, and allows the maxUnavailable of a DaemonSet.
	// +optional
	LegacyWait bool `json:"legacyWait,omitempty"`

	// waitForJobs extends wait to the completion of Jobs.
	// +optional
	WaitForJobs bool `json:"waitForJobs,omitempty"`

	// dependencyUpdate has no effect, because a packaged chart contains its dependencies.
	// +optional
	DependencyUpdate bool `json:"dependencyUpdate,omitempty"`

	// timeout limits each wait for objects or hooks, such as 90s or 1h. The default is 10m.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^(0|([0-9]{1,5}([.][0-9]+)?(ms|s|m|h)){1,4})$`
	Timeout *metav1.Duration `json:"timeout,omitempty"`

	// skipCRDs leaves out the folder crds of the chart.
	// +optional
	SkipCRDs bool `json:"skipCRDs,omitempty"`

	// options adds the notes of subcharts to the notes of the release.
	// +optional
	SubNotes bool `json:"options,omitempty"`

	// disableOpenAPIValidation skips the check of the objects against the schemas of the cluster.
	// +optional
	DisableOpenAPIValidation bool `json:"disableOpenAPIValidation,omitempty"`

	// atomic rolls a failed upgrade back. It implies wait, and never uninstalls.
	// +optional
	Atomic bool `json:"atomic,omitempty"`

	// takeOwnership adopts existing objects that do not belong to the release.
	// +optional
	TakeOwnership bool `json:"takeOwnership,omitempty"`

	// enableClientCache has no effect.
	// +optional
	// +kubebuilder:default=false
	EnableClientCache bool `json:"enableClientCache,omitempty"`

	// install applies to the first revision.
	// +optional
	// +kubebuilder:default={}
	Install HelmInstallOptions `json:"install,omitempty,omitzero"`

	// upgrade applies to later revisions.
	// +optional
	// +kubebuilder:default={}
	Upgrade HelmUpgradeOptions `json:"upgrade,omitempty,omitzero"`

	// uninstall applies to the removal.
	// +optional
	Uninstall *HelmUninstallOptions `json:"uninstall,omitempty"`
}

// HelmInstallOptions correspond to flags of helm install.
type HelmInstallOptions struct {
	// createNamespace creates a missing namespace. It stays when the release is uninstalled.
	// +optional
	// +kubebuilder:default=true
	CreateNamespace *bool `json:"createNamespace,omitempty"`

	// includeCRDs has no effect; see skipCRDs.
	// +optional
	IncludeCRDs bool `json:"includeCRDs,omitempty"`
}

// HelmUpgradeOptions correspond to flags of helm upgrade.
type HelmUpgradeOptions struct {
	// force replaces objects instead of patching them.
	// +optional
	Force bool `json:"force,omitempty"`

	// resetValues ignores the values of the last revision.
	// +optional
	ResetValues bool `json:"resetValues,omitempty"`

	// reuseValues merges the values into the values of the last revision, and keeps the defaults of its chart.
	// +optional
	ReuseValues bool `json:"reuseValues,omitempty"`

	// resetThenReuseValues is reuseValues with the defaults of the new chart.
	// +optional
	ResetThenReuseValues bool `json:"resetThenReuseValues,omitempty"`

	// recreate has no effect.
	// +optional
	Recreate bool `json:"recreate,omitempty"`

	// maxHistory is the number of revisions that Helm keeps; 0 means 10.
	// +optional
	// +kubebuilder:default=10
	MaxHistory *int32 `json:"maxHistory,omitempty"`

	// cleanupOnFail deletes the objects that a failed upgrade has added.
	// +optional
	CleanupOnFail bool `json:"cleanupOnFail,omitempty"`

	// crds also applies the folder crds before each new revision. Helm itself creates these CRDs once, and never changes them.
	// +optional
	CRDs bool `json:"crds,omitempty"`
}

// HelmUninstallOptions correspond to flags of helm uninstall.
type HelmUninstallOptions struct {
	// keepHistory leaves the revisions in the cluster.
	// +optional
	KeepHistory bool `json:"keepHistory,omitempty"`

	// description is a text for the last revision.
	// +optional
	Description string `json:"description,omitempty"`
}
