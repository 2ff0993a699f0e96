// SPDX-License-Identifier: Apache-2.0

// Package helm describes requests to Helm and their results. It does not import Helm's library, so that controllers and
// commands need not link it. internal/charts implements Client.
package helm

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/types"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
)

// Client fetches charts and runs Helm. Calls block, and are safe for concurrent use. Errors contain no secret values.
type Client interface {
	// Resolve selects the version of a chart. It asks a repository at most once a minute for the same source.
	Resolve(ctx context.Context, source Source) (Chart, error)
	// State reads the newest revision of a release. It starts no process and writes nothing.
	State(ctx context.Context, target Target) (Release, error)
	// Apply installs or upgrades a release, unless it is deployed with the same chart and values. It continues after an
	// interrupted operation, and never uninstalls. After an error, the result is the state of the release, if known.
	Apply(ctx context.Context, request Request) (Release, error)
	// Settle marks an interrupted revision as failed, so that Helm accepts further commands. It needs no chart and no values.
	Settle(ctx context.Context, request Request) error
	// Uninstall removes a release, if it exists. It ignores Source.
	Uninstall(ctx context.Context, request Request) error
	// Render predicts Apply and writes nothing. Without a kubeconfig it renders an installation for KubernetesVersion.
	Render(ctx context.Context, request Request) (Rendered, error)
}

// Source locates a chart.
type Source struct {
	// Namespace is the namespace in the management cluster. Namespaces share no downloads.
	Namespace string
	// RepoURL starts with https://, http:// or oci://.
	RepoURL string
	Name    string
	// Version is a version or a range. Empty means the newest version that is no pre-release.
	Version string
	// Digest, if set, is the only content that is accepted.
	Digest string
	// Archive is a packaged chart, and replaces the repository.
	Archive []byte

	// DockerConfig is a config.json. Its entry for the repository's host applies unless Username or Password is set.
	DockerConfig       []byte
	Username, Password string
	// CA has certificates in PEM, which are trusted in addition to the system's.
	CA                    []byte
	InsecureSkipTLSVerify bool
	// PlainHTTP reaches an OCI registry without TLS.
	PlainHTTP bool
}

// Chart identifies the content of a chart.
type Chart struct {
	Name, Version string
	// Digest is "sha256:" and the checksum of the archive.
	Digest string
}

// Target names a release in a workload cluster.
type Target struct {
	Kubeconfig      []byte
	Namespace, Name string
}

// Request is the desired state of a release.
type Request struct {
	Target
	Source Source
	// Values is YAML. SecretValues are merged over it in their order, like further files of helm --values.
	Values       string
	SecretValues []string
	Options      addonsv1.HelmOptions
	// Mark is a short text that Apply stores in the revision, also in an equal one that it takes over. With a hash of
	// the inputs, State shows whether Apply has anything to do.
	Mark string
	// KubernetesVersion is for Render without a kubeconfig.
	KubernetesVersion string
	// Predecessor makes Render check an installation that follows the removal of that release. A job that uninstalls checks its Successor in this way.
	Predecessor, Successor types.NamespacedName
	// Removal makes Render predict Uninstall. It then needs no chart, and returns only claims.
	Removal bool
}

// Statuses of a release that callers distinguish.
const (
	StatusDeployed    = "deployed"
	StatusFailed      = "failed"
	StatusUninstalled = "uninstalled"
)

// Release is the newest revision of a release. Revision is 0 if there is none.
type Release struct {
	Revision int
	// Status is the word that helm list prints.
	Status string
	// Mark is empty if another program has made the revision, or a rollback.
	Mark    string
	Updated time.Time
}

// Rendered compares a release with the result of a request. The manifests are streams of YAML with the due hooks. The data of
// Secrets and the texts of SecretValues are replaced by placeholders, which differ if the content does.
type Rendered struct {
	Chart Chart
	// DeployedVersion and Deployed are empty before the installation.
	DeployedVersion   string
	Deployed, Desired string
	// Unchanged reports that Apply would make no revision.
	Unchanged bool
	// KeptClaims stay although the release drops them. LostClaims, of other provisioners, are deleted. Both are NAMESPACE/NAME.
	KeptClaims, LostClaims []string
	// ChangedCRDs are in the folder crds, and differ from the cluster's.
	ChangedCRDs []string
}

// Reasons of an Error.
const (
	// ReasonChartUnavailable means that the repository does not deliver the chart.
	ReasonChartUnavailable = "ChartUnavailable"
	// ReasonChartNotFound means that the repository has answered without the chart or the version.
	ReasonChartNotFound = "ChartNotFound"
	// ReasonChartInvalid means that the archive or the values cannot be used.
	ReasonChartInvalid = "ChartInvalid"
	// ReasonChartOverLimit means that the chart needs too much memory or time.
	ReasonChartOverLimit = "ChartOverLimit"
	// ReasonClusterUnreachable means that the state of the release cannot be read.
	ReasonClusterUnreachable = "ClusterUnreachable"
	// ReasonReleaseBusy means that another process may still work on the release.
	ReasonReleaseBusy = "ReleaseBusy"
	// ReasonReleaseFailed covers all other errors of Helm and the workload cluster.
	ReasonReleaseFailed = "ReleaseFailed"
)

// Error is a failure with a reason for conditions.
type Error struct {
	Reason, Message string
	// OfSuccessor is true if an Uninstall has not started, because the release that would follow fails.
	OfSuccessor bool `json:",omitempty"`
}

func (e *Error) Error() string { return e.Message }

// FailureReason passes the reason to the engine.
func (e *Error) FailureReason() string { return e.Reason }

// WithReason returns the Error in err, or a new one with the reason. err must not be nil.
func WithReason(reason string, err error) *Error {
	var known *Error
	if errors.As(err, &known) {
		return known
	}
	return &Error{Reason: reason, Message: err.Error()}
}
