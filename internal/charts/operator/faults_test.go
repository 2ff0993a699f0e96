// SPDX-License-Identifier: Apache-2.0

package operator

import (
	"context"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

func TestKillLeavesNoReleasePending(t *testing.T) {
	for name, obstacle := range map[string]func(*fleet){
		"missing Secret": func(f *fleet) { f.delete("Secret", "values") },
		"edited Secret": func(f *fleet) {
			f.patch(chart, "app", "metadata: {annotations: {cluster.x-k8s.io/paused: now}}")
			f.patch("Secret", "values", "data: {v: dHdv}")
		},
		"missing dependency": func(f *fleet) { f.patch(chart, "app", "spec: {version: 2.0.0, dependsOn: [base]}") },
		"kept release": func(f *fleet) {
			f.patch(chart, "app", `metadata: {annotations: {slipway.dev/keep-release: "true"}}`)
			f.delete(chart, "app")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, "a", func(f *fleet) {
				f.create("Secret", "values", "data: {v: b25l}")
				f.addChart("app", "version: 1.0.0-slow, valuesFrom: [{kind: Secret, name: values}]")
				f.expect("a/app 1.0.0-slow")
				obstacle(f)
				f.expect()
				f.restart()
				f.expect("settle a/app")
			})
		})
	}
}

// staleReleases lists the releases of an earlier time.
type staleReleases struct {
	client.Reader
	releases helmv1.HelmReleaseProxyList
}

func (s *staleReleases) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if releases, ok := list.(*helmv1.HelmReleaseProxyList); ok {
		s.releases.DeepCopyInto(releases)
		return nil
	}
	return s.Reader.List(ctx, list, options...)
}

func TestAccidentsUninstallNothing(t *testing.T) {
	for name, accident := range map[string]func(*fleet){
		"garbage collection": func(f *fleet) {
			f.patch(chart, "app", "metadata: {finalizers: null}")
			f.delete(release, onA)
			f.delete(chart, "app")
		},
		"invalid selector": func(f *fleet) {
			f.patch(chart, "app", "spec: {clusterSelector: {matchExpressions: [{key: a, operator: In}]}}")
			f.delete(release, onA)
		},
		"orphan in a stale cache": func(f *fleet) {
			stale := &staleReleases{Reader: f.store}
			f.must(f.store.List(f.Context(), &stale.releases))
			f.cache = stale
			f.restart()
			f.patch(release, onA, "metadata: {ownerReferences: null}")
			f.delete(chart, "app")
		},
		"release of another program": func(f *fleet) {
			f.releases["a/manual"] = helm.Release{Revision: 1, Status: helm.StatusDeployed}
			f.addChart("manual", "version: 1.0.0, dependsOn: [absent]")
			f.expect()
			f.delete(chart, "manual")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, "a", func(f *fleet) {
				f.addChart("app", "version: 1.0.0")
				f.expect("a/app 1.0.0")
				accident(f)
				f.expect()
			})
		})
	}
}

func TestDeletedFailureDoesNotStartTheNextWave(t *testing.T) {
	withFleet(t, "a b c d", func(f *fleet) {
		f.addChart("app", "version: 1.0.0")
		f.expect("a/app 1.0.0", "b/app 1.0.0", "c/app 1.0.0", "d/app 1.0.0")
		f.patch(chart, "app", "spec: {version: 2.0.0-broken}")
		f.expect("a/app 2.0.0-broken")
		f.patch(chart, "app", `metadata: {annotations: {slipway.dev/max-changing-clusters: "3"}}`)
		f.delete(release, onA)
		f.expect("a/app 2.0.0-broken")
	})
}
