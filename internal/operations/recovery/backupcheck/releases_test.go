// SPDX-License-Identifier: Apache-2.0

package backupcheck

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

type fixedRelease struct {
	helm.Client
	state helm.Release
	err   error
}

func (r fixedRelease) State(context.Context, helm.Target) (helm.Release, error) {
	return r.state, r.err
}

func TestRestoreFindsChangedReleases(t *testing.T) {
	release := newObject(helmv1.GroupVersion.String(), helmv1.HelmReleaseProxyKind, "default", "db-demo", nil)
	release.SetAnnotations(map[string]string{helmv1.ReleaseAnnotation: `{"namespace": "default", "name": "db"}`})
	release.Object["spec"], release.Object["status"] = map[string]any{"clusterRef": map[string]any{"name": "demo"}}, map[string]any{"revision": int64(2)}
	planner := changes.Planner{Client: newStore(t, release, newObject("v1", "Secret", "default", "demo-kubeconfig", nil))}
	for name, found := range map[string]fixedRelease{
		"changed by an upgrade":     {state: helm.Release{Revision: 3, Mark: "later"}},
		"changed by its removal":    {},
		"still before its upgrade":  {state: helm.Release{Revision: 2, Mark: "earlier"}},
		"upgraded as in the backup": {state: helm.Release{Revision: 3, Mark: charts.Mark(helmv1.HelmReleaseProxySpec{})}},
		"silent":                    {err: errors.New("no answer")},
	} {
		planner.Charts.Helm = found
		got, err := compare(t.Context(), planner, containers.Options{})
		if err != nil || strings.Contains(fmt.Sprint(got), "helmreleaseproxy db-demo") != strings.HasPrefix(name, "changed") {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}
