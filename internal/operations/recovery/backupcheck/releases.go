// SPDX-License-Identifier: Apache-2.0

package backupcheck

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const parallelReads, readTimeout = 32, 5 * time.Second

// addChangedReleases adds the clusters whose releases the controllers would take back to the version and the values of the backup.
func addChangedReleases(ctx context.Context, planner changes.Planner, differences []Difference) ([]Difference, error) {
	if planner.Charts.Helm == nil {
		return differences, nil
	}
	releases := &helmv1.HelmReleaseProxyList{}
	if err := planner.Client.List(ctx, releases); err != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("list HelmReleaseProxies: %w", err)
	}
	var reads errgroup.Group
	reads.SetLimit(parallelReads)
	changed := make([]bool, len(releases.Items))
	for i := range releases.Items {
		reads.Go(func() (err error) {
			changed[i], err = hasChanged(ctx, planner, &releases.Items[i])
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, fmt.Errorf("read a kubeconfig: %w", err)
	}
	for i, release := range releases.Items {
		if !changed[i] {
			continue
		}
		d := entryFor(&differences, release.Namespace, release.Spec.ClusterRef.Name)
		d.changedReleases = append(d.changedReleases, release.Name)
	}
	return differences, ctx.Err()
}

// releasesText advises to delete the restored objects: after the pause, they would act before their charts update them.
func (d Difference) releasesText() string {
	objects := "helmreleaseproxy"
	for _, name := range d.changedReleases {
		objects += " " + shell.Quote(name)
	}
	return fmt.Sprintf("Helm releases changed after the backup (to keep them, apply the current HelmChartProxies and run: "+
		"kubectl annotate --overwrite %[1]s%[2]s %[3]s=true && kubectl delete --wait=false %[1]s%[2]s)",
		objects, operations.NamespaceFlag(d.cluster.Namespace), helmv1.KeepReleaseAnnotation)
}

// hasChanged is false for a cluster that does not answer, and for the add-on provider's releases, which have no record.
func hasChanged(ctx context.Context, planner changes.Planner, release *helmv1.HelmReleaseProxy) (bool, error) {
	record, invalid := charts.RecordOf(release)
	if invalid != nil || charts.Once(release) || !metav1.HasAnnotation(release.ObjectMeta, helmv1.ReleaseAnnotation) {
		return false, nil
	}
	secret, key := &corev1.Secret{}, client.ObjectKey{Namespace: release.Namespace, Name: credentials.KubeconfigSecretName(release.Spec.ClusterRef.Name)}
	if err := planner.Client.Get(ctx, key, secret); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	ctx, done := context.WithTimeout(ctx, readTimeout)
	defer done()
	kubeconfig := planner.Route(ctx, client.ObjectKey{Namespace: key.Namespace, Name: release.Spec.ClusterRef.Name}, secret.Data[credentials.KubeconfigKey])
	state, err := planner.Charts.Helm.State(ctx, helm.Target{Kubeconfig: kubeconfig, Namespace: record.Namespace, Name: record.Name})
	if release.DeletionTimestamp != nil { // it may have been installed again since, and would be uninstalled
		return err == nil && state.Status == helm.StatusDeployed, nil
	}
	return err == nil && state.Revision != int(release.Status.Revision) && state.Mark != charts.Mark(release.Spec), nil
}
