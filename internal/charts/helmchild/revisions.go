// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/release"
	releasecommon "helm.sh/helm/v4/pkg/release/common"
	releasev1 "helm.sh/helm/v4/pkg/release/v1"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"helm.sh/helm/v4/pkg/storage"
	"helm.sh/helm/v4/pkg/storage/driver"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/slipway-project/slipway/internal/charts/runner"
)

// digestLabel is on the Secrets of Helm releases, and holds the start of the checksum of the chart's archive.
const digestLabel = "slipway.dev/chart-digest"

// shortDigest fits into a label, which Helm restores in a rollback.
func (o *operation) shortDigest() string {
	return fmt.Sprintf("%.40s", strings.TrimPrefix(o.Chart.Digest, "sha256:"))
}

func (o *operation) secrets() coreclient.SecretInterface {
	return o.clients.CoreV1().Secrets(o.Namespace)
}

func secretName(revision *releasev1.Release) string {
	return fmt.Sprintf("%s.%s.v%d", storage.HelmStorageType, revision.Name, revision.Version)
}

func (o *operation) readHistory() error {
	stored, err := o.config.Releases.History(o.Name)
	if err != nil && !errors.Is(err, driver.ErrReleaseNotFound) {
		return err
	}
	o.history = nil
	public, _ := loader.LoadValues(strings.NewReader(o.Values)) // load reports the error
	for _, one := range stored {
		revision, ok := one.(*releasev1.Release)
		if !ok || revision.Info == nil || revision.Chart == nil || revision.Chart.Metadata == nil {
			return fmt.Errorf("release %s has a revision in an unknown format", o.Name)
		}
		o.history = append(o.history, revision)
		// Revisions do not record which values came from Secrets.
		o.hidden.addExcept(revision.Config, public)
	}
	releaseutil.Reverse(o.history, releaseutil.SortByRevision)
	return nil
}

// current returns the last successful revision since the installation, if any, and the attempts after it.
func (o *operation) current() (deployed *releasev1.Release, failed []*releasev1.Release) {
	for i, revision := range o.history {
		switch status := revision.Info.Status; {
		case status == releasecommon.StatusUninstalled, status == releasecommon.StatusSuperseded && !revision.Info.Deleted.IsZero():
			return nil, o.history[:i]
		case status == releasecommon.StatusDeployed, status == releasecommon.StatusSuperseded, !revision.Info.Deleted.IsZero():
			// The last case is an interrupted removal. An upgrade brings the missing objects back.
			return revision, o.history[:i]
		}
	}
	return nil, o.history
}

// takeOver marks the newest revision as the result of the request.
func (o *operation) takeOver() error {
	patch, err := json.Marshal(map[string]metav1.ObjectMeta{"metadata": {
		Labels: map[string]string{digestLabel: o.shortDigest()}, Annotations: map[string]string{runner.MarkAnnotation: o.Mark},
	}})
	if err == nil {
		_, err = o.secrets().Patch(context.Background(), secretName(o.history[0]), types.MergePatchType, patch, metav1.PatchOptions{})
	}
	return err
}

// revisions sees each new revision after Helm has rendered it, and before its hooks run.
type revisions struct {
	driver.Driver
	o *operation
}

func (r revisions) Create(key string, one release.Releaser) error {
	if revision, ok := one.(*releasev1.Release); ok && r.o.created == 0 {
		r.o.created = revision.Version
		if err := r.o.resumeHooks(revision); err != nil {
			return err
		}
		r.o.prepared()
	}
	return r.Driver.Create(key, one)
}

// markedSecrets annotates the revisions that this process writes. Helm copies labels to later revisions, and drops
// annotations at each write, so only an annotation identifies the last writer.
type markedSecrets struct {
	coreclient.SecretInterface
	o *operation
}

func (m markedSecrets) Create(ctx context.Context, secret *corev1.Secret, options metav1.CreateOptions) (*corev1.Secret, error) {
	if err := m.prepare(secret); err != nil {
		return nil, err
	}
	return m.SecretInterface.Create(ctx, secret, options)
}

func (m markedSecrets) Update(ctx context.Context, secret *corev1.Secret, options metav1.UpdateOptions) (*corev1.Secret, error) {
	if err := m.prepare(secret); err != nil {
		return nil, err
	}
	return m.SecretInterface.Update(ctx, secret, options)
}

func (m markedSecrets) prepare(secret *corev1.Secret) error {
	secret.Annotations = map[string]string{runner.MarkAnnotation: ""}
	if secret.Labels["version"] == strconv.Itoa(m.o.created) {
		secret.Annotations[runner.MarkAnnotation] = m.o.Mark
	}
	// A process that was suspended must not overwrite the work of its successor.
	return m.o.lock.Load().renew()
}
