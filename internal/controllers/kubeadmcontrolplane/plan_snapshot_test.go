// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"testing"

	"golang.org/x/tools/txtar"
	"sigs.k8s.io/yaml"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestMinorUpgradeWaitsForSnapshot(t *testing.T) {
	const failing = `{"failures": 2, "failed": {"upgrade": "v1.38.0/1"}}`
	for name, c := range map[string]struct {
		file, version, record, waived string
		want                          plan.OutcomeKind
	}{
		"no policy":       {"rollout_surge", "v1.38.0", "", "", plan.Acting},
		"patch":           {"rollout_surge", "v1.37.2", "{}", "", plan.Acting},
		"no snapshot":     {"rollout_surge", "v1.38.0", "{}", "", plan.Waiting},
		"no surge":        {"rollout_without_surge", "v1.38.0", "{}", "", plan.Waiting},
		"earlier request": {"rollout_surge", "v1.38.0", `{"saved": {"upgrade": "v1.38.0/0"}}`, "", plan.Waiting},
		"saved":           {"rollout_surge", "v1.38.0", `{"saved": {"upgrade": "v1.38.0/1"}}`, "", plan.Acting},
		"in memory":       {"rollout_surge", "v1.38.0", `{"failed": {"unsupported": true}}`, "", plan.Acting},
		"waived earlier":  {"rollout_surge", "v1.38.0", failing, "v1.37.1", plan.Blocked},
		"waived":          {"rollout_surge", "v1.38.0", failing, "1.38.0", plan.Acting},
		"repair":          {"remediation_creates_replacement", "v1.38.0", failing, "", plan.Acting},
	} {
		archive, err := txtar.ParseFile("testdata/" + c.file + ".txtar")
		if err != nil {
			t.Fatal(err)
		}
		var s Snapshot
		if err := yaml.Unmarshal(archive.Files[0].Data, &s); err != nil {
			t.Fatal(err)
		}
		if s.ControlPlane.Spec.Version = c.version; c.record != "" {
			s.Cluster.Annotations = map[string]string{etcdv1.SnapshotsAnnotation: c.record, etcdv1.UpgradeWithoutSnapshotAnnotation: c.waived}
		}
		if got := decideMachines(newState(s)).Outcome; got.Kind != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
