// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/forecast"
)

func TestWhichForecastsFailForLosses(t *testing.T) {
	changed, lost := []forecast.Change{{Deleted: true}}, []string{"a loss"}
	blocked := forecast.Report{Pending: []forecast.PendingObject{{Object: "Machine default/a", Outcome: "Blocked"}}}
	tool, _, _ := newTool()
	for name, test := range map[string]struct {
		forecast forecast.Forecast
		code     int
	}{
		"no loss":                 {forecast.Forecast{Changes: changed}, 0},
		"a loss":                  {forecast.Forecast{Changes: changed, Losses: lost}, exitLosses},
		"of an earlier change":    {forecast.Forecast{Changes: []forecast.Change{{}}, Losses: lost}, 0},
		"also blocked":            {forecast.Forecast{Changes: changed, Losses: lost, Report: blocked}, exitBlocked},
		"incomplete":              {forecast.Forecast{Changes: changed, IncompleteReason: "late"}, exitFailed},
		"incomplete, with a loss": {forecast.Forecast{Changes: changed, Losses: lost, IncompleteReason: "late"}, exitLosses},
	} {
		code := 0
		if err := (planFlags{failIfBlocked: true, failOnLosses: true}).check(test.forecast); err != nil {
			code = tool.reportError(nil, err)
		}
		if code != test.code || errors.Is((planFlags{failIfBlocked: true}).check(test.forecast), errLosses) {
			t.Errorf("%s: got the exit code %d, want %d", name, code, test.code)
		}
	}
}

func TestFailOnLosses(t *testing.T) {
	running, m := useManagementCluster(t)
	c := commandLine{t, m, running.KubeconfigPath()}
	const objects = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: one}, spec: {controlPlaneRef: {apiGroup: a.b, kind: C, name: d}}}
---
{apiVersion: etcd.slipway.dev/v1alpha1, kind: EtcdSnapshotPolicy, metadata: {name: all},
  spec: {store: {folder: /safe}, recipients: [age1a], retention: {daily: 30}}}`
	c.expect("apply --yes --fail-on-losses -f "+c.file(objects), 0, "Applied 2 objects")
	shorter, loss := " -f "+c.file(strings.Replace(objects, ", retention: {daily: 30}", "", 1)), "6 newest and 7 daily ones stay instead of 6 and 30"
	c.expect("plan"+shorter, 0, "Losses:\n  Cluster default/one: of the snapshots of etcd, "+loss)
	c.expect("plan --fail-on-losses -o json"+shorter, exitLosses, `"losses": [`, loss)
	c.expect("apply --dry-run --fail-on-losses -o yaml"+shorter, exitLosses, "losses:\n")
	c.expect("apply --yes --fail-on-losses"+shorter, exitLosses, "the plan has losses: Cluster default/one", "Nothing was written", "!Applied")
	c.expect("apply --yes"+shorter, 0, loss, "Applied 1 object")
	c.expect("apply --yes --fail-on-losses"+shorter, 0, "!Losses")
}
