// SPDX-License-Identifier: Apache-2.0

package simulate

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/authorities"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/topology"
)

const alwaysFrozen = "freezes: [{from: '2020-01-01', to: '2099-01-01'}]"

func TestOnlyExpiringAuthoritiesAreRotatedBetweenWindows(t *testing.T) {
	s, secret := createDemo(t), &corev1.Secret{}
	if err := s.Store.Get(t.Context(), engine.Key{Namespace: "default", Name: "demo-ca"}, secret); err != nil {
		t.Fatal(err)
	}
	s.forceApply(t, policyWith(alwaysFrozen))
	s.forceApply(t, rotationRequest)
	for _, days := range []int{31, 29} {
		s.now = credentials.Expiry(secret, credentials.ClusterCA).AddDate(0, 0, -days)
		s.run(t)
		if progress, _ := authorities.ProgressOf(s.clusterObjects()[0]); progress.Step > 0 || (progress.Request != "") != (days == 29) {
			t.Errorf("%d days before the expiry: %+v, %v", days, progress, s.Report(false).Pending)
		}
	}
}

func TestLaterGroupScalesBetweenWindows(t *testing.T) {
	const next = "v1.38.0"
	s := topologySimulator(t)
	edit := func(change func(stated, first, second map[string]any)) {
		s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
			stated := spec["topology"].(map[string]any)
			groups := stated["workers"].(map[string]any)["machineDeployments"].([]any)
			change(stated, groups[0].(map[string]any), groups[1].(map[string]any))
		})
		s.run(t)
	}
	edit(func(_, first, second map[string]any) {
		first["replicas"], second["replicas"] = int64(1), int64(1)
	})
	edit(func(stated, first, _ map[string]any) {
		stated["version"], first["metadata"] = next, map[string]any{"annotations": map[string]any{topology.HoldUpgradeSequenceAnnotation: ""}}
	})
	s.forceApply(t, policyWith(alwaysFrozen))
	edit(func(_, first, _ map[string]any) { delete(first, "metadata") })
	before := len(s.hosts)
	edit(func(_, _, second map[string]any) { second["replicas"] = int64(2) })
	if created := s.hosts[before:]; len(created) != 1 || created[0].Version != next {
		t.Errorf("got %v, want one machine with %s; pending: %v", created, next, s.Report(false).Pending)
	}
}
