// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	"strings"
	"testing"
	"time"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlan(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, helmv1.HelmReleaseProxyStatus]{Plan: Plan, Now: func(s Snapshot) time.Time { return s.Now }})
}

func TestTimeoutInMemoryNamesItsCause(t *testing.T) {
	for kind, want := range map[string]bool{"DevCluster": true, "HostCluster": false} {
		s := Snapshot{Cluster: &clusterv1.Cluster{}, Job: &charts.Job{Err: &helm.Error{Message: "Deployment web is not ready: context deadline exceeded"}}}
		s.Cluster.Spec.InfrastructureRef.Kind = kind
		if got := failure(s).Outcome.Message; strings.Contains(got, "runs no Pods") != want {
			t.Errorf("%s: %s", kind, got)
		}
	}
}

func TestOnlyATimeoutIsStatedAsOne(t *testing.T) {
	for message, want := range map[string]bool{"Deployment web is not ready: context deadline exceeded": true, "the values are invalid": false} {
		s := Snapshot{Cluster: &clusterv1.Cluster{}, Release: &helmv1.HelmReleaseProxy{}, Job: &charts.Job{Err: &helm.Error{Message: message}}}
		if _, got := charts.TimedOut.First(status(s, failure(s).Outcome).Conditions); got != want {
			t.Errorf("%s: got %t", message, got)
		}
	}
}
